package io.github.ballastdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.ballastdb.exception.InvalidSignatureException;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Uses the example of Standard Webhooks' libraries. tests/sdk verifies a real sink's request. */
class WebhooksTest {
  private static final String SECRET = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
  private static final String OTHER = "whsec_" + "A".repeat(32);
  private static final String BODY = "{\"test\": 2432232314}";
  private static final Map<String, String> HEADERS =
      Map.of(
          "webhook-id", "msg_p5jXN8AQM9LWM0D4loKWxJek",
          "webhook-timestamp", "1614265330",
          "webhook-signature", "v1,AAAA v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=");

  private static void assertRejected(
      String why, String body, Map<String, String> headers, String secrets) {
    var e =
        assertThrows(
            InvalidSignatureException.class,
            () -> Webhooks.verify(body.getBytes(UTF_8), headers::get, secrets));
    assertTrue(e.getMessage().contains(why), e.getMessage());
  }

  @Test
  void oldChangedAndUnsignedRequestsAreRejected() {
    assertRejected("5 minutes", BODY, HEADERS, SECRET + " " + OTHER);
    assertRejected("No signature", BODY + " ", HEADERS, SECRET);
    assertRejected("No signature", BODY, HEADERS, OTHER);
    assertRejected("is missing", BODY, Map.of(), SECRET);
    assertThrows(
        IllegalArgumentException.class, () -> Webhooks.verify(new byte[0], HEADERS::get, ""));
  }
}
