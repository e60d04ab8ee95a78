import io.github.ballastdb.Ballast;
import io.github.ballastdb.param.CreateAccountParams;
import io.github.ballastdb.param.ListAccountsParams;
import java.math.BigDecimal;
import java.util.Arrays;
import java.util.Collections;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;

/** Measures debits from many threads. Run it with `ballastbench script`, which starts a cluster. */
final class Rate {
  private static final int THREADS = Integer.getInteger("threads", 256);
  private static final int SECONDS = Integer.getInteger("seconds", 5);
  private static final int ROUNDS = Integer.getInteger("rounds", 5);
  // The just-in-time compiler needs these rounds.
  private static final int WARMUP = Integer.getInteger("warmup", 12);
  private static final int ACCOUNTS = Integer.getInteger("accounts", 1000);
  private static final long FUNDS = 1_000_000;

  public static void main(String[] arguments) throws Exception {
    Ballast ballast = Ballast.builder().build();
    for (int i = 0; i < ACCOUNTS; i++) {
      ballast.createAccount(CreateAccountParams.builder("c" + i).setLedger("bench").build());
      ballast.credit("c" + i, BigDecimal.valueOf(FUNDS));
    }
    long left = ACCOUNTS * FUNDS;
    double[] rates = new double[ROUNDS];
    for (int round = -WARMUP; round < ROUNDS; round++) {
      long begun = System.nanoTime();
      long count = debitUntil(ballast, begun + SECONDS * 1_000_000_000L);
      rates[Math.max(round, 0)] = 1e9 * count / (System.nanoTime() - begun);
      left -= count;
    }
    var accounts = ballast.listAccounts(ListAccountsParams.builder().setLedger("bench").build());
    if (accounts.stream().mapToLong(a -> a.getPosted().longValue()).sum() != left) {
      throw new IllegalStateException("The balances differ from the debits that were counted.");
    }
    Arrays.sort(rates);
    System.out.printf(
        "Java %d, %d threads: %,.0f (%,.0f to %,.0f) debits a second%n",
        Runtime.version().feature(), THREADS, rates[ROUNDS / 2], rates[0], rates[ROUNDS - 1]);
  }

  private static long debitUntil(Ballast ballast, long end) throws Exception {
    Callable<Long> caller =
        () -> {
          long count = 0;
          for (; System.nanoTime() - end < 0; count++) {
            ballast.debit("c" + ThreadLocalRandom.current().nextInt(ACCOUNTS), BigDecimal.ONE);
          }
          return count;
        };
    var threads = Executors.newFixedThreadPool(THREADS);
    var counts = threads.invokeAll(Collections.nCopies(THREADS, caller));
    threads.shutdown();
    long sum = 0;
    for (var count : counts) {
      sum += count.get();
    }
    return sum;
  }
}
