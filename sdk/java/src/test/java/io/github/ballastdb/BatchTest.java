package io.github.ballastdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpServer;
import io.github.ballastdb.exception.PendingChargeException;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.DebitParams;
import io.github.ballastdb.param.Operation;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends lists to a member that answers only some of their changes. */
@Timeout(120)
class BatchTest {
  private static final Operation DEBIT =
      Operation.debit(DebitParams.builder("ann", BigDecimal.ONE).build());
  private static final String DONE = answer(200, "'applied'");

  private final List<List<String>> sent = new CopyOnWriteArrayList<>();
  private HttpServer server;

  private static String answer(int status, String code) {
    return "{'status': " + status + ", 'replayed': false, 'body': {'code': " + code + "}}";
  }

  /** Starts a member that gets the ids of each batch. For null, it does not answer. */
  private Ballast client(Function<List<String>, List<String>> member) throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        Route.BATCH,
        exchange -> {
          String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          var requests = Json.GSON.fromJson(body, JsonObject.class).getAsJsonArray("requests");
          var ids =
              requests.asList().stream()
                  .map(one -> one.getAsJsonObject().get("key").getAsString())
                  .toList();
          sent.add(ids);
          List<String> answers = member.apply(ids);
          if (answers != null) {
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, 0);
            exchange.getResponseBody().write(("{'answers': " + answers + "}").getBytes(UTF_8));
            exchange.close();
          }
        });
    server.start();
    return Ballast.builder().setUrl("http://127.0.0.1:" + server.getAddress().getPort()).build();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  static List<String> codes(List<Outcome> outcomes) {
    return outcomes.stream().map(o -> o.error() == null ? "applied" : o.error().getCode()).toList();
  }

  @Test
  void onlyUnansweredChangesAreRepeated() throws IOException {
    var first =
        List.of(DONE, answer(504, "'?'"), answer(422, "'no', 'attempt': 1"), answer(429, "'busy'"));
    var second = Collections.nCopies(2, answer(403, "'denied'"));
    var outcomes =
        client(ids -> ids.size() == 4 ? first : second).submitBatch(Collections.nCopies(4, DEBIT));
    assertEquals(List.of("applied", "outcome_unknown", "no", "denied"), codes(outcomes));
    var ids = outcomes.stream().map(Outcome::id).distinct().toList();
    assertEquals(List.of(ids, List.of(ids.get(1), ids.get(3))), sent.stream().distinct().toList());
  }

  @Test
  void interruptKeepsKnownOutcomes() throws IOException {
    Thread caller = Thread.currentThread();
    Ballast ballast =
        client(
            ids -> {
              if (ids.equals(sent.get(0))) {
                return Collections.nCopies(ids.size(), DONE);
              }
              caller.interrupt();
              return null;
            });
    var outcomes = ballast.submitBatch(Collections.nCopies(1500, DEBIT));
    assertTrue(Thread.interrupted());
    assertSecondPartIsUnknown(outcomes);
  }

  @Test
  void interruptEndsBothHalvesOfALongList() throws IOException {
    Thread caller = Thread.currentThread();
    Ballast ballast =
        client(
            ids -> {
              if (sent.stream().distinct().count() == 2) {
                caller.interrupt();
              }
              return null;
            });
    Ballast patient = ballast.withTimeout(Duration.ofDays(1));
    var outcomes = patient.submitBatch(Collections.nCopies(2000, DEBIT));
    assertTrue(Thread.interrupted());
    var parts = Stream.of("outcome_unknown", "unavailable", "outcome_unknown", "unavailable");
    assertEquals(
        parts.flatMap(code -> Collections.nCopies(500, code).stream()).toList(), codes(outcomes));
  }

  @Test
  void timeoutKeepsKnownOutcomes() throws IOException {
    Ballast ballast =
        client(ids -> ids.equals(sent.get(0)) ? Collections.nCopies(500, DONE) : null);
    List<Outcome> outcomes = List.of();
    // A busy machine needs a longer timeout to reach the second part.
    for (long seconds = 1;
        outcomes.isEmpty() || !sent.toString().contains(outcomes.get(500).id());
        seconds *= 2) {
      sent.clear();
      outcomes =
          ballast
              .withTimeout(Duration.ofSeconds(seconds))
              .submitBatch(Collections.nCopies(1500, DEBIT));
    }
    assertSecondPartIsUnknown(outcomes);
  }

  private void assertSecondPartIsUnknown(List<Outcome> outcomes) {
    var parts = Stream.of("applied", "outcome_unknown", "unavailable");
    assertEquals(
        parts.flatMap(code -> Collections.nCopies(500, code).stream()).toList(), codes(outcomes));
    assertFalse(sent.toString().contains(outcomes.get(1000).id()));
    String message = outcomes.get(1000).error().getMessage();
    assertTrue(message.contains("before this change was sent"), message);
  }

  @Test
  void answerOfAnotherLengthIsNoAnswer() throws IOException {
    Ballast ballast = client(ids -> Collections.nCopies(Math.min(sent.size(), 2), DONE));
    assertEquals(List.of("applied", "applied"), codes(ballast.submitBatch(List.of(DEBIT, DEBIT))));
    assertEquals(sent.get(0), sent.get(1));
  }

  @Test
  void wrongIdStopsTheListBeforeAnythingIsSent() throws IOException {
    Ballast ballast = client(ids -> Collections.nCopies(ids.size(), DONE));
    var wrong = Operation.debit(DebitParams.builder("ann", BigDecimal.ONE).setId("a ").build());
    var changes =
        Stream.concat(Collections.nCopies(600, DEBIT).stream(), Stream.of(wrong)).toList();
    assertThrows(IllegalArgumentException.class, () -> ballast.submitBatch(changes));
    assertEquals(List.of(), ballast.submitBatch(List.of()));
    assertEquals(List.of(), sent);
  }

  @Test
  void listsWaitForEachOtherAndLeaveRoomForOtherCalls() throws IOException {
    Ballast ballast = client(ids -> List.of(DONE));
    Slots lists = ballast.transport.members().lists();
    assertTrue(lists.tryAcquire() && lists.tryAcquire());
    var charge = CreateChargeParams.builder("ann", BigDecimal.ONE).setHold("job").build();
    var outcomes =
        ballast.withTimeout(Duration.ofMillis(300)).submitBatch(List.of(Operation.charge(charge)));
    assertInstanceOf(PendingChargeException.class, outcomes.get(0).error());
    assertEquals(List.of(), sent);
    ballast.debit("ann", BigDecimal.ONE);
    ballast.createCharge(charge);
  }
}
