package io.github.ballastdb;

import static io.github.ballastdb.Threads.now;
import static java.math.BigDecimal.ONE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.JsonObject;
import com.sun.net.httpserver.HttpServer;
import io.github.ballastdb.exception.UnavailableException;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.Operation;
import io.github.ballastdb.param.SubmitGroupParams;
import io.github.ballastdb.param.VoidHoldParams;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Counts what a client sends when it has more work than the cluster can do. */
@Timeout(120)
class OverloadTest {
  private static final String DONE =
      "{\"answers\": [{\"status\": 200, \"replayed\": false, \"body\": {}}]}";

  private final List<String> changes = new CopyOnWriteArrayList<>();
  private final AtomicInteger reads = new AtomicInteger();
  private HttpServer server;
  private String url;
  private Ballast ballast;
  private Members members;

  /** Starts a member that answers changes, but no reads or probes. Its client has two slots. */
  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext("/", exchange -> reads.incrementAndGet());
    server.createContext(
        Route.BATCH,
        exchange -> {
          changes.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.getResponseHeaders().set("Content-Type", "application/json");
          exchange.sendResponseHeaders(200, 0);
          exchange.getResponseBody().write(DONE.getBytes(UTF_8));
          exchange.close();
        });
    server.start();
    url = "http://127.0.0.1:" + server.getAddress().getPort();
    ballast = Ballast.builder().setUrl(url).setMaxRequests(2).build();
    members = ballast.transport.members();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  /** Takes all slots, and starts a call that waits for one. */
  private static Future<?> enqueue(Slots slots, Callable<?> call) {
    for (int taken = 1; slots.tryAcquire(); taken++) {
      assertTrue(taken <= 2);
    }
    Future<?> waiting = Threads.POOL.submit(call);
    while (!slots.hasBacklog()) {
      assertTrue(Threads.sleep(1));
    }
    return waiting;
  }

  @Test
  void finishingOvertakesAllButItsOwnHold() throws Exception {
    var hold = CreateHoldParams.builder("ann", ONE).setId("new").build();
    Future<?> waiting = enqueue(members.requests(), () -> ballast.createHold(hold));
    ballast.createCharge("ann", ONE);
    ballast.captureHold("old");
    ballast.voidHold("old");
    Ballast hurried = ballast.withTimeout(Duration.ofMillis(200));
    assertThrows(UnavailableException.class, () -> hurried.voidHold("new"));
    assertFalse(changes.toString().contains("new"));
    members.requests().release(false);
    ballast.voidHold("new");
    waiting.get();
  }

  private void assertVoidWaits(Slots slots, String hold, Callable<?> creation) throws Exception {
    final Future<?> waiting = enqueue(slots, creation);
    Ballast hurried = ballast.withTimeout(Duration.ofMillis(200));
    assertThrows(UnavailableException.class, () -> hurried.voidHold(hold));
    assertEquals(List.of(), changes);
    slots.release(false);
    waiting.get();
  }

  @Test
  void holdOfGroupIsNotOvertaken() throws Exception {
    var hold = Operation.hold(CreateHoldParams.builder("ann", ONE).build());
    var end = Operation.voidHold(VoidHoldParams.builder("job").build());
    var group = SubmitGroupParams.builder(List.of(hold, hold, end)).setId("job").build();
    assertVoidWaits(members.requests(), "job/2", () -> ballast.submitGroup(group));
  }

  @Test
  void holdOfListIsNotOvertaken() throws Exception {
    var hold = Operation.hold(CreateHoldParams.builder("ann", ONE).setId("job").build());
    var end = Operation.voidHold(VoidHoldParams.builder("job").setId("end").build());
    var outcomes = new CopyOnWriteArrayList<Outcome>();
    assertVoidWaits(
        members.lists(), "job", () -> outcomes.addAll(ballast.submitBatch(List.of(end, hold))));
    assertEquals(List.of(false, true), changes.stream().map(c -> c.contains("/void")).toList());
    assertEquals(List.of(end, hold), outcomes.stream().map(Outcome::change).toList());
  }

  @Test
  void waitingChargesHalveTheSlotsOfNewWork() throws Exception {
    Future<?> waiting = enqueue(members.endings(), () -> ballast.createCharge("ann", ONE));
    assertTrue(members.requests().tryAcquire());
    assertFalse(members.requests().tryAcquire());
    members.endings().release(false);
    waiting.get();
    assertTrue(members.requests().tryAcquire());
  }

  @Test
  void backlogPausesForBusyMember() throws Exception {
    var route = new Route("debit", Route.Kind.OPERATION, "/v1/debits");
    Future<?> waiting = enqueue(members.requests(), () -> members.admit(route, Long.MAX_VALUE));
    var busy = new Exchange(members.current(), members.home());
    busy.status = 429;
    busy.body = new JsonObject();
    busy.body.addProperty("code", "busy");
    long begun = now();
    members.release(route, busy);
    assertEquals(true, waiting.get());
    assertTrue(now() - begun >= 250);
  }

  @Test
  void eachMemberGetsOneOpenProbe() {
    Members two = Ballast.builder().setUrl(url, url).build().transport.members();
    var exchange = new Exchange(two.current(), two.home());
    var request = new Route.Request("/v1/ledgers", null, Map.of());
    var watchdog = new Watchdog(two, exchange, 0, 0);
    assertThrows(
        Exchange.NoAnswer.class, () -> watchdog.await(() -> exchange.send(request), now() + 1000));
    assertTrue(reads.get() <= 3, reads + " requests");
  }

  /** Queues calls with 30 seconds each, serves 10 a second for a time, and returns the next. */
  private static int nextCall(int calls, long from, long until) {
    var backlog = new Backlog<Integer>();
    for (int call = 0; call < calls; call++) {
      backlog.add(call, 0, 30_000);
    }
    for (long now = from; now < until; now += 100) {
      backlog.noteAnswer(now);
      backlog.take(now, 0);
    }
    return backlog.take(until, 0);
  }

  @Test
  void newestGoesFirstOnlyIfTheBacklogDoesNotFit() {
    assertEquals(280, nextCall(290, 0, 28_000));
    assertEquals(80, nextCall(90, 20_000, 28_000));
    assertEquals(49, nextCall(400, 0, 4900));
    assertEquals(399, nextCall(400, 0, 5000));
  }
}
