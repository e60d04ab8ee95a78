package io.github.ballastdb;

import com.google.gson.JsonPrimitive;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** The members of a cluster. All calls use the same one, until it fails or falls silent. */
record Members(
    Fallbacks fallbacks,
    AtomicInteger index,
    Slots requests,
    Slots endings,
    Slots extensions,
    Slots lists,
    HoldOrder holds) {
  private static final long BUSY_PAUSE_MS = 250;
  private static final JsonPrimitive BUSY = new JsonPrimitive("busy");

  /** While calls that end work are waiting, other calls get only half of their slots. */
  static Members of(Fallbacks fallbacks, int limit) {
    var endings = new Slots(() -> limit);
    var requests = new Slots(() -> endings.hasBacklog() ? limit - limit / 2 : limit);
    var extensions = new Slots(() -> limit);
    var lists = new Slots(() -> Math.max(1, limit / (endings.hasBacklog() ? 32 : 16)));
    return new Members(
        fallbacks, new AtomicInteger(), requests, endings, extensions, lists, new HoldOrder());
  }

  /** Work that has begun has its own slots, so that it is not lost behind a queue of new work. */
  private Slots slotsOf(Route route) {
    return switch (route.name()) {
      case "createCharge", "captureHold", "voidHold" -> endings;
      case "extendHold" -> extensions;
      case "submitBatch" -> lists; // few, because each carries hundreds of changes
      default -> requests;
    };
  }

  /** Waits until another request may run. */
  boolean admit(Route route, long deadline) {
    return slotsOf(route).acquire(deadline);
  }

  /** Frees a slot. A busy member answers at once, and so would get the whole backlog at once. */
  void release(Route route, Exchange ended) {
    Slots slots = slotsOf(route);
    int status = ended.status;
    boolean isBusy = status == 429 && ended.body != null && BUSY.equals(ended.body.get("code"));
    if (isBusy && slots.hasBacklog()) {
      Threads.TIMER.schedule(() -> slots.release(false), BUSY_PAUSE_MS, TimeUnit.MILLISECONDS);
    } else {
      slots.release(status >= 200 && status < 500 && status != 429);
    }
  }

  /** Returns the members that the client was given. */
  List<Member> all() {
    return fallbacks.given;
  }

  Home home() {
    return fallbacks.home();
  }

  Member current() {
    return Objects.requireNonNullElse(fallbacks.inUse(), all().get(index.get()));
  }

  void leave(Member failed) {
    replace(failed, all().get((all().indexOf(failed) + 1) % all().size()));
    fallbacks.search();
  }

  /** Does nothing if another call has left that member already. */
  void replace(Member failed, Member next) {
    index.compareAndSet(all().indexOf(failed), all().indexOf(next));
  }
}
