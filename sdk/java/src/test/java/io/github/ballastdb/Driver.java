package io.github.ballastdb;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.exception.BallastException;
import io.github.ballastdb.exception.NotDoneException;
import io.github.ballastdb.exception.PendingChargeException;
import io.github.ballastdb.exception.RefusedException;
import io.github.ballastdb.exception.UnknownOutcomeException;
import io.github.ballastdb.model.AppliedAmount;
import io.github.ballastdb.model.AppliedCharge;
import io.github.ballastdb.model.Entry;
import io.github.ballastdb.model.WatchAnswer;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.CreditParams;
import io.github.ballastdb.param.DebitParams;
import io.github.ballastdb.param.GetStatementParams;
import io.github.ballastdb.param.WatchParams;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Makes the calls of the scenarios in tests/sdk: one JSON object a line in, and one out. The
 * library keeps no charges, so the driver repeats them and records losses, as a service's own table
 * does.
 */
final class Driver {
  private record Line(
      int n,
      String call,
      String account,
      BigDecimal amount,
      String id,
      String reference,
      Duration timeout,
      BigDecimal capture,
      @SerializedName("page_size") int pageSize,
      String until,
      String job,
      boolean escapes,
      String hold,
      String code,
      @SerializedName("no_grants") Boolean noGrants,
      @SerializedName("event_time") Instant eventTime) {}

  private final Ballast ballast;
  private final Map<String, Hold> jobs = new ConcurrentHashMap<>();
  private final Map<String, Integer> traced = new ConcurrentHashMap<>();
  private final Map<String, BigDecimal> losses = new ConcurrentHashMap<>();
  private final AtomicInteger pending = new AtomicInteger();

  private Driver(Duration timeout) {
    AroundCall count =
        (name, id, account, next) -> {
          traced.merge(String.valueOf(account), 1, Integer::sum);
          next.run();
        };
    ballast = Ballast.builder().setTimeout(timeout).setAroundCall(count).build();
  }

