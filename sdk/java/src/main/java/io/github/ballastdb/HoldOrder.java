package io.github.ballastdb;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;

/** Keeps a change to a hold behind the call that creates the hold, which has another queue. */
final class HoldOrder {
  private final Map<String, CountDownLatch> creations = new ConcurrentHashMap<>();

  <T> T create(String hold, Supplier<T> call) {
    var ended = new CountDownLatch(1);
    creations.putIfAbsent(hold, ended);
    try {
      return call.get();
    } finally {
      creations.remove(hold, ended);
      ended.countDown();
    }
  }

  /** Returns false if the hold is still being created at the deadline, or at an interrupt. */
  boolean awaitCreation(String hold, long deadline) {
    CountDownLatch ended = creations.get(hold);
    return ended == null || Threads.await(ended, deadline);
  }
}
