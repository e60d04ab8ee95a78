package io.github.ballastdb;

import com.google.gson.JsonObject;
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

/** What the tries of one request have shown. It decides between refused, not done and unknown. */
final class Tries {
  /** This option makes a new attempt only if all earlier attempts were too early. */
  static final String RETRY_EARLY = "retry_early";

  static final String CLUSTER_GONE = "cluster_gone";

  private static final Set<String> FINAL = Set.of("invalid", "conflict", "superseded", "too_old");

  final String id;
  final Map<String, Object> fields;
  Route.Request request;
  // Why the request must be sent again. It is null before the first try of an attempt.
  Exception failure;
  // The cluster of the work that the request belongs to, or null.
  Home begunIn;
  private Home sentTo;
  private final Route route;
  private final boolean retryEarly;
  private boolean retryRefused;
  private boolean inDoubt;
  private JsonObject success;
  private BallastException error;

  Tries(Route route, String id, Map<String, Object> fields) {
    this.route = route;
    this.id = id;
    this.fields = fields;
    retryEarly = fields.remove(RETRY_EARLY) != null;
    retryRefused = Boolean.TRUE.equals(fields.remove("retry_refused"));
    request = route.request(fields, id, 1);
  }

  boolean hasEnded() {
    return success != null || error != null;
  }

  /**
   * Ends the request if its work has begun in another cluster, or if a try may have arrived there.
   */
  boolean mayGoTo(Home home) {
    if (begunIn != null && begunIn != home || inDoubt && sentTo != home) {
      String detail =
          "This work began in a cluster that is gone, and another cluster has its URLs. "
              + "See docs/guides/libraries.md#another-cluster-at-an-address.";
      var gone = new NotDoneException(Json.problem(CLUSTER_GONE, id, detail), null);
      error = inDoubt ? unknown(id, gone) : gone;
      return false;
    }
    sentTo = home;
    return true;
  }

  /** Returns the body of the success, or else throws. */
  JsonObject result() {
    if (success != null) {
      return success;
    }
    throw error != null ? error : inDoubt ? unknown(id, failure) : unavailable(failure);
  }

  /**
   * Only a success, a recorded refusal or a wrong cost ends a doubt. Other answers speak of their
   * own try.
   */
  void note(Exchange.Answer answer) {
    int status = answer.status();
    boolean isTemporary = status == 429 || (status >= 500 && status != 501);
    if (status == 200) {
      success = answer.body();
    } else if (answer.body().has("attempt")) {
      noteRefusal(answer);
    } else if (answer.text("reason").equals("panic")) { // another member has the same bug
      var bug = new NotDoneException(Json.problem("internal", id, answer.text("detail")), null);
      error = route.changes() ? unknown(id, bug) : bug;
    } else if (!isTemporary || answer.text("reason").equals("read_too_long")) {
      error = exceptionOf(answer);
      if (inDoubt && !isWrongCost(answer)) {
        error = unknown(id, error);
      }
    } else {
      inDoubt |= route.changes() && status != 429 && status != 503;
      failure = exceptionOf(answer);
    }
  }

  void note(Exchange.NoAnswer e) {
    inDoubt |= route.changes() && e.mayHaveArrived();
    failure = failure instanceof BallastException ? failure : e; // a member's words say more
  }

  /** Ends a change that its list has not reached in time. */
  void skip() {
    String detail = "Not done: the list timed out or was interrupted before this change was sent.";
    error = new UnavailableException(Json.problem("unavailable", id, detail), null);
  }

  /** An account's scale is fixed, so no earlier try with an invalid cost was booked either. */
  private boolean isWrongCost(Exchange.Answer answer) {
    return route.name().equals("createCharge")
        && answer.status() == 400
        && answer.text("field").equals("amount");
  }

  private void noteRefusal(Exchange.Answer answer) {
    String code = answer.text("code");
    long attempt = answer.body().get("attempt").getAsLong();
    // The time in a charge's id blocks only one attempt. From the second on, a member renews it.
    boolean isAboutTime =
        route.name().equals("createCharge")
            && (code.equals("too_old") && attempt == 1
                || code.equals("too_early") && answer.replayed()
                || code.equals("superseded"));
    boolean canChange = isAboutTime || answer.replayed() && !FINAL.contains(code);
    if (!(retryRefused && canChange || retryEarly && isAboutTime)) {
      error = exceptionOf(answer);
      return;
    }
    // With "next" in place of the number, a late copy would make yet another attempt.
    request = route.request(fields, id, attempt + 1);
    retryRefused &= isAboutTime;
    inDoubt = false;
    failure = null;
  }

  private BallastException exceptionOf(Exchange.Answer answer) {
    String detail = answer.text("detail");
    detail = detail.replace("send it as the header Idempotency-Key", "only the group takes an id");
    detail = detail.replace("Idempotency-Key", "id");
    detail = detail.replaceAll("Idempotency-Attempt: \\d+", "setRetryRefused(true)");
    answer.body().addProperty("detail", detail);
    answer.body().addProperty("operation", id);
    if (answer.text("reason").equals("unknown_account")) { // some reads say not_found
      answer.body().addProperty("code", "unknown_account");
    }
    Problem problem = Json.GSON.fromJson(answer.body(), Problem.class);
    if (problem.getAttempt() != null && !problem.getCode().equals("invalid")) {
      return Refusals.of(problem, new RefusedException(problem, null));
    }
    return Refusals.of(
        problem,
        switch (answer.status()) {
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
