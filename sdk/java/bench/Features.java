import io.github.ballastdb.Ballast;
import io.github.ballastdb.Hold;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.CreateGrantParams;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.DebitParams;
import io.github.ballastdb.param.RefundParams;
import io.github.ballastdb.param.SetAllowanceParams;
import io.github.ballastdb.param.TransferParams;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Makes the calls that `ballastbench features` asks for. tools/bench/features/libraries.go
 * describes the input.
 */
final class Features {
  private static final int CONCURRENCY = 64;
  private static final BigDecimal COST = new BigDecimal("0.07");
  private static final Ballast BALLAST =
      Ballast.builder().setTimeout(Duration.ofMinutes(1)).build();

  public static void main(String[] arguments) throws Exception {
    var threads = Executors.newFixedThreadPool(CONCURRENCY);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] parts = line.split("\t");
        var calls = new ArrayList<Future<?>>();
        for (int i = 1; i < parts.length; i++) {
          String[] job = parts[i].split(" ");
          calls.add(threads.submit(() -> call(parts[0], job[0], job[1], job[2], job[3])));
        }
        for (var call : calls) {
          call.get();
        }
        System.out.println();
      }
    } finally {
      threads.shutdown();
    }
  }

  private static void call(String name, String id, String account, String other, String reference) {
    switch (name) {
      case "balance" -> BALLAST.getAccount(account);
      case "statement" -> BALLAST.getStatement(account).iterator().next();
      case "debit" -> {
        var debit = DebitParams.builder(account, COST);
        BALLAST.debit(debit.setId(id).setReference(reference).build());
      }
      case "transfer" -> {
        var transfer = TransferParams.builder(account, other, COST);
        BALLAST.transfer(transfer.setId(id).build());
      }
      case "charge" -> {
        var charge = CreateChargeParams.builder(account, COST);
        BALLAST.createCharge(charge.setId(id).setReference(reference).build());
      }
      case "hold and charge" -> {
        var estimate = CreateHoldParams.builder(account, new BigDecimal("0.10"));
        try (Hold hold = BALLAST.hold(estimate.setId(id).setReference(reference).build())) {
          hold.charge(COST);
        }
      }
      case "debit and refund" -> {
        call("debit", id, account, other, reference);
        BALLAST.refund(RefundParams.builder(id).setId("re_" + id).build());
      }
      case "grant" -> {
        var grant = CreateGrantParams.builder(account, new BigDecimal("5.00"));
        BALLAST.createGrant(grant.setExpiresIn(Duration.ofDays(30)).setId(id).build());
      }
      case "plan" -> {
        var plan = SetAllowanceParams.builder(account).setAmount(new BigDecimal("20.00"));
        BALLAST.setAllowance(plan.setEvery("month").setId(id).build());
      }
      default -> throw new IllegalArgumentException("Unknown call: " + name);
    }
  }
}