  public static void main(String[] arguments) throws IOException {
    var driver = new Driver(Duration.parse("PT" + arguments[0] + "S"));
    var output = new PrintStream(System.out, true, UTF_8);
    var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String text; (text = input.readLine()) != null; ) {
      Line line = Json.GSON.fromJson(text, Line.class);
      Threads.POOL.execute(() -> output.println(Json.GSON.toJson(driver.answer(line))));
    }
  }

  private Map<String, Object> answer(Line line) {
    var answer = new TreeMap<String, Object>(Map.of("n", line.n, "outcome", "done"));
    try {
      answer.putAll(run(line));
    } catch (RuntimeException e) {
      answer.putAll(Map.of("outcome", outcomeOf(e), "error", nameOf(e), "message", e.toString()));
      if (e instanceof BallastException failure) {
        answer.put("id", failure.getId());
        answer.put("pending", e instanceof PendingChargeException);
        answer.put("asked", failure.getProblem().getAsked());
        answer.put("available", failure.getProblem().getAvailable());
      }
    }
    return answer;
  }

  private Map<String, Object> run(Line line) {
    String account = line.account;
    return switch (line.call) {
      case "debit" ->
          told(ballast.debit(with(line, DebitParams.builder(account, line.amount)).build()));
      case "credit" ->
          told(ballast.credit(with(line, CreditParams.builder(account, line.amount)).build()));
      case "hold" -> holdAndCharge(line);
      case "begin" -> {
        var params = with(line, CreateHoldParams.builder(account, line.amount)).build();
        jobs.put(line.job, ballast.hold(params));
        yield Map.of();
      }
      case "finish" -> finish(line, jobs.get(line.job));
      case "charge" -> {
        var params = with(line, CreateChargeParams.builder(account, line.amount)).build();
        yield charge(line, () -> ballast.createCharge(params));
      }
      case "retry" -> {
        var params = CreateChargeParams.builder(account, line.amount).setId(line.id);
        ballast.createCharge(params.setRetryRefused(true).build());
        yield Map.of();
      }
      case "stats" ->
          Map.of(
              "queued",
              pending.get(),
              "traced",
              traced.getOrDefault(account, 0),
              "uncharged",
              losses.getOrDefault(account, new BigDecimal("0.00")));
      case "balance" -> Map.of("available", ballast.getAccount(account).getAvailable());
      case "statement" -> {
        var params = GetStatementParams.builder(account).setPageSize(line.pageSize).build();
        var entries = ballast.getStatement(params).stream();
        yield Map.of("sequences", entries.map(Entry::getSequence).toList());
      }
      case "watch" -> Map.of("sequences", watch(line));
      default -> throw new UnsupportedOperationException(line.call);
    };
  }

  private Map<String, Object> finish(Line line, Hold hold) {
    if (line.escapes) {
      try (hold) {
        return Map.of("uncharged", hold.charge(line.amount).getUncharged());
      }
    }
    var charged = charge(line, () -> hold.charge(line.amount)); // an error keeps the block open
    hold.close();
    return charged;
  }

  private Map<String, Object> holdAndCharge(Line line) {
    var params = CreateHoldParams.builder(line.account, line.amount).setTimeout(line.timeout);
    Optional.ofNullable(line.id).ifPresent(params::setId);
    try (Hold hold = ballast.hold(params.build())) {
      if (line.capture != null) {
        hold.charge(line.capture, charge -> charge.setReference(line.reference));
      }
      return Map.of();
    }
  }

  private Map<String, Object> charge(Line line, Supplier<AppliedCharge> send) {
    try {
      BigDecimal rest = send.get().getUncharged();
      // The other libraries describe what the debt limit did not cover by an error.
      return rest.signum() == 0 ? Map.of() : lose(line, rest, "InsufficientFundsError");
    } catch (RefusedException e) {
      return lose(line, line.amount, nameOf(e));
    } catch (PendingChargeException e) {
      pending.incrementAndGet();
      Threads.POOL.execute(
          () -> {
            Threads.sleep(200);
            charge(line, () -> ballast.createCharge(e.getCharge()));
            pending.decrementAndGet();
          });
      return Map.of("pending", true);
    }
  }

  private Map<String, Object> lose(Line line, BigDecimal amount, String error) {
    losses.merge(line.account, amount, BigDecimal::add);
    return Map.of("uncharged", amount, "error", error);
  }

  private List<Long> watch(Line line) {
    var sequences = new ArrayList<Long>();
    var params = WatchParams.builder().setAccounts(List.of(line.account)).build();
    try (Feed feed = ballast.watch(params)) {
      for (WatchAnswer part : feed) {
        for (Entry entry : part.getEntries()) {
          sequences.add(entry.getSequence());
          if (line.until.equals(entry.getReference())) {
            return sequences;
          }
        }
      }
    }
    throw new IllegalStateException("The feed has ended.");
  }

  private static <B extends Params.Builder<B>> B with(Line line, B builder) {
    var fields = builder.fields();
    fields.put("id", line.id);
    fields.put("reference", line.reference);
    fields.put("timeout", line.timeout);
    fields.put("hold", line.hold);
    fields.put("code", line.code);
    fields.put("no_grants", line.noGrants);
    fields.put("event_time", line.eventTime);
    fields.values().removeIf(Objects::isNull);
    return builder;
  }

  private static Map<String, Object> told(AppliedAmount applied) {
    return Map.of("id", applied.getOperation(), "available", applied.getAvailable());
  }

  private static String outcomeOf(RuntimeException e) {
    if (e instanceof RefusedException) {
      return "refused";
    } else if (e instanceof NotDoneException) {
      return "not_done";
    }
    return e instanceof UnknownOutcomeException ? "unknown" : "crash";
  }

  private static String nameOf(Exception e) {
    return e.getClass().getSimpleName().replace("Exception", "Error");
  }
}
