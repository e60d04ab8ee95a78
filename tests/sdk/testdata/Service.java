import com.google.gson.Gson;
import com.sun.net.httpserver.HttpServer;
import io.github.ballastdb.Ballast;
import io.github.ballastdb.model.Entry;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.h2.jdbcx.JdbcConnectionPool;

/** A service made of the classes in docs/guides/java.md. It takes calls as a driver does. */
final class Service {
  private record Line(int n, String call, String job, String account, BigDecimal amount) {}

  private record Job(CompletableFuture<BigDecimal> cost, CompletableFuture<Void> ended) {}

  private static final Map<String, Job> JOBS = new ConcurrentHashMap<>();
  private static final List<Long> FEED = new CopyOnWriteArrayList<>();
  private static final List<Long> WEBHOOKS = new CopyOnWriteArrayList<>();
  private static Billing billing;

  public static void main(String[] arguments) throws Exception {
    var options = Ballast.builder().setTimeout(Duration.parse("PT" + arguments[0] + "S"));
    var database = JdbcConnectionPool.create(System.getenv("DATABASE"), "", "");
    database.setMaxConnections(1); // the guide must not wait for a second connection
    database.getConnection().close();
    billing = new Billing(options.build(), database);
    var gson = new Gson();
    for (var input = new Scanner(System.in, "UTF-8"); input.hasNextLine(); ) {
      Line line = gson.fromJson(input.nextLine(), Line.class);
      new Thread(() -> System.out.println(gson.toJson(answer(line)))).start();
    }
    System.exit(0);
  }

  private static Map<String, Object> answer(Line line) {
    var answer = new TreeMap<String, Object>(Map.of("n", line.n, "outcome", "done"));
    try {
      switch (line.call) {
        case "begin" -> begin(line);
        case "finish" -> {
          JOBS.get(line.job).cost.complete(line.amount);
          JOBS.get(line.job).ended.join();
        }
        case "refund" -> billing.refund(line.job);
        case "settle" -> billing.settlePending();
        case "lose the table" -> dropTable();
        case "stats" -> answer.put("queued", unpaid());
        case "listen" -> answer.put("message", listen());
        case "feed" -> answer.put("sequences", FEED);
        case "webhooks" -> answer.put("sequences", WEBHOOKS);
        default -> throw new UnsupportedOperationException(line.call);
      }
    } catch (Exception e) {
      answer.putAll(Map.of("outcome", "crash", "message", e.toString()));
    }
    return answer;
  }

  /** Returns when the work runs. */
  private static void begin(Line line) {
    var job = new Job(new CompletableFuture<>(), new CompletableFuture<>());
    var begun = new CompletableFuture<Void>();
    JOBS.put(line.job, job);
    Runnable run =
        () -> {
          try {
            billing.run(
                line.job,
                line.account,
                line.amount,
                () -> {
                  begun.complete(null);
                  return job.cost.join();
                });
            job.ended.complete(null);
          } catch (Exception e) {
            job.ended.completeExceptionally(e);
          }
        };
    new Thread(run).start();
    CompletableFuture.anyOf(begun, job.ended).join();
  }

  private static void dropTable() throws Exception {
    try (var connection = billing.database().getConnection()) {
      connection.createStatement().execute("DROP TABLE charges");
    }
  }

  private static int unpaid() throws Exception {
    String states = "SELECT state FROM charges UNION ALL SELECT state FROM refunds";
    try (var connection = billing.database().getConnection()) {
      var rows =
          connection
              .createStatement()
              .executeQuery("SELECT COUNT(*) FROM (" + states + ") WHERE state <> 'paid'");
      rows.next();
      return rows.getInt(1);
    }
  }

  /** Follows the feed, and returns the URL for webhooks. */
  private static String listen() throws Exception {
    Runnable follow =
        () ->
            Events.follow(
                billing.ballast(),
                0,
                "0",
                part -> part.getEntries().stream().map(Entry::getSequence).forEach(FEED::add));
    new Thread(follow).start();
    String secret = System.getenv("BALLAST_WEBHOOK_SECRET");
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/",
        request -> Events.receive(request, secret, e -> WEBHOOKS.add(e.getData().getSequence())));
    server.start();
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }
}
