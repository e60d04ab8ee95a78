package io.github.ballastdb;

import static io.github.ballastdb.Member.LEAST_PATIENCE_MS;
import static io.github.ballastdb.Member.MOST_PATIENCE_MS;
import static io.github.ballastdb.Threads.now;
import static java.lang.Math.max;
import static java.lang.Math.min;

import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for one answer. A call must leave a silent member, but not go to a slow cluster twice. */
final class Watchdog {
  private static final long CHECK_EVERY_MS = 20;
  static final int MOST_RESENDS = 4;
  // A load balancer may send several probes in a row to the silent member.
  private static final int MOST_BALANCER_PROBES = 6;

  private final long begun = now();
  private final Members members;
  private final Exchange exchange;
  private final Member member;
  private final long patience;
  private final int resends;
  private long overdueSince;
  private long nextProbe;

  /** The next part of a feed is due only after its heartbeat. Other waits have none. */
  Watchdog(Members members, Exchange exchange, long heartbeat, int resends) {
    this.members = members;
    this.exchange = exchange;
    this.member = exchange.member;
    this.patience = heartbeat > 0 ? heartbeat + LEAST_PATIENCE_MS : member.patience();
    this.resends = resends;
  }

  /** Runs the work in another thread, so that no DNS lookup or read outlasts the deadline. */
  void await(Callable<Exchange> work, long deadline) throws Exchange.NoAnswer {
    Future<Exchange> answer = Threads.POOL.submit(work);
    try {
      for (long wait = patience; ; wait = CHECK_EVERY_MS) {
        try {
          answer.get(min(wait, deadline - now()), TimeUnit.MILLISECONDS);
          return;
        } catch (TimeoutException e) {
          if (now() >= deadline) {
            throw new TimeoutException("no answer within " + (deadline - begun) + " ms");
          } else if (mayBeBalancer() ? isSilentBehindBalancer() : moveIfSilent()) {
            throw new Silence();
          }
        }
      }
    } catch (ExecutionException | TimeoutException | InterruptedException | Silence e) {
      answer.cancel(true);
      exchange.abort();
      if (e instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      throw new Exchange.NoAnswer(member, e instanceof ExecutionException ? e.getCause() : e);
    }
  }

  private boolean mayBeBalancer() {
    return members.all().size() == 1 && members.fallbacks().isEmpty();
  }

  /** Probes the member, and then the others. The member is silent if only another one answers. */
  private boolean moveIfSilent() {
    if (now() < member.answeredAt + patience) {
      return false;
    } else if (overdueSince <= member.answeredAt) {
      overdueSince = now();
    }
    member.probe(1);
    Member fallback = members.fallbacks().inUse();
    if (fallback != null && fallback != member && fallback.answeredAt >= overdueSince) {
      return true;
    }
    members.fallbacks().search();
    for (Member other : members.all()) {
      if (other != member && now() >= overdueSince + LEAST_PATIENCE_MS) {
        if (other.lastProbe.sentAt() >= overdueSince) {
          members.replace(member, other);
          return true;
        }
        other.probe(1);
      }
    }
    return false;
  }

  /** Asks the cluster, because behind one URL another request's answer proves nothing. */
  private boolean isSilentBehindBalancer() {
    long age = now() - begun;
    Member.Probe probe = member.lastProbe;
    if (now() >= nextProbe && member.probe(MOST_BALANCER_PROBES)) {
      nextProbe = now() + min(max(age / 4, LEAST_PATIENCE_MS), MOST_PATIENCE_MS);
    }
    boolean mayResend = resends < MOST_RESENDS && age >= LEAST_PATIENCE_MS << resends;
    return mayResend && probe.silentMembers() > 0 && probe.sentAt() >= begun + patience;
  }

  /** The wait was given up, because another member can serve. */
  static final class Silence extends Exception {}
}
