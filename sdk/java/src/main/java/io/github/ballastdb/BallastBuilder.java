package io.github.ballastdb;

import static io.github.ballastdb.Route.require;

import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/** The options of a client. */
public final class BallastBuilder {
  private static final String EXPOSED_TOKEN =
      "The token would be sent to %s without TLS, so others could read it. Use https://. "
          + "If a service mesh encrypts the traffic, call setAllowPlaintext(true), "
          + "or set BALLAST_ALLOW_PLAINTEXT=1.";

  static final String DEV_URLS =
      "http://127.0.0.1:7431,http://127.0.0.1:7432,http://127.0.0.1:7433";

  private String url = variable("BALLAST_URL", DEV_URLS);
  private String ca = variable("BALLAST_CA", "");
  private String token = variable("BALLAST_TOKEN", "");
  private String tokenFile = variable("BALLAST_TOKEN_FILE", "");
  private boolean allowPlaintext = variable("BALLAST_ALLOW_PLAINTEXT", "").equals("1");
  private Duration timeout = Duration.ofSeconds(30);
  private int maxRequests = 32;
  private AroundCall hook = (name, id, account, next) -> next.run();

  BallastBuilder() {}

  /** Sets the members' HTTP addresses. Default: BALLAST_URL, or else those of ballast dev. */
  public BallastBuilder setUrl(String... urls) {
    url = String.join(",", urls);
    return this;
  }

  /** Sets the file with the members' CA certificates. Default: BALLAST_CA, or else the JDK's. */
  public BallastBuilder setCa(Path file) {
    ca = file.toString();
    return this;
  }

  /** Sets the token for a cluster with TLS. Default: BALLAST_TOKEN. */
  public BallastBuilder setToken(String secret) {
    token = secret;
    tokenFile = "";
    return this;
  }

  /** Sets a file with the token, which may be replaced. Default: BALLAST_TOKEN_FILE. */
  public BallastBuilder setTokenFile(Path file) {
    token = "";
    tokenFile = file.toString();
    return this;
  }

  /**
   * Lets the token go to another host without TLS, as a service mesh needs it. Default: whether
   * BALLAST_ALLOW_PLAINTEXT is 1.
   */
  public BallastBuilder setAllowPlaintext(boolean allow) {
    allowPlaintext = allow;
    return this;
  }

  /** Sets how long a call may take with all its retries. Default: 30 seconds. */
  public BallastBuilder setTimeout(Duration timeout) {
    this.timeout = timeout;
    return this;
  }

  /** Sets how many requests may run at once, each on its own connection. Default: 32. */
  public BallastBuilder setMaxRequests(int count) {
    require(count > 0, "At least one request must be allowed.");
    maxRequests = count;
    return this;
  }

  /** Sets a hook for traces. */
  public BallastBuilder setAroundCall(AroundCall hook) {
    this.hook = hook;
    return this;
  }

  /** Returns the client. It connects at its first call. */
  public Ballast build() {
    String secret = token.strip();
    require(secret.matches("[!-~]*"), "The token has a space, or a letter that is not ASCII.");
    require(secret.isEmpty() || tokenFile.isEmpty(), "Unset BALLAST_TOKEN or BALLAST_TOKEN_FILE.");
    Supplier<String> tokens =
        tokenFile.isEmpty() ? () -> secret : new TokenFile(Path.of(tokenFile));
    // With HTTP/2, a probe would share the connection that is stuck.
    var options = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1);
    var http = (ca.isEmpty() ? options : options.sslContext(trusting(ca))).build();
    var urls = Stream.of(url.split(",", -1)).map(String::strip);
    var members = Members.of(new Fallbacks(urls, http, tokens), maxRequests);
    if (!tokens.get().isEmpty() && !allowPlaintext) {
      for (Member member : members.all()) {
        require(!member.isUnprotected(), EXPOSED_TOKEN.formatted(member.host()));
      }
    }
    return new Ballast(new Transport(members, Ballast.after(timeout), hook, null));
  }

  private static SSLContext trusting(String file) {
    try (var pem = Files.newInputStream(Path.of(file))) {
      var store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (var certificate : CertificateFactory.getInstance("X.509").generateCertificates(pem)) {
        store.setCertificateEntry("ca-" + store.size(), certificate);
      }
      require(store.size() > 0, "The file " + file + " has no CA certificate.");
      var trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(store);
      var context = SSLContext.getInstance("TLS");
      context.init(null, trust.getTrustManagers(), null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException("The CA certificate " + file + " cannot be read.", e);
    }
  }

  private static String variable(String name, String otherwise) {
    String value = System.getenv(name);
    return value == null || value.isEmpty() ? otherwise : value;
  }
}
