package io.github.ballastdb;

import static io.github.ballastdb.Threads.now;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.ConnectException;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** One request to one member, and its answer. */
final class Exchange {
  /** The answer to a request, or to one change of a batch. */
  record Answer(int status, boolean replayed, JsonObject body) {
    String text(String field) {
      return body.has(field) ? body.get(field).getAsString() : "";
    }
  }

  final Member member;
  private final Home home;
  int status;
  List<Answer> answers;
  long silentMembers;
  JsonObject body;
  private BufferedReader lines;
  private final CompletableFuture<Void> aborted = new CompletableFuture<>();

  /** The request names that home's cluster, and any other cluster refuses it. */
  Exchange(Member member, Home home) {
    this.member = member;
    this.home = home;
  }

  Exchange send(Route.Request request) throws IOException, InterruptedException {
    return send(request, 1);
  }

  /**
   * Waits for the answer, or for the first part of the feed. It throws if that is not Ballast's.
   */
  Exchange send(Route.Request request, int count) throws IOException, InterruptedException {
    final long begun = now();
    var response = member.send(request, home);
    aborted.thenRun(() -> Threads.POOL.submit(() -> close(response.body())));
    status = response.statusCode();
    boolean replayed = response.headers().firstValue("Idempotent-Replayed").isPresent();
    silentMembers = response.headers().firstValueAsLong("Ballast-Silent-Members").orElse(0);
    String type = response.headers().firstValue("Content-Type").orElse("");
    if (status == 200 && request.target().startsWith("/v1/feed")) {
      lines = new BufferedReader(new InputStreamReader(response.body(), UTF_8));
      answers = List.of(new Answer(status, false, readPart().body));
      return this;
    }
    String text = new String(response.body().readAllBytes(), UTF_8);
    boolean isJson = type.startsWith(status == 200 ? "application/json" : "application/problem+");
    body = isJson ? Json.GSON.fromJson(text, JsonObject.class) : null;
    answers = Collections.nCopies(count, new Answer(status, replayed, body));
    if (status == 400 && text.startsWith("Client sent an HTTP request to an HTTPS server")) {
      throw new ConnectException("The member requires TLS. Use https:// in its URL.");
    } else if (body == null || status != 200 && !isProblem()) {
      throw new IOException("status %d, not from Ballast: %.200s".formatted(status, text.strip()));
    }
    if (status == 200 && request.target().equals(Route.BATCH)) {
      readBatch(count);
    }
    if (status < 500) {
      member.noteAnswer(begun);
    }
    return this;
  }

  /** A proxy's 503 does not say whether the member did the work. */
  private boolean isProblem() {
    boolean hasForm = body.has("code") && body.has("detail") && status != 408;
    return hasForm && (status != 503 || answers.get(0).text("code").equals("unavailable"));
  }

  Exchange readPart() throws IOException {
    body = Json.GSON.fromJson(lines.readLine(), JsonObject.class);
    if (body == null || !body.has("link")) {
      throw new IOException("the feed has ended");
    }
    return this;
  }

  /** Takes the status and the body from the first change, as a sample of the member's state. */
  private void readBatch(int count) throws IOException {
    answers = new ArrayList<>();
    for (var element : body.getAsJsonArray("answers")) {
      JsonObject one = element.getAsJsonObject();
      boolean replayed = one.get("replayed").getAsBoolean();
      answers.add(
          new Answer(one.get("status").getAsInt(), replayed, one.get("body").getAsJsonObject()));
    }
    if (answers.size() != count) {
      throw new IOException(answers.size() + " answers to " + count + " changes");
    }
    status = answers.get(0).status();
    body = answers.get(0).body();
  }

  /** Ends a read of the body, which ignores interrupts in Java 17. */
  void abort() {
    aborted.complete(null);
  }

  private static Void close(InputStream stream) throws IOException {
    stream.close();
    return null;
  }

  /** A try has ended without Ballast's own answer. */
  static final class NoAnswer extends IOException {
    NoAnswer(Member member, Throwable cause) {
      super(member.url + ": " + cause + (isUntrusted(cause) ? ". Check BALLAST_CA." : ""), cause);
    }

    boolean mayHaveArrived() {
      // With this property, the JDK sends a POST again by itself, and reports only the last try.
      boolean hidesTries = System.getProperty("jdk.httpclient.enableAllMethodRetry") != null;
      boolean lacksTls = String.valueOf(getCause()).contains("plaintext connection?");
      return hidesTries
          || !(lacksTls || getCause() instanceof ConnectException || isUntrusted(getCause()));
    }

    private static boolean isUntrusted(Throwable e) {
      return e != null && (e instanceof CertificateException || isUntrusted(e.getCause()));
    }
  }
}
