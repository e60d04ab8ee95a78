package io.github.ballastdb;

import static io.github.ballastdb.Threads.now;
import static java.lang.Math.min;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;

/** Repeats requests until they are answered, or until the deadline. */
record Call(Members members, Route route, long deadline, long timeout) {
  private static final long FIRST_PAUSE_MS = 20;
  private static final long LONGEST_PAUSE_MS = 1000;
  // A member waits up to 3 seconds for a leader, and answers within 10 seconds.
  private static final long FIRST_WAIT_MS = 4000;
  private static final long LONGEST_WAIT_MS = 12_000;
  // A report may take minutes, and another try would begin it again.
  private static final Set<String> REPORTS = Set.of("getReport", "getRevenue");

  Call(Members members, Route route, long deadline) {
    this(members, route, deadline, deadline - now());
  }

  /** A later try would hardly be answered, and would only turn "not done" into "unknown". */
  long lastTry() {
    return deadline - min(timeout / 8, LONGEST_PAUSE_MS);
  }

  /** Returns the try that has succeeded, or else throws. */
  Exchange run(Tries only) {
    Exchange last = members.holds().run(route, only, deadline, () -> settle(List.of(only)));
    only.result();
    return last;
  }

  /** Sends requests together, and repeats those without an answer. It returns the last try. */
  Exchange settle(List<Tries> all) {
    var open = new ArrayList<>(all);
    long wait = REPORTS.contains(route.name()) ? timeout : min(timeout / 4, FIRST_WAIT_MS);
    // Only its own answer names the leased top-ups, so a lease is not resent early.
    int resends = route.name().equals("leaseTopUps") ? Watchdog.MOST_RESENDS : 0;
    long pause = FIRST_PAUSE_MS;
    while (true) {
      Home home = members.home();
      open.removeIf(one -> !one.mayGoTo(home));
      if (open.isEmpty() || !members.admit(route, lastTry())) {
        return null;
      }
      var exchange = new Exchange(members.current(), home);
      long jittered = ThreadLocalRandom.current().nextLong(pause / 2, pause);
      try {
        var requests = open.stream().map(one -> one.request).toList();
        var watchdog = new Watchdog(members, exchange, 0, resends);
        watchdog.await(
            () -> exchange.send(route.join(requests), requests.size()),
            min(now() + wait, deadline));
        for (int i = 0; i < open.size(); i++) {
          open.get(i).note(exchange.answers.get(i));
        }
      } catch (Exchange.NoAnswer e) {
        open.forEach(one -> one.note(e));
        if (e.getCause() instanceof TimeoutException) {
          wait = min(2 * wait, LONGEST_WAIT_MS);
        } else if (e.getCause() instanceof Watchdog.Silence && ++resends == 1) {
          jittered = 0;
        }
      } finally {
        members.release(route, exchange);
      }
      open.removeIf(Tries::hasEnded);
      if (open.isEmpty()) {
        return exchange;
      } else if (open.stream().anyMatch(one -> one.failure != null)) {
        members.leave(exchange.member);
        if (now() + jittered >= lastTry() || !Threads.sleep(jittered)) {
          return null;
        }
        pause = min(2 * pause, LONGEST_PAUSE_MS);
      }
    }
  }
}
