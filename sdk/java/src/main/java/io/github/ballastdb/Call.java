package io.github.ballastdb;

import static io.github.ballastdb.Threads.now;
import static java.lang.Math.min;

import io.github.ballastdb.exception.AuthenticationException;
import io.github.ballastdb.exception.BallastException;
import io.github.ballastdb.exception.HistoryExpiredException;
import io.github.ballastdb.exception.InvalidRequestException;
import io.github.ballastdb.exception.NotDoneException;
import io.github.ballastdb.exception.NotFoundException;
import io.github.ballastdb.exception.PermissionDeniedException;
import io.github.ballastdb.exception.RefusedException;
import io.github.ballastdb.exception.UnavailableException;
import io.github.ballastdb.exception.UnknownOutcomeException;
import io.github.ballastdb.model.Problem;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;

/** Repeats a request until it is answered, and decides between refused, not done and unknown. */
record Call(Members members, Route route, String id, long deadline) {
  private static final long FIRST_PAUSE_MS = 20;
  private static final long LONGEST_PAUSE_MS = 1000;
  // A member waits up to 3 seconds for a leader, and answers within 10 seconds.
  private static final long FIRST_WAIT_MS = 4000;
  private static final long LONGEST_WAIT_MS = 12_000;
  // A report may take minutes, and another try would begin it again.
  private static final Set<String> REPORTS = Set.of("getReport", "getRevenue");
  private static final Set<String> FINAL = Set.of("invalid", "conflict", "superseded", "too_old");

  /** Returns the try that has succeeded. */
  Exchange run(Map<String, Object> fields, boolean retryRefused) {
    if (route.name().equals("createHold")) {
      return members.holds().create(id, () -> attempt(fields, retryRefused));
    }
    if (fields.get("hold") instanceof String hold
        && !members.holds().awaitCreation(hold, deadline)) {
      throw unavailable(null);
    }
    return attempt(fields, retryRefused);
  }

  private Exchange attempt(Map<String, Object> fields, boolean retryRefused) {
    Exchange last = settle(route.request(fields, id, 1));
    if (retryRefused && last.replayed && last.status != 200 && !FINAL.contains(last.text("code"))) {
      // With "next" in place of the number, a late copy would make yet another attempt.
      last = settle(route.request(fields, id, last.body.get("attempt").getAsLong() + 1));
    }
    if (last.status != 200) {
      throw exceptionOf(last);
    }
    return last;
  }

  /** Returns a success or a recorded refusal. Any other answer speaks only of its own try. */
  private Exchange settle(Route.Request request) {
    long timeout = deadline - now();
    long wait = REPORTS.contains(route.name()) ? timeout : min(timeout / 4, FIRST_WAIT_MS);
    // A later try would hardly be answered, and would only turn "not done" into "unknown".
    long lastTry = deadline - min(timeout / 8, LONGEST_PAUSE_MS);
    boolean changes = route.kind() != Route.Kind.READ && route.kind() != Route.Kind.PREVIEW;
    boolean inDoubt = false;
    // Only its own answer names the leased top-ups, so a lease is not resent early.
    int resends = route.name().equals("leaseTopUps") ? Watchdog.MOST_RESENDS : 0;
    Exception failure = null;
    for (long pause = FIRST_PAUSE_MS; members.admit(route, lastTry); ) {
      var exchange = new Exchange(members.current());
      long jittered = ThreadLocalRandom.current().nextLong(pause / 2, pause);
      try {
        var watchdog = new Watchdog(members, exchange, 0, resends);
        watchdog.await(() -> exchange.send(request), min(now() + wait, deadline));
        int status = exchange.status;
        if (status == 200 || exchange.body.has("attempt")) {
          return exchange;
        }
        BallastException error = exceptionOf(exchange);
        boolean isTemporary = status == 429 || (status >= 500 && status != 501);
        if (!isTemporary || exchange.text("reason").equals("read_too_long")) {
          throw inDoubt ? unknown(id, error) : error;
        }
        inDoubt |= changes && status != 429 && status != 503;
        failure = error;
      } catch (Exchange.NoAnswer e) {
        inDoubt |= changes && e.mayHaveArrived();
        failure = failure instanceof BallastException ? failure : e; // a member's words say more
        if (e.getCause() instanceof TimeoutException) {
          wait = min(2 * wait, LONGEST_WAIT_MS);
        } else if (e.getCause() instanceof Watchdog.Silence && ++resends == 1) {
          jittered = 0;
        }
      } finally {
        members.release(route, exchange);
      }
      members.leave(exchange.member);
      if (now() + jittered >= lastTry || !Threads.sleep(jittered)) {
        break;
      }
      pause = min(2 * pause, LONGEST_PAUSE_MS);
    }
    throw inDoubt ? unknown(id, failure) : unavailable(failure);
  }

  private BallastException exceptionOf(Exchange answer) {
    String detail = answer.text("detail").replace("Idempotency-Key", "id");
    detail = detail.replaceAll("Idempotency-Attempt: \\d+", "setRetryRefused(true)");
    answer.body.addProperty("detail", detail);
    answer.body.addProperty("operation", id);
    if (answer.text("reason").equals("unknown_account")) { // some reads say not_found
      answer.body.addProperty("code", "unknown_account");
    }
    Problem problem = Json.GSON.fromJson(answer.body, Problem.class);
    if (problem.getAttempt() != null && !problem.getCode().equals("invalid")) {
      return Refusals.of(problem, new RefusedException(problem, null));
    }
    return Refusals.of(
        problem,
        switch (answer.status) {
          case 400, 413 -> new InvalidRequestException(problem, null);
          case 401 -> new AuthenticationException(problem, null);
          case 403 -> new PermissionDeniedException(problem, null);
          case 404 -> new NotFoundException(problem, null);
          case 410 -> new HistoryExpiredException(problem, null);
          case 429, 503 -> new UnavailableException(problem, null);
          case 500, 504 -> new BallastException(problem, null);
          default -> new NotDoneException(problem, null);
        });
  }

  static UnknownOutcomeException unknown(String id, Exception cause) {
    String advice = id == null ? "Call again." : "Call again with the same id, \"" + id + "\".";
    String detail = "The change may have taken effect, or may yet. " + advice;
    return new UnknownOutcomeException(Json.problem("outcome_unknown", id, detail), cause);
  }

  private UnavailableException unavailable(Exception cause) {
    String code = cause instanceof UnavailableException e ? e.getCode() : "unavailable";
    String detail =
        cause == null
            ? "Not done: the call was interrupted, or waited too long for others. See"
                + " setMaxRequests."
            : "Not done: no member could do it in time. The last try: " + cause.getMessage();
    return new UnavailableException(Json.problem(code, id, detail), cause);
  }
}
