package io.github.ballastdb;

import static java.lang.System.Logger.Level.WARNING;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Takes a client to the cluster that has its URLs, if its own cluster is gone. That happens
 * whenever a developer restarts {@code ballast dev --temp}. A client never leaves a cluster of
 * which any member answers.
 */
final class Mover {
  private static final System.Logger LOG = System.getLogger("io.github.ballastdb");
  private static final long PAUSE_MS = 1000;
  // A member of 0.14.0 waits up to 3 seconds for a leader.
  private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(4);
  // Every member refuses this pin at once, and names its cluster. That needs no token or leader.
  private static final String NO_CLUSTER = "?";

  private final Fallbacks fallbacks;
  private final HttpClient http;
  private final AtomicBoolean running = new AtomicBoolean();

  Mover(Fallbacks fallbacks, HttpClient http) {
    this.fallbacks = fallbacks;
    this.http = http;
  }

  /** Warns that another cluster has answered, and finds out whether the client's own is gone. */
  void suspect(Home home, Member at) {
    if (home.warnedOf.add(at.url)) {
      String warning =
          "{0} belongs to another cluster, or to a member from before a restore. "
              + "Calls go to the other URLs.";
      LOG.log(WARNING, warning, at.url);
    }
    if (running.compareAndSet(false, true)) {
      CompletableFuture.runAsync(() -> moveIfGone(home), Threads.POOL)
          .whenComplete((result, failure) -> running.set(false));
    }
  }

  /**
   * Only a new HttpClient has new connections. It cannot be closed, so the usual one asks first.
   */
  private void moveIfGone(Home home) {
    Home.Pin first = successor(home, http) == null ? null : successor(home, withNewConnections());
    if (!Threads.sleep(PAUSE_MS) || first == null) { // the pause also limits a client that stays
      return;
    }
    Home.Pin second = successor(home, withNewConnections());
    if (second != null && second.id().equals(first.id()) && fallbacks.move(home, second)) {
      String warning = "The cluster {0} is gone, and {1} has its URLs. New work goes there.";
      LOG.log(WARNING, warning, home.pin().id(), second.id());
    }
  }

  private HttpClient withNewConnections() {
    return HttpClient.newBuilder().version(http.version()).sslContext(http.sslContext()).build();
  }

  /**
   * Probes all known URLs. It returns the cluster that more than half of the client's own URLs
   * belong to, or null if there is none, or if any URL may be a member of the client's cluster.
   */
  private Home.Pin successor(Home home, HttpClient via) {
    var probes = new LinkedHashMap<Member, CompletableFuture<HttpResponse<Void>>>();
    fallbacks.known().forEach(member -> probes.put(member, probe(member, via)));
    List<String> votes = new ArrayList<>();
    // With --nodes 1, ballast dev answers at only one of its URLs.
    boolean isDev = fallbacks.givenUrls.equals(BallastBuilder.DEV_URLS);
    int needed = isDev ? 1 : fallbacks.given.size() / 2 + 1;
    Home.Pin found = null;
    for (var probe : probes.entrySet()) {
      HttpResponse<Void> answer = probe.getValue().join();
      if (answer == null) {
        continue;
      }
      Home.Pin pin = Home.Pin.parse(answer.headers().firstValue(Home.HEADER).orElse(null));
      if (pin == null || pin.id().equals(home.pin().id())) {
        return null;
      }
      if (fallbacks.given.contains(probe.getKey())) {
        votes.add(pin.id());
        found = Collections.frequency(votes, pin.id()) >= needed ? pin : found;
      }
    }
    return found;
  }

  /** The result is null if nothing answers. */
  private static CompletableFuture<HttpResponse<Void>> probe(Member member, HttpClient via) {
    String url = member.url.replaceFirst("/cluster/[^/]+$", ""); // this pin would replace ours
    var request = HttpRequest.newBuilder(URI.create(url + "/v1/clock")).timeout(PROBE_TIMEOUT);
    request.header("Ballast-Probe", "1").header(Home.HEADER, NO_CLUSTER);
    return via.sendAsync(request.build(), HttpResponse.BodyHandlers.discarding())
        .completeOnTimeout(null, PROBE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .exceptionally(failure -> null);
  }
}
