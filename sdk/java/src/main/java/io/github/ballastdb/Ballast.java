package io.github.ballastdb;

import static io.github.ballastdb.Route.require;
import static io.github.ballastdb.Threads.now;
import static java.lang.Math.min;

import com.google.gson.JsonObject;
import io.github.ballastdb.exception.BallastException;
import io.github.ballastdb.exception.InvalidRequestException;
import io.github.ballastdb.exception.NotDoneException;
import io.github.ballastdb.exception.PendingChargeException;
import io.github.ballastdb.exception.SupersededException;
import io.github.ballastdb.exception.TooEarlyException;
import io.github.ballastdb.exception.UnknownOutcomeException;
import io.github.ballastdb.model.AppliedCharge;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.Operation;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** A client of one cluster. Make one, and share it among threads. */
public class Ballast extends Routes {
  private static final Duration HOLD_TIMEOUT = Duration.ofMinutes(1);

  Ballast(Transport transport) {
    super(transport);
  }

  /** Returns a builder whose defaults come from the environment. */
  public static BallastBuilder builder() {
    return new BallastBuilder();
  }

  /** Makes an id for a change: a UUIDv7. */
  public static String newId() {
    UUID random = UUID.randomUUID();
    long high = System.currentTimeMillis() << 16 | 0x7000 | random.getMostSignificantBits() & 0xfff;
    return new UUID(high, random.getLeastSignificantBits()).toString();
  }

  /** Returns a client with the same connections and another timeout. It is cheap. */
  public Ballast withTimeout(Duration timeout) {
    return until(after(timeout));
  }

  /** Opens a hold with a new id. See {@link #hold(CreateHoldParams)}. */
  public Hold hold(String account, BigDecimal amount) {
    return hold(CreateHoldParams.builder(account, amount).build());
  }

  /** Sets money aside for a try block. If it throws, do not start the work. */
  public Hold hold(CreateHoldParams given) {
    require(
        !Boolean.TRUE.equals(given.getInParts()),
        "A charge cannot end a hold in parts. Use createHold and captureHold.");
    String id = Objects.requireNonNullElseGet(given.getId(), Ballast::newId);
    Duration timeout = Objects.requireNonNullElse(given.getTimeout(), HOLD_TIMEOUT);
    require(timeout.toMillis() > 0, "The hold's timeout must be at least a millisecond.");
    var params = given.toBuilder().setId(id).setTimeout(timeout).build();
    long deadline = transport.deadline().getAsLong();
    Ballast opening = until(() -> deadline);
    if (opening.createHold(params).getReplayed()) {
      try {
        Hold.extend(opening, params); // this is refused if the hold has ended since
      } catch (NotDoneException | UnknownOutcomeException e) {
        throw Tries.unknown(id, e); // the exception speaks only of the extension
      }
    }
    return new Hold(in(transport.members().home()), params);
  }

  /**
   * Charges for delivered work, and ends its hold if you name one. The answer says how much a
   * stated debt limit has left uncharged.
   *
   * @throws PendingChargeException if the cluster has not decided, so that you must repeat it
   * @throws InvalidRequestException if the cost has more decimal places than the ledger, for
   *     example. Nothing is booked, so correct the charge, and call again
   */
  @Override
  public AppliedCharge createCharge(CreateChargeParams given) {
    String job = jobOf(given);
    var charge = given.toBuilder().setId(job != null ? job : newId()).build();
    return Json.GSON.fromJson(finishCharge(charge, () -> send(charge)), AppliedCharge.class);
  }

  /**
   * Sends independent changes, which apply in any order. It returns an outcome for each change, in
   * the list's order, even after a timeout or an interrupt. The timeout covers the whole list.
   */
  public List<Outcome> submitBatch(List<Operation> changes) {
    long deadline = transport.deadline().getAsLong();
    var batch = new Batch(until(() -> deadline), deadline);
    return transport.inHook(Batch.ROUTE, null, null, () -> batch.run(changes));
  }

  static String jobOf(CreateChargeParams charge) {
    return charge.getHold() != null ? charge.getHold() : charge.getId();
  }

  private JsonObject send(CreateChargeParams charge) {
    return transport.call(Operations.routeOf(charge), charge.fields(), JsonObject.class);
  }

  /** Decides whether a charge stays pending if its first attempt throws. */
  JsonObject finishCharge(CreateChargeParams charge, Supplier<JsonObject> first) {
    try {
      return chargeWhenDue(charge, first);
    } catch (InvalidRequestException e) {
      if (e.getMessage().contains("issued_at: want at most")) { // it is over an hour too early
        throw pending(charge, e);
      }
      throw e;
    } catch (NotDoneException | UnknownOutcomeException | TooEarlyException e) {
      // A pending charge would be repeated, and so reach the cluster that has replaced its own.
      throw Tries.CLUSTER_GONE.equals(e.getCode()) ? e : pending(charge, e);
    }
  }

  /** The refusal too_early is final, so this makes a new attempt once the id's time has come. */
  private JsonObject chargeWhenDue(CreateChargeParams charge, Supplier<JsonObject> first) {
    try {
      return first.get();
    } catch (TooEarlyException | SupersededException e) { // a later attempt can be early too
      if (!charge.getId().matches("\\p{XDigit}{8}-\\p{XDigit}{4}-7[-\\p{XDigit}]{21}")) {
        throw e;
      }
      long millis = Long.parseLong(charge.getId().replace("-", "").substring(0, 12), 16);
      if (getClock().getTime().toEpochMilli() < millis) {
        String detail = "The time in its id is ahead of the cluster's time.";
        throw e instanceof TooEarlyException
            ? e
            : new NotDoneException(Json.problem("too_early", charge.getId(), detail), e);
      }
      var fields = charge.fields();
      fields.put(Tries.RETRY_EARLY, true);
      return transport.call(Operations.routeOf(charge), fields, JsonObject.class);
    }
  }

  static LongSupplier after(Duration timeout) {
    long millis = min(TimeUnit.MILLISECONDS.convert(timeout), Integer.MAX_VALUE);
    require(millis > 0, "The timeout must be at least a millisecond.");
    return () -> now() + millis;
  }

  private Ballast until(LongSupplier deadline) {
    return new Ballast(
        new Transport(transport.members(), deadline, transport.hook(), transport.home()));
  }

  private Ballast in(Home home) {
    return new Ballast(
        new Transport(transport.members(), transport.deadline(), transport.hook(), home));
  }

  private static BallastException pending(CreateChargeParams charge, BallastException cause) {
    String advice = "Deliver the work, and never give it a new id. ";
    String detail =
        advice + "Repeat this charge until it is answered: " + Json.GSON.toJson(charge) + ". ";
    var problem = Json.problem(cause.getCode(), charge.getId(), detail + cause.getMessage());
    return new PendingChargeException(problem, charge, cause);
  }
}
