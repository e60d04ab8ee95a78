package io.github.ballastdb;

import static java.lang.Math.max;
import static java.lang.System.Logger.Level.WARNING;

import io.github.ballastdb.exception.BallastException;
import io.github.ballastdb.exception.InvalidRequestException;
import io.github.ballastdb.exception.RefusedException;
import io.github.ballastdb.model.AppliedCharge;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.ExtendHoldParams;
import io.github.ballastdb.param.VoidHoldParams;
import java.lang.ref.WeakReference;
import java.math.BigDecimal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Money that is set aside for a try block. It is extended until it is charged or closed. */
public class Hold implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("io.github.ballastdb");

  private final Ballast ballast;
  private final CreateHoldParams params;
  private final AtomicBoolean needsVoid = new AtomicBoolean(true);
  // Completes when the extensions must stop.
  private final CompletableFuture<Void> ended = new CompletableFuture<>();

  Hold(Ballast ballast, CreateHoldParams params) {
    this.ballast = ballast;
    this.params = params;
    keepExtending(new WeakReference<>(this), max(params.getTimeout().toMillis() / 3, 10), ended);
  }

  /** Returns the hold's id, which names its job. */
  public String getId() {
    return params.getId();
  }

  /**
   * Charges for delivered work, with the hold's reference, code and event time. It is safe to
   * repeat. See {@link Ballast#createCharge}.
   */
  public AppliedCharge charge(BigDecimal cost) {
    return charge(cost, charge -> {});
  }

  /** Lets you change the charge first, for example to give it another reference. */
  public AppliedCharge charge(BigDecimal cost, Consumer<CreateChargeParams.Builder> change) {
    var charge = withDetails(CreateChargeParams.builder(params.getAccount(), cost));
    change.accept(charge);
    boolean neededVoid = needsVoid.getAndSet(false);
    boolean staysOpen = false;
    try {
      return despiteInterrupt(() -> ballast.createCharge(charge.setHold(getId()).build()));
    } catch (RefusedException | InvalidRequestException e) {
      needsVoid.set(neededVoid);
      staysOpen = e instanceof InvalidRequestException; // for the corrected charge
      throw e;
    } finally {
      if (!staysOpen) {
        ended.complete(null);
      }
    }
  }

  /** Voids the hold, unless a charge is booked or pending. If that fails, the hold expires. */
  @Override
  public void close() {
    ended.complete(null);
    if (needsVoid.getAndSet(false)) {
      var request = withDetails(VoidHoldParams.builder(getId())).build();
      tryTo("voided", () -> despiteInterrupt(() -> ballast.voidHold(request)));
    }
  }

  static void extend(Ballast via, CreateHoldParams hold) {
    via.extendHold(ExtendHoldParams.builder(hold.getId()).setTimeout(hold.getTimeout()).build());
  }

  /** The timer does not keep the hold, so a forgotten hold expires after a garbage collection. */
  private static void keepExtending(
      WeakReference<Hold> weak, long pause, CompletableFuture<?> ended) {
    Runnable extend =
        () -> {
          Hold hold = weak.get();
          if (hold == null || !hold.tryTo("extended", () -> extend(hold.ballast, hold.params))) {
            ended.complete(null);
          }
        };
    Runnable start = () -> Threads.POOL.execute(extend); // one that hangs must not delay the next
    var timer = Threads.TIMER.scheduleWithFixedDelay(start, pause, pause, TimeUnit.MILLISECONDS);
    ended.thenRun(() -> timer.cancel(false));
  }

  /** Returns false if the hold has ended, or if its cluster is gone. */
  private boolean tryTo(String done, Runnable change) {
    try {
      change.run();
    } catch (RefusedException e) {
      return false;
    } catch (BallastException e) {
      LOG.log(WARNING, "The hold {0} could not be {1}, and may expire: {2}", getId(), done, e);
      return !Tries.CLUSTER_GONE.equals(e.getCode());
    }
    return true;
  }

  private <B extends Params.Builder<B>> B withDetails(B builder) {
    var details = params.fields();
    details.keySet().retainAll(List.of("reference", "code", "event_time"));
    builder.fields().putAll(details);
    return builder;
  }

  /** Work that was cancelled must still end its hold. */
  private static <T> T despiteInterrupt(Supplier<T> call) {
    boolean wasInterrupted = Thread.interrupted();
    try {
      return call.get();
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
