package io.github.ballastdb;

import static io.github.ballastdb.Route.require;
import static io.github.ballastdb.Threads.now;
import static java.lang.Math.max;
import static java.lang.Math.min;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/** The URL of a member or a load balancer, and what its answers have shown. */
final class Member {
  /** A probe that has succeeded, and how many members the cluster then took for silent. */
  record Probe(long sentAt, long silentMembers) {}

  static final long LEAST_PATIENCE_MS = 150;
  static final long MOST_PATIENCE_MS = 2000;
  private static final long PROBE_PAUSE_MS = 75;
  // After an election, healthy members answer at nearly the same time.
  private static final long GRACE_MS = 50;
  // Every role may read the clock, and the answer needs the leader.
  private static final Route.Request PROBE =
      new Route.Request("/v1/clock", null, Map.of("Ballast-Probe", "1"));

  final String url;
  final Supplier<String> token;
  volatile long answeredAt;
  volatile Probe lastProbe = new Probe(0, 0);
  private final HttpClient http;
  private final Fallbacks fallbacks;
  private final long[] latencies = new long[9];
  private int nextLatency;
  private long probedAt;
  private int unansweredProbes;
  private final AtomicInteger openProbes = new AtomicInteger();

  Member(String url, HttpClient http, Supplier<String> token, Fallbacks fallbacks) {
    require(isValid(url), "Expected URLs such as https://bank-1:7431, with no _ in a host's name.");
    this.url = url.replaceAll("/+$", "");
    this.http = http;
    this.token = token;
    this.fallbacks = fallbacks;
  }

  static boolean isValid(String url) {
    try {
      return url.matches("https?://[^@?#]+") && new URI(url).getHost() != null;
    } catch (URISyntaxException e) {
      return false;
    }
  }

  String host() {
    return URI.create(url).getHost();
  }

  /** Returns whether requests leave this machine without TLS. */
  boolean isUnprotected() {
    return url.startsWith("http:") && !host().matches("(?i)localhost|127(\\.\\d+){3}|\\[::1]");
  }

  HttpResponse<InputStream> send(Route.Request request, Home home)
      throws IOException, InterruptedException {
    var builder = HttpRequest.newBuilder(URI.create(url + request.target()));
    request.headers().forEach(builder::header);
    builder.header("Ballast-Given-Urls", fallbacks.givenUrls);
    Home.Pin pin = home.pin();
    if (pin != null) {
      builder.header(Home.HEADER, pin.toString());
    }
    String secret = token.get();
    if (!secret.isEmpty()) {
      builder.header("Authorization", "Bearer " + secret);
    }
    if (request.body() != null) {
      builder.header("Content-Type", "application/json");
      builder.POST(HttpRequest.BodyPublishers.ofString(request.body()));
    } else if (request == PROBE) {
      builder.timeout(Duration.ofSeconds(12));
    }
    var response = http.send(builder.build(), HttpResponse.BodyHandlers.ofInputStream());
    fallbacks.note(this, home, response);
    return response;
  }

  synchronized void noteAnswer(long sentAt) {
    answeredAt = now();
    // The limit keeps an election from raising the patience at once.
    latencies[nextLatency] = min(answeredAt - sentAt, patience() / 2);
    nextLatency = (nextLatency + 1) % latencies.length;
  }

  /** Returns four times the median latency. A new connection with TLS takes three. */
  synchronized long patience() {
    long[] sorted = latencies.clone();
    Arrays.sort(sorted);
    return min(max(4 * sorted[sorted.length / 2], LEAST_PATIENCE_MS), MOST_PATIENCE_MS);
  }

  /**
   * Starts a probe, unless one is recent. Each open probe needs a connection, whose handshake slows
   * a starved host. So beyond {@code mostOpen}, it adds only rare probes, in case all are stuck.
   */
  synchronized boolean probe(int mostOpen) {
    long sentAt = now();
    boolean isFull = min(openProbes.get(), unansweredProbes) >= mostOpen;
    long pause = min(max(unansweredProbes, 1) * PROBE_PAUSE_MS, MOST_PATIENCE_MS);
    if (sentAt - probedAt < (isFull ? MOST_PATIENCE_MS : pause)) {
      return false;
    }
    unansweredProbes = sentAt - probedAt > 2 * MOST_PATIENCE_MS ? 1 : unansweredProbes + 1;
    probedAt = sentAt;
    openProbes.incrementAndGet();
    Threads.POOL.submit(
        () -> {
          try {
            Exchange answer = new Exchange(this, fallbacks.home()).send(PROBE);
            return Threads.TIMER.schedule(
                () -> noteProbe(sentAt, answer), GRACE_MS, TimeUnit.MILLISECONDS);
          } finally {
            openProbes.decrementAndGet();
          }
        });
    return true;
  }

  private void noteProbe(long sentAt, Exchange answer) {
    synchronized (this) {
      unansweredProbes = 0;
      if (answer.status == 200 && sentAt > lastProbe.sentAt()) {
        lastProbe = new Probe(sentAt, answer.silentMembers);
      }
    }
    if (answer.status == 200) {
      fallbacks.noteProbe(this, sentAt); // outside the lock, because Fallbacks calls probe
    }
  }
}
