package io.github.ballastdb;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.ballastdb.param.CreateAccountParams;
import io.github.ballastdb.param.SetTopUpPolicyParams;
import java.math.BigDecimal;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Sets a top-up policy in the cluster that ClusterTest uses. */
@EnabledIfSystemProperty(named = "ballast.test.url", matches = ".+")
@Timeout(120)
class TopUpTest {
  private final Ballast ballast =
      Ballast.builder().setUrl(System.getProperty("ballast.test.url")).build();
  private final String account = Ballast.newId();

  @Test
  void manyTopUpsInSuccessionAreLogged() {
    ballast.createAccount(CreateAccountParams.builder(account).setLedger("usd").build());
    ballast.credit(account, BigDecimal.TEN);
    var policy =
        SetTopUpPolicyParams.builder(account)
            .setThreshold(BigDecimal.TEN)
            .setAmount(BigDecimal.ONE);
    var logged = new CopyOnWriteArrayList<String>();
    var logger = Logger.getLogger("io.github.ballastdb");
    logger.setFilter(record -> !logged.add(new SimpleFormatter().formatMessage(record)));
    try {
      assertEquals(1, ballast.setTopUpPolicy(policy.build()).getEffect().getWarnings().size());
    } finally {
      logger.setFilter(null);
    }
    assertTrue(logged.stream().anyMatch(text -> text.contains("10 times in a row")));
  }
}
