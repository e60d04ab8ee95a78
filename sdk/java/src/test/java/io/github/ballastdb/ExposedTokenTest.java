package io.github.ballastdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.Test;

/** A token without TLS. These clients make no call. */
class ExposedTokenTest {
  private static List<String> warningsOf(String url, String token) {
    var warnings = new CopyOnWriteArrayList<String>();
    var logger = Logger.getLogger("io.github.ballastdb");
    logger.setFilter(record -> !warnings.add(new SimpleFormatter().formatMessage(record)));
    try {
      Ballast.builder().setUrl(url).setToken(token).build();
    } finally {
      logger.setFilter(null);
    }
    return warnings.stream().filter(text -> text.contains("token")).toList();
  }

  @Test
  void tokenForAnotherHostNeedsTls() {
    assertEquals(
        List.of("The token is sent to b.invalid without TLS, so others can read it. Use https://."),
        warningsOf("https://a.invalid:7431,http://b.invalid:7431,http://c.invalid", "secret"));
    assertEquals(1, warningsOf("http://127.0.0.1.invalid", "secret").size());
    assertEquals(
        List.of(),
        warningsOf("http://localhost:7431,http://127.0.0.2,http://[::1]:7431", "secret"));
    assertEquals(List.of(), warningsOf("http://b.invalid:7431", ""));
  }
}
