import io.github.ballastdb.Ballast;
import io.github.ballastdb.Hold;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.DebitParams;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Makes the calls of `ballastbench callers`. tools/bench/callers/languages.go describes the input
 * and the output.
 */
final class Callers {
  private interface Caller {
    void call(String work) throws SQLException;
  }

  private record WithBallast(Ballast ballast, String account) implements Caller {
    private static final BigDecimal ESTIMATE = new BigDecimal("0.000010");
    private static final BigDecimal COST = new BigDecimal("0.000007");

    @Override
    public void call(String work) {
      switch (work) {
        case "job" -> {
          var estimate = CreateHoldParams.builder(account, ESTIMATE).setId(newId());
          try (Hold hold = ballast.hold(estimate.build())) {
            hold.charge(COST);
          }
        }
        case "debit" -> ballast.debit(DebitParams.builder(account, COST).setId(newId()).build());
        case "balance" -> ballast.getAccount(account);
        default -> throw new IllegalArgumentException("Unknown work: " + work);
      }
    }
  }

  private record WithPostgres(Connection connection, String account) implements Caller {
    private static final long ESTIMATE = 10;
    private static final long COST = 7;

    @Override
    public void call(String work) throws SQLException {
      switch (work) {
        case "job" -> {
          String id = newId();
          query("SELECT hold(?, ?, ?)", id, account, ESTIMATE);
          query("SELECT charge(?, ?, ?)", id, account, COST);
        }
        case "debit" -> query("SELECT debit(?, ?, ?)", newId(), account, COST);
        case "balance" -> query("SELECT posted - held FROM wallets WHERE id = ?", account);
        default -> throw new IllegalArgumentException("Unknown work: " + work);
      }
    }

    private long query(String sql, Object... values) throws SQLException {
      try (var statement = connection.prepareStatement(sql)) {
        for (int i = 0; i < values.length; i++) {
          statement.setObject(i + 1, values[i]);
        }
        var rows = statement.executeQuery();
        rows.next();
        return rows.getLong(1);
      }
    }
  }

  public static void main(String[] accounts) throws Exception {
    List<Caller> callers = connect(accounts);
    var threads = Executors.newFixedThreadPool(callers.size());
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    try {
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] load = line.split(" ");
        long end = System.nanoTime() + Long.parseLong(load[2]) * 1_000_000;
        var counts = new ArrayList<Future<Long>>();
        for (Caller caller : callers.subList(0, Integer.parseInt(load[1]))) {
          counts.add(threads.submit(() -> repeat(caller, load[0], end)));
        }
        long sum = 0;
        for (var count : counts) {
          sum += count.get();
        }
        System.out.println(sum);
      }
    } finally {
      threads.shutdown();
    }
  }

  private static long repeat(Caller caller, String work, long end) throws SQLException {
    long count = 0;
    do {
      caller.call(work);
      count++;
    } while (System.nanoTime() - end < 0);
    return count;
  }

  private static List<Caller> connect(String[] accounts) throws SQLException {
    var callers = new ArrayList<Caller>();
    Ballast ballast = System.getenv("SYSTEM").equals("postgres") ? null : Ballast.builder().build();
    for (String account : accounts) {
      callers.add(
          ballast == null
              ? new WithPostgres(connectToPostgres(), account)
              : new WithBallast(ballast, account));
    }
    return callers;
  }

  private static Connection connectToPostgres() throws SQLException {
    var settings = new Properties();
    for (String name : List.of("user", "password", "sslmode", "sslrootcert")) {
      settings.put(name, System.getenv("PG" + name.toUpperCase(Locale.ROOT)));
    }
    String server = System.getenv("PGHOST") + ":" + System.getenv("PGPORT");
    String url = "jdbc:postgresql://" + server + "/" + System.getenv("PGDATABASE");
    return DriverManager.getConnection(url, settings);
  }

  private static String newId() {
    return UUID.randomUUID().toString();
  }
}
