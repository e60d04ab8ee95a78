package io.github.ballastdb;

import static io.github.ballastdb.Threads.now;

import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The members of a cluster. All calls use the same one, until it fails or falls silent. */
record Members(List<Member> all, AtomicInteger index, Semaphore requests, Semaphore extensions) {
  /** Extensions have their own limit, so that no hold expires behind a queue of other calls. */
  private Semaphore limitOf(Route route) {
    return route.name().equals("extendHold") ? extensions : requests;
  }

  /** Waits until another request may run. Hundreds of TLS handshakes at once would all time out. */
  boolean admit(Route route, long deadline) {
    try {
      return limitOf(route).tryAcquire(deadline - now(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  void release(Route route) {
    limitOf(route).release();
  }

  Member current() {
    return all.get(index.get());
  }

  void leave(Member failed) {
    replace(failed, all.get((all.indexOf(failed) + 1) % all.size()));
  }

  /** Does nothing if another call has left that member already. */
  void replace(Member failed, Member next) {
    index.compareAndSet(all.indexOf(failed), all.indexOf(next));
  }
}
