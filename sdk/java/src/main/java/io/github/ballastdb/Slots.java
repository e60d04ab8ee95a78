package io.github.ballastdb;

import static io.github.ballastdb.Threads.now;

import java.util.concurrent.CountDownLatch;
import java.util.function.IntSupplier;

/** Limits the requests in flight. Hundreds of TLS handshakes at once would all time out. */
final class Slots {
  private final IntSupplier limit;
  private final Backlog<CountDownLatch> backlog = new Backlog<>();
  private int inFlight;

  Slots(IntSupplier limit) {
    this.limit = limit;
  }

  synchronized boolean hasBacklog() {
    return !backlog.isEmpty();
  }

  synchronized boolean tryAcquire() {
    boolean isFree = backlog.isEmpty() && inFlight < limit.getAsInt();
    if (isFree) {
      inFlight++;
    }
    return isFree;
  }

  /** Waits for a slot. It returns false at the deadline, or if the thread is interrupted. */
  boolean acquire(long deadline) {
    if (Thread.currentThread().isInterrupted()) {
      return false;
    }
    var granted = new CountDownLatch(1);
    synchronized (this) {
      if (tryAcquire()) {
        return true;
      }
      backlog.add(granted, now(), deadline);
    }
    if (Threads.await(granted, deadline)) {
      return true;
    }
    synchronized (this) {
      if (!backlog.remove(granted, now())) {
        release(false);
      }
    }
    return false;
  }

  synchronized void release(boolean wasServed) {
    if (wasServed) {
      backlog.noteAnswer(now());
    }
    for (inFlight--; !backlog.isEmpty() && inFlight < limit.getAsInt(); inFlight++) {
      backlog.take(now(), inFlight).countDown();
    }
  }
}
