package io.github.ballastdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.gson.JsonObject;
import io.github.ballastdb.exception.BallastException;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Checks which refusals lead to a new attempt. */
class TriesTest {
  private static Tries tries(String route, boolean retryRefused) {
    var fields = new TreeMap<String, Object>(Map.of("retry_refused", retryRefused));
    return new Tries(new Route(route, Route.Kind.OPERATION, "/"), "job", fields);
  }

  /** Refuses the current attempt. The refusal is a code, perhaps after the word "replayed". */
  private static void refuse(Tries tries, String refusal) {
    assertFalse(tries.hasEnded(), "no attempt is left for " + refusal);
    var body = Json.GSON.fromJson(tries.request.body(), JsonObject.class);
    body.addProperty("code", refusal.replace("replayed ", ""));
    tries.note(new Exchange.Answer(422, refusal.startsWith("replayed "), body));
  }

  private static BallastException errorOf(Tries tries) {
    return assertThrows(BallastException.class, tries::result);
  }

  private static void assertEndsAfter(Tries tries, String... refusals) {
    for (String refusal : refusals) {
      refuse(tries, refusal);
    }
    assertEquals(Long.valueOf(refusals.length), errorOf(tries).getProblem().getAttempt());
  }

  @Test
  void chargePassesTheRefusalsOfItsTime() {
    assertEndsAfter(tries("createCharge", true), "too_old", "too_old");
    assertEndsAfter(tries("createCharge", true), "superseded", "replayed too_early", "too_early");
    assertEndsAfter(tries("createCharge", true), "too_old", "replayed frozen", "replayed frozen");
  }

  @Test
  void otherRequestsStopAtThoseRefusals() {
    assertEndsAfter(tries("createCharge", false), "too_old");
    assertEndsAfter(tries("createCharge", false), "replayed too_early");
    assertEndsAfter(tries("debit", true), "too_old");
    assertEndsAfter(tries("debit", true), "replayed superseded");
  }

  @Test
  void onlyRequestsThatWereNotDoneGoToAnotherCluster() {
    for (int status : new int[] {503, 504}) {
      Tries debit = tries("debit", false);
      debit.mayGoTo(new Home(null));
      var answer = new Exchange.Answer(status, false, new JsonObject());
      answer.body().addProperty("code", status == 503 ? "unavailable" : "outcome_unknown");
      debit.note(answer);
      assertEquals(status == 503, debit.mayGoTo(new Home(null)));
      assertEquals(answer.text("code"), errorOf(debit).getCode());
    }
  }

  @Test
  void wrongCostEndsTheDoubt() {
    for (String field : new String[] {"amount", "issued_at"}) {
      Tries charge = tries("createCharge", false);
      var timeout = new Exchange.Answer(504, false, new JsonObject());
      timeout.body().addProperty("code", "outcome_unknown");
      charge.note(timeout);
      var invalid = new Exchange.Answer(400, false, new JsonObject());
      invalid.body().addProperty("code", "invalid");
      invalid.body().addProperty("field", field);
      charge.note(invalid);
      String code = field.equals("amount") ? "invalid" : "outcome_unknown";
      assertEquals(code, errorOf(charge).getCode());
    }
  }

  @Test
  void eachAttemptHasItsOwnDoubt() {
    Tries charge = tries("createCharge", true);
    var timeout = new Exchange.Answer(504, false, new JsonObject());
    timeout.body().addProperty("code", "outcome_unknown");
    charge.note(timeout);
    refuse(charge, "replayed too_early");
    assertEquals("unavailable", errorOf(charge).getCode());
    charge.note(timeout);
    assertEquals("outcome_unknown", errorOf(charge).getCode());
  }
}
