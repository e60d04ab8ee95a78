package io.github.ballastdb;

import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.Operation;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;

/** Keeps a change to a hold behind the call that creates the hold, which has another queue. */
final class HoldOrder {
  private final Map<String, CountDownLatch> creations = new ConcurrentHashMap<>();

  /** Sends a change or a group in its turn. It returns null at the deadline or an interrupt. */
  <T> T run(Route route, Tries call, long deadline, Supplier<T> send) {
    var created = new ArrayList<String>();
    // A call waits only for earlier calls, so two groups cannot wait for each other.
    var earlier = new ArrayList<CountDownLatch>();
    earlier.add(creationOf(call.fields.get("hold")));
    if (route.name().equals("createHold")) {
      created.add(call.id);
    } else if (route.name().equals("submitGroup")) {
      List<?> operations = (List<?>) call.fields.get("operations");
      for (int i = 0; i < operations.size(); i++) {
        Params params = Batch.paramsOf((Operation) operations.get(i));
        earlier.add(creationOf(params.get("hold")));
        if (params instanceof CreateHoldParams) {
          created.add(i == 0 ? call.id : call.id + "/" + (i + 1));
        }
      }
    }
    return create(created, () -> await(earlier, deadline) ? send.get() : null);
  }

  <T> T create(List<String> holds, Supplier<T> call) {
    var ended = new CountDownLatch(1);
    holds.forEach(hold -> creations.putIfAbsent(hold, ended));
    try {
      return call.get();
    } finally {
      holds.forEach(hold -> creations.remove(hold, ended));
      ended.countDown();
    }
  }

  /** Returns null unless the hold is being created. */
  CountDownLatch creationOf(Object hold) {
    return hold == null ? null : creations.get(hold);
  }

  /** Returns false if a hold is still being created at the deadline, or at an interrupt. */
  static boolean await(List<CountDownLatch> earlier, long deadline) {
    return earlier.stream().filter(Objects::nonNull).allMatch(one -> Threads.await(one, deadline));
  }
}
