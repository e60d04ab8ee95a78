package io.github.ballastdb;

import io.github.ballastdb.exception.BallastException;
import io.github.ballastdb.model.Applied;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;

/** Sends a list of independent changes in parts. */
record Batch(Ballast ballast, long deadline) {
  static final Route ROUTE = new Route("submitBatch", Route.Kind.OPERATION, Route.BATCH);
  // A busy member must answer a part before the try times out.
  private static final int MAX_CHANGES = 500;
  // A request may have 1 MiB, and a character has up to three bytes.
  private static final int MAX_CHARACTERS = 256 * 1024;

  List<Outcome> run(List<Operation> given) {
    List<Operation> changes = given.stream().map(Batch::withId).toList();
    List<String> created =
        changes.stream()
            .map(Batch::paramsOf)
            .filter(CreateHoldParams.class::isInstance)
            .map(params -> params.<String>get("id"))
            .toList();
    // Changes to holds that are being created go last, when no other call waits for this list.
    HoldOrder holds = ballast.transport.members().holds();
    var creations = new ArrayList<CountDownLatch>();
    var deferred = new ArrayList<Operation>();
    Supplier<List<Outcome>> sendReady =
        () -> {
          var ready = new ArrayList<Operation>();
          for (Operation change : changes) {
            CountDownLatch creation = holds.creationOf(paramsOf(change).get("hold"));
            creations.add(creation);
            (creation == null ? ready : deferred).add(change);
          }
          return sendAll(ready);
        };
    var first = holds.create(created, sendReady).iterator();
    HoldOrder.await(creations, deadline); // after the deadline or an interrupt, nothing is sent
    var last = send(deferred).iterator();
    var outcomes = new ArrayList<Outcome>(changes.size());
    creations.forEach(creation -> outcomes.add((creation == null ? first : last).next()));
    return outcomes;
  }

  private List<Outcome> sendAll(List<Operation> changes) {
    return changes.size() < 4 * MAX_CHANGES ? send(changes) : sendHalves(changes);
  }

  /** Uses a second thread, so that the cluster works on one part while we read another. */
  private List<Outcome> sendHalves(List<Operation> changes) {
    int half = changes.size() / 2;
    var second = new FutureTask<>(() -> send(changes.subList(half, changes.size())));
    Thread thread = Threads.daemon(second);
    thread.start();
    List<Outcome> outcomes = send(changes.subList(0, half));
    boolean interrupted = false;
    while (outcomes.size() == half) {
      try {
        outcomes.addAll(second.get());
      } catch (InterruptedException e) {
        interrupted = true;
        thread.interrupt(); // cancelling the task would lose its outcomes
      } catch (ExecutionException e) {
        throw new IllegalStateException(e.getCause());
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    return outcomes;
  }

  private List<Outcome> send(List<Operation> changes) {
    var call = new Call(ballast.transport.members(), ROUTE, deadline);
    var outcomes = new ArrayList<Outcome>(changes.size());
    boolean allAnswered = true;
    while (outcomes.size() < changes.size()) {
      List<Tries> part = firstPart(changes.subList(outcomes.size(), changes.size()));
      if (allAnswered && Threads.now() <= call.lastTry()) {
        call.settle(part);
        allAnswered = part.stream().allMatch(Tries::hasEnded);
      } else {
        part.forEach(Tries::skip);
      }
      part.forEach(tries -> outcomes.add(outcome(changes.get(outcomes.size()), tries)));
    }
    return outcomes;
  }

  static Params paramsOf(Operation change) {
    return (Params) change.fields().values().iterator().next();
  }

  private static Operation withId(Operation change) {
    Params params = paramsOf(change);
    String given = params.get("id");
    String id = Transport.fixId(params instanceof CreateChargeParams c ? Ballast.jobOf(c) : given);
    return id.equals(given) ? change : Operations.withId(params, id);
  }

  private static List<Tries> firstPart(List<Operation> changes) {
    var part = new ArrayList<Tries>();
    for (int size = 0; part.size() < Math.min(changes.size(), MAX_CHANGES); ) {
      Params params = paramsOf(changes.get(part.size()));
      var fields = params.fields();
      var tries = new Tries(Operations.routeOf(params), (String) fields.remove("id"), fields);
      size += tries.request.body().length();
      if (size > MAX_CHARACTERS && !part.isEmpty()) {
        break;
      }
      part.add(tries);
    }
    return part;
  }

  private Outcome outcome(Operation change, Tries tries) {
    try {
      var answer =
          paramsOf(change) instanceof CreateChargeParams charge
              ? ballast.finishCharge(charge, tries::result)
              : tries.result();
      return new Outcome(change, Json.GSON.fromJson(answer, Applied.class), null);
    } catch (BallastException e) {
      return new Outcome(change, null, e);
    }
  }
}
