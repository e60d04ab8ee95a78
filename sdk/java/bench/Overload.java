import io.github.ballastdb.Ballast;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.concurrent.Executors;

/**
 * Makes the calls of `ballastbench overload`, each in a thread. tools/bench/overload/libraries.go
 * describes the input and the output.
 */
final class Overload {
  private static final BigDecimal AMOUNT = new BigDecimal("0.000001");

  public static void main(String[] arguments) throws IOException {
    String[] urls = Arrays.copyOfRange(arguments, 2, arguments.length);
    Duration timeout = Duration.ofMillis(Long.parseLong(arguments[1]));
    Ballast ballast = Ballast.builder().setUrl(urls).setTimeout(timeout).build();
    ballast.withTimeout(Duration.ofMinutes(1)).getClock(); // a JVM's first call is slow
    var threads = Executors.newCachedThreadPool();
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    System.out.println("ready");
    input.lines().forEach(number -> threads.execute(() -> debit(ballast, arguments[0], number)));
    threads.shutdown();
  }

  private static void debit(Ballast ballast, String account, String number) {
    try {
      ballast.debit(account, AMOUNT);
      System.out.println(number);
    } catch (RuntimeException e) {
      System.out.println(number + " " + e.getClass().getSimpleName());
    }
  }
}
