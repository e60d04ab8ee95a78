package io.github.ballastdb;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.ballastdb.param.CreateAccountParams;
import io.github.ballastdb.param.DebitParams;
import io.github.ballastdb.param.ListHistoryParams;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;

/** Reads a customer's history from the cluster that ClusterTest uses. */
@EnabledIfSystemProperty(named = "ballast.test.url", matches = ".+")
@Timeout(120)
class HistoryTest {
  private final Ballast ballast =
      Ballast.builder().setUrl(System.getProperty("ballast.test.url")).build();
  private final String account = Ballast.newId();

  @Test
  void eachRunHasOneRow() {
    ballast.createAccount(CreateAccountParams.builder(account).setLedger("usd").build());
    ballast.credit(account, BigDecimal.TEN);
    for (String run : List.of("run-2", "run-1", "run-2")) {
      ballast.debit(DebitParams.builder(account, BigDecimal.ONE).setReference(run).build());
    }
    var request = ListHistoryParams.builder(account).setTimezone("Europe/Berlin").setPageSize(1);
    var rows = new ArrayList<String>();
    for (var row : ballast.listHistory(request.build())) {
      rows.add(row.getKind() + " " + row.getCount() + " " + row.getAmount());
    }
    assertEquals(List.of("charge 2 -2.00", "charge 1 -1.00", "purchase 1 10.00"), rows);
    for (var entry : ballast.getStatement(account)) {
      assertEquals(account, entry.getAccount());
    }
  }
}
