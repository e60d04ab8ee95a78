package io.github.ballastdb;

import static io.github.ballastdb.Route.require;
import static io.github.ballastdb.Threads.now;

import io.github.ballastdb.model.WatchAnswer;
import io.github.ballastdb.param.WatchParams;
import java.time.Duration;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Yields each part of the feed once. It throws if no member can continue within the timeout. */
public class Feed implements Iterable<WatchAnswer>, AutoCloseable {
  // Frequent heartbeats show silence soon. The caller gets only some of them.
  private static final Duration HEARTBEAT = Duration.ofMillis(250);
  private static final long CALLERS_HEARTBEAT_MS = 1000;
  private static final long SILENCE_MS = 4000;
  private static final long RECONNECT_PAUSE_MS = 50;

  private final Transport transport;
  private final Route route;
  private final Map<String, Object> query;
  private final long heartbeat;
  private final long pace;
  private volatile Exchange connection;
  private volatile boolean closed;
  private String token;
  private long quietUntil;

  Feed(Transport transport, Route route, WatchParams params) {
    this.transport = transport;
    this.route = route;
    query = params.fields();
    heartbeat = ((Duration) query.computeIfAbsent("heartbeat", name -> HEARTBEAT)).toMillis();
    require(heartbeat > 0, "The heartbeat must be above 0.");
    pace = params.getHeartbeat() == null ? CALLERS_HEARTBEAT_MS : 0;
  }

  /** Continues after the last part. Only one thread may iterate. */
  @Override
  public Iterator<WatchAnswer> iterator() {
    return Stream.generate(this::next).takeWhile(Objects::nonNull).iterator();
  }

  /** Ends the iteration. Any thread may call it. */
  @Override
  public void close() {
    closed = true;
    Optional.ofNullable(connection).ifPresent(Exchange::abort);
  }

  private WatchAnswer next() {
    while (!closed) {
      if (connection == null) {
        token = transport.members().current().token.get();
        var call = new Call(transport.members(), route, transport.deadline().getAsLong());
        connection = call.run(new Tries(route, null, query));
      } else if (!token.equals(connection.member.token.get()) || !readPart()) {
        connection.abort();
        connection = null;
        continue;
      }
      WatchAnswer part = Json.GSON.fromJson(connection.body, WatchAnswer.class);
      query.remove("from_now");
      query.putAll(Map.of("after_sequence", part.getSequence(), "after_link", part.getLink()));
      if (!closed && (!part.getEntries().isEmpty() || now() >= quietUntil)) {
        quietUntil = part.getSequence() == part.getNewestSequence() ? now() + pace : 0;
        return part;
      }
    }
    close(); // the connection may be newer than the caller's close
    return null;
  }

  private boolean readPart() {
    try {
      var watchdog = new Watchdog(transport.members(), connection, heartbeat, 0);
      watchdog.await(connection::readPart, now() + 2 * heartbeat + SILENCE_MS);
      return true;
    } catch (Exchange.NoAnswer e) {
      if (!closed && Threads.sleep(RECONNECT_PAUSE_MS)) {
        transport.members().leave(connection.member);
      }
      return false;
    }
  }
}
