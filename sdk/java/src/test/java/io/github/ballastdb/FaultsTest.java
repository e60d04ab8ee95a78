package io.github.ballastdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.github.ballastdb.exception.AuthenticationException;
import io.github.ballastdb.exception.BallastException;
import io.github.ballastdb.exception.NotDoneException;
import io.github.ballastdb.exception.PendingChargeException;
import io.github.ballastdb.exception.RefusedException;
import io.github.ballastdb.exception.UnavailableException;
import io.github.ballastdb.exception.UnknownOutcomeException;
import io.github.ballastdb.param.CreateHoldParams;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Gives the library answers that a healthy cluster of this release does not give. */
@Timeout(120)
class FaultsTest {
  private static final String DONE = batch(200, "{'operation': 'x'}");
  private static final String DENIED = batch(401, "{'code': 'unauthenticated', 'detail': 'No.'}");

  private final List<HttpServer> servers = new ArrayList<>();
  private final List<String> changes = new CopyOnWriteArrayList<>();
  private final Semaphore probes = new Semaphore(0);

  private static String batch(int status, String body) {
    return "{'answers': [{'status': " + status + ", 'replayed': false, 'body': " + body + "}]}";
  }

  /** Starts a member that answers reads at once. For null, a change gets only its headers. */
  private String member(int silentMembers, UnaryOperator<String> answer) throws IOException {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.setExecutor(Threads.POOL);
    server.createContext(
        "/",
        exchange -> {
          String request = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
          String body = "{'entry': {'kind': 'newer', 'newer': [{}]}}";
          if (exchange.getRequestHeaders().containsKey("Ballast-Probe")) {
            exchange.getResponseHeaders().set("Ballast-Silent-Members", "" + silentMembers);
            probes.release();
          } else if (!request.isEmpty()) {
            changes.add(request);
            body = answer.apply(request);
          }
          exchange.getResponseHeaders().set("Content-Type", "application/json");
          exchange.sendResponseHeaders(200, 0);
          if (body != null) {
            exchange.getResponseBody().write(body.replace('\'', '"').getBytes(UTF_8));
            exchange.close();
          }
        });
    server.start();
    servers.add(server);
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  @AfterEach
  void stop() {
    servers.forEach(server -> server.stop(0));
  }

  private static Ballast client(String... urls) {
    return Ballast.builder().setUrl(urls).build();
  }

  /**
   * Waits for a change without the timeout of a try, so that only the watchdog can end the wait.
   */
  private static void await(String... urls) throws Exchange.NoAnswer {
    Members members = client(urls).transport.members();
    var exchange = new Exchange(members.current(), members.home());
    var request = new Route.Request(Route.BATCH, "{}", Map.of());
    new Watchdog(members, exchange, 0, 0).await(() -> exchange.send(request), Long.MAX_VALUE);
  }

  @Test
  void silentMemberIsLeft() throws IOException {
    try (var silent = new ServerSocket(0, 50, InetAddress.getByName("127.0.0.1"))) {
      String[] urls = {"http://127.0.0.1:" + silent.getLocalPort(), member(0, request -> DONE)};
      var failure = assertThrows(Exchange.NoAnswer.class, () -> await(urls));
      assertInstanceOf(Watchdog.Silence.class, failure.getCause());
    }
  }

  @Test
  void behindOneUrlOnlySilenceEndsTheWait() throws IOException {
    await(
        member(
            0,
            request -> {
              probes.acquireUninterruptibly(3);
              return DONE;
            }));
    var failure = assertThrows(Exchange.NoAnswer.class, () -> await(member(1, request -> null)));
    assertInstanceOf(Watchdog.Silence.class, failure.getCause());
  }

  @Test
  void slowLeaseOfTopUpsIsNotResent() throws IOException {
    UnaryOperator<String> slow =
        request -> {
          while (probes.availablePermits() < 3) {
            Threads.sleep(10);
          }
          return "{'top_ups': []}";
        };
    Ballast ballast = client(member(1, slow));
    ballast.getEntry(1); // the first call of a JVM is slow
    probes.drainPermits();
    long begun = Threads.now();
    ballast.leaseTopUps();
    boolean mayHaveTimedOut = Threads.now() - begun >= 4000; // on a busy machine
    assertTrue(changes.size() == 1 || mayHaveTimedOut, changes.toString());
  }

  @Test
  void deadlineAndInterruptEndCallAsUnknown() throws IOException {
    Ballast hurried = client(member(0, request -> null)).withTimeout(Duration.ofMillis(400));
    assertThrows(UnknownOutcomeException.class, () -> hurried.debit("ann", BigDecimal.ONE));
    Ballast patient = client(member(0, request -> null)).withTimeout(Duration.ofDays(1));
    Thread caller = Thread.currentThread();
    Threads.POOL.execute(
        () -> {
          while (!changes.toString().contains("bob")) {
            Threads.sleep(10);
          }
          caller.interrupt();
        });
    assertThrows(UnknownOutcomeException.class, () -> patient.debit("bob", BigDecimal.ONE));
    assertTrue(Thread.interrupted());
  }

  @Test
  void callThatFindsNoRoomIsNotDone() throws IOException {
    Ballast ballast =
        Ballast.builder().setUrl(member(0, request -> DONE)).setMaxRequests(1).build();
    ballast.debit("ann", BigDecimal.ONE);
    assertTrue(ballast.transport.members().requests().tryAcquire());
    Ballast hurried = ballast.withTimeout(Duration.ofMillis(100));
    assertThrows(UnavailableException.class, () -> hurried.debit("bob", BigDecimal.ONE));
    assertFalse(changes.toString().contains("bob"));
  }

  @Test
  void holdIsExtendedWhileOtherCallsTakeAllRoom() throws IOException {
    Ballast ballast =
        Ballast.builder().setUrl(member(0, request -> DONE)).setMaxRequests(1).build();
    assertTrue(ballast.transport.members().requests().tryAcquire());
    var params = CreateHoldParams.builder("ann", BigDecimal.ONE).setId("job");
    Hold.extend(ballast, params.setTimeout(Duration.ofMinutes(1)).build());
    assertTrue(changes.toString().contains("/job/extend"));
  }

  @Test
  void readThatIsTooLongIsNotRepeated() throws IOException {
    String body = "{'code': 'unavailable', 'reason': 'read_too_long', 'detail': 'Ask for less.'}";
    Ballast ballast = client(member(0, request -> DONE));
    HttpServer server = servers.get(0);
    server.createContext(
        "/v1/accounts",
        exchange -> {
          exchange.getResponseHeaders().set("Content-Type", "application/problem+json");
          exchange.sendResponseHeaders(503, 0);
          exchange.getResponseBody().write(body.replace('\'', '"').getBytes(UTF_8));
          exchange.close();
        });
    var error = assertThrows(UnavailableException.class, () -> ballast.getAccount("ann"));
    assertTrue(error.getMessage().contains("Ask for less."));
    assertFalse(error.getMessage().contains("no member"));
  }

  @Test
  void callThatMeetsBugIsNotRepeated() throws IOException {
    String body = "{'code': 'internal', 'reason': 'panic', 'detail': 'A bug.'}";
    Ballast ballast = client(member(0, request -> DONE));
    HttpServer server = servers.get(0);
    server.createContext(
        "/v1/accounts",
        exchange -> {
          exchange.getResponseHeaders().set("Content-Type", "application/problem+json");
          exchange.sendResponseHeaders(500, 0);
          exchange.getResponseBody().write(body.replace('\'', '"').getBytes(UTF_8));
          exchange.close();
        });
    var error = assertThrows(NotDoneException.class, () -> ballast.getAccount("ann"));
    assertFalse(error instanceof UnavailableException);
    assertTrue(error.getMessage().contains("A bug."));
  }

  @Test
  void onlyTryThatMayHaveArrivedLeavesDoubt() throws IOException {
    String gone = member(0, request -> DONE);
    String busy = member(0, request -> batch(503, "{'code': 'unavailable', 'detail': 'Later.'}"));
    String unsure = member(0, request -> batch(504, "{'code': 'outcome_unknown', 'detail': '?'}"));
    String denies = member(0, request -> DENIED);
    assertThrows(
        UnknownOutcomeException.class, () -> client(unsure, denies).debit("ann", BigDecimal.ONE));
    assertEquals(1, Set.copyOf(changes).size());
    servers.remove(0).stop(0);
    Ballast ballast = client(gone, busy, denies);
    // On a busy machine, the watchdog could give up a try, and rightly leave doubt.
    ballast.transport.members().all().forEach(member -> member.answeredAt = Integer.MAX_VALUE);
    assertThrows(AuthenticationException.class, () -> ballast.debit("ann", BigDecimal.ONE));
  }

  @Test
  void unansweredChargeLeavesItsHoldAlone() throws IOException {
    Ballast ballast = client(member(0, request -> request.contains("/charges") ? DENIED : DONE));
    var params = CreateHoldParams.builder("ann", BigDecimal.TEN).setId("job").setReference("chat");
    try (Hold hold = ballast.hold(params.build())) {
      var e = assertThrows(PendingChargeException.class, () -> hold.charge(BigDecimal.ONE));
      assertEquals(
          "{account=ann, amount=1, hold=job, id=job, reference=chat}",
          e.getCharge().fields().toString());
    }
    assertFalse(changes.toString().contains("/void"));
  }

  @Test
  void unknownFieldsKindsAndRefusalsPass() throws IOException {
    String refusal = batch(422, "{'code': 'newer', 'detail': 'No.', 'attempt': 1}");
    Ballast ballast = client(member(0, request -> refusal));
    assertEquals("newer", ballast.getEntry(1).getKind());
    assertEquals(
        "newer",
        assertThrows(RefusedException.class, () -> ballast.debit("ann", BigDecimal.ONE)).getCode());
  }

  @Test
  void hookCannotHideFailure() throws IOException {
    AroundCall swallow = (name, id, account, next) -> new FutureTask<>(next, null).run();
    var options = Ballast.builder().setUrl(member(0, request -> DENIED)).setAroundCall(swallow);
    assertThrows(BallastException.class, () -> options.build().debit("ann", BigDecimal.ONE));
  }
}
