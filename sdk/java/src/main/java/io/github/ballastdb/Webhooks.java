package io.github.ballastdb;

import static io.github.ballastdb.Route.require;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.ballastdb.exception.InvalidSignatureException;
import io.github.ballastdb.model.WebhookEvent;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.function.UnaryOperator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Verifies requests that are signed as Standard Webhooks 1.0.0 specifies. */
public final class Webhooks {
  private static final long TOLERANCE_SECONDS = 5 * 60;

  private Webhooks() {}

  /**
   * Returns the event of a request. Events may come twice, with the same header webhook-id.
   *
   * @param body the bytes as they came, before any JSON parser
   * @param headers returns a header by its name, such as {@code request::getHeader}
   * @param secrets the secret, or several with spaces between them while you rotate them
   * @throws InvalidSignatureException if the request is not signed with a secret, or is too old
   */
  public static WebhookEvent verify(byte[] body, UnaryOperator<String> headers, String secrets) {
    String timestamp = header(headers, "webhook-timestamp");
    String prefix = header(headers, "webhook-id") + "." + timestamp + ".";
    boolean isSigned = false;
    for (String secret : secrets.strip().split("\\s+")) {
      byte[] wanted = sign(secret, prefix, body).getBytes(UTF_8);
      for (String given : header(headers, "webhook-signature").split(" ")) {
        isSigned |= MessageDigest.isEqual(wanted, given.getBytes(UTF_8));
      }
    }
    check(isSigned, "No signature matches. Check the secret, and pass the body as it came.");
    long sent = timestamp.matches("\\d{1,18}") ? Long.parseLong(timestamp) : 0;
    long age = Math.abs(System.currentTimeMillis() / 1000 - sent);
    check(age <= TOLERANCE_SECONDS, "The request's time is more than 5 minutes from this clock.");
    return Json.GSON.fromJson(new String(body, UTF_8), WebhookEvent.class);
  }

  private static String sign(String secret, String prefix, byte[] body) {
    String key = secret.replaceFirst("^whsec_", "");
    require(key.matches("[A-Za-z0-9+/]{32,}=*"), "A secret needs at least 24 bytes in base64.");
    try {
      Mac mac = Mac.getInstance("HmacSHA256");
      mac.init(new SecretKeySpec(Base64.getDecoder().decode(key), "HmacSHA256"));
      mac.update(prefix.getBytes(UTF_8));
      return "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("This JDK lacks HMAC-SHA256.", e);
    }
  }

  private static String header(UnaryOperator<String> headers, String name) {
    check(headers.apply(name) != null, "The header " + name + " is missing.");
    return headers.apply(name);
  }

  private static void check(boolean condition, String detail) {
    if (!condition) {
      throw new InvalidSignatureException(Json.problem("invalid_signature", null, detail), null);
    }
  }
}
