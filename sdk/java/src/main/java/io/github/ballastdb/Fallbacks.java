package io.github.ballastdb;

import static io.github.ballastdb.Threads.now;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ref.WeakReference;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Keeps the members that a client was not given, and uses them while none of its own URLs serves.
 *
 * <p>A member decides what the client may learn. Calls move to a fallback only after it has
 * answered a probe, so a fallback that is out of reach delays no call.
 */
final class Fallbacks {
  private static final long CHECK_MS = 3000;
  // A smaller cluster may grow at any time, so even an idle client keeps asking.
  private static final int FULL_CLUSTER = 3;

  final List<Member> given;
  final String givenUrls;
  private final Mover mover;
  private final HttpClient http;
  private final Supplier<String> token;
  private volatile List<Member> learned = List.of();
  // Members that calls must not use, because they would bypass a balancer. The mover asks them.
  private volatile List<Member> voters = List.of();
  private volatile Home home = new Home(null);
  private volatile Member inUse;
  private String namedVoters;
  private String named;
  private Future<?> check;

  // When the search began, and when a call last took a step in it.
  private long searchingSince;
  private long searchedAt;

  Fallbacks(Stream<String> urls, HttpClient http, Supplier<String> token) {
    this.http = http;
    this.token = token;
    mover = new Mover(this, http);
    given = urls.map(url -> new Member(url, http, token, this)).toList();
    givenUrls = given.stream().map(m -> URI.create(m.url).toASCIIString()).collect(joining(","));
  }

  /** Returns the fallback that calls use, or null. */
  Member inUse() {
    return inUse;
  }

  boolean isEmpty() {
    return learned.isEmpty();
  }

  Home home() {
    return home;
  }

  Stream<Member> known() {
    return Stream.of(given, learned, voters).flatMap(List::stream);
  }

  /** Forgets a cluster that is gone. It returns false if the client has left it already. */
  synchronized boolean move(Home from, Home.Pin to) {
    if (home != from) {
      return false;
    }
    home = new Home(to);
    learned = List.of();
    voters = List.of();
    inUse = null;
    named = null;
    namedVoters = null;
    return true;
  }

  /** Learns from an answer. It throws if the server at a fallback does not know that URL. */
  synchronized void note(Member member, Home sentFor, HttpResponse<InputStream> response)
      throws IOException {
    Home.Pin pin = Home.Pin.parse(response.headers().firstValue(Home.HEADER).orElse(null));
    if (sentFor != home) {
      return;
    } else if (pin != null && !home.admits(pin)) {
      mover.suspect(home, member);
      return;
    } else if (pin != null && response.statusCode() < 500 && response.statusCode() != 401) {
      home.learn(pin);
    }
    String urls = response.headers().firstValue("Ballast-Other-Members").orElse(null);
    if (response.statusCode() == 404 && urls == null && !given.contains(member)) {
      response.body().close();
      throw new IOException("the server does not know this cluster's URL");
    }
    if (response.statusCode() == 401 && check != null) {
      check.cancel(false); // an idle client must raise no alert
      check = null;
    }
    if (response.statusCode() != 200) {
      return;
    }
    if (urls == null || !urls.equals(named)) {
      named = urls;
      learned = membersAt(urls, member);
    }
    String voterUrls = response.headers().firstValue("Ballast-Voters").orElse(null);
    if (voterUrls != null && !voterUrls.equals(namedVoters)) {
      namedVoters = voterUrls;
      voters = membersAt(voterUrls, member);
    }
    if (given.contains(member)) {
      inUse = null;
    }
    checkLater();
  }

  private List<Member> membersAt(String urls, Member namedBy) {
    String scheme = namedBy.url.substring(0, namedBy.url.indexOf('/'));
    return Stream.ofNullable(urls)
        .flatMap(text -> Stream.of(text.split(",")))
        .filter(url -> url.startsWith(scheme) && Member.isValid(url))
        .map(this::memberAt)
        .filter(one -> !one.isUnprotected())
        .toList();
  }

  private Member memberAt(String url) {
    var known = Stream.concat(learned.stream(), Stream.ofNullable(inUse));
    return known
        .filter(one -> one.url.equals(url))
        .findAny()
        .orElseGet(() -> new Member(url, http, token, this));
  }

  /**
   * Takes a step in the search for a member that can serve. Calls repeat it while their tries fail
   * or are overdue. It probes the client's own URLs, and the fallbacks if none of those answers.
   */
  synchronized void search() {
    if (isEmpty()) {
      return;
    }
    var preferred = Stream.concat(given.stream(), Stream.ofNullable(inUse)).toList();
    boolean isOver = preferred.stream().anyMatch(one -> one.answeredAt >= searchingSince);
    if (isOver || now() - searchedAt > Member.MOST_PATIENCE_MS) {
      searchingSince = now();
    }
    searchedAt = now();
    preferred.forEach(one -> one.probe(1));
    if (now() >= searchingSince + Member.LEAST_PATIENCE_MS) {
      learned.forEach(one -> one.probe(1));
    }
  }

  /** Moves the calls to a fallback whose probe has succeeded, unless a better member answers. */
  synchronized void noteProbe(Member member, long sentAt) {
    var preferred = Stream.concat(given.stream(), Stream.ofNullable(inUse));
    if (learned.contains(member)
        && sentAt >= searchingSince
        && preferred.allMatch(one -> one.answeredAt < searchingSince)) {
      inUse = member;
      checkLater();
    }
  }

  /** The timer does not keep a dropped client alive. */
  private void checkLater() {
    boolean mayGrow = named != null && given.size() + learned.size() < FULL_CLUSTER;
    if (check == null && (inUse != null || mayGrow)) {
      var weak = new WeakReference<>(this);
      Runnable run = () -> Optional.ofNullable(weak.get()).ifPresent(Fallbacks::check);
      check = Threads.TIMER.schedule(run, CHECK_MS, MILLISECONDS);
    }
  }

  /** Probes the client's own URLs. Their answers come to {@link #note}. */
  private synchronized void check() {
    check = null;
    given.forEach(one -> one.probe(1));
    checkLater();
  }
}
