package io.github.ballastdb;

import static java.lang.Math.min;

import java.util.ArrayDeque;
import java.util.Deque;

/**
 * The calls that wait to be sent. The oldest goes first, unless some call would then miss its
 * deadline. In that case the newest goes first, so that answers still arrive in time.
 */
final class Backlog<T> {
  // A shorter wait may be due to a burst or an election.
  private static final long PATIENCE_MS = 5000;
  private static final long PERIOD_MS = 1000;

  private record Entry<T>(T call, long since, long deadline) {}

  private final Deque<Entry<T>> entries = new ArrayDeque<>();
  private boolean hasShed;
  private long periodBegan;
  private int answers;
  // The milliseconds per answer in the last two periods. A stall spoils only one period.
  private double lastPace;
  private double earlierPace;

  boolean isEmpty() {
    return entries.isEmpty();
  }

  void add(T call, long now, long deadline) {
    if (entries.isEmpty()) {
      hasShed = false;
      periodBegan = now;
      answers = 0;
      lastPace = 0;
    }
    entries.add(new Entry<>(call, now, deadline));
  }

  /** Removes a call that waits no longer. It returns false if the call was taken already. */
  boolean remove(T call, long now) {
    for (Entry<T> entry : entries) {
      if (entry.call() == call) {
        hasShed |= now >= entry.deadline();
        return entries.remove(entry);
      }
    }
    return false;
  }

  void noteAnswer(long now) {
    answers++;
    if (now - periodBegan >= PERIOD_MS) {
      earlierPace = lastPace;
      lastPace = (double) (now - periodBegan) / answers;
      periodBegan = now;
      answers = 0;
    }
  }

  T take(long now, int inFlight) {
    return (isOverloaded(now, inFlight) ? entries.removeLast() : entries.removeFirst()).call();
  }

  private boolean isOverloaded(long now, int inFlight) {
    if (!hasShed && now - entries.getFirst().since() < PATIENCE_MS) {
      return false;
    }
    int position = inFlight;
    for (Entry<T> entry : entries) {
      position++;
      if (now + position * min(lastPace, earlierPace) > entry.deadline()) {
        return true;
      }
    }
    return false;
  }
}
