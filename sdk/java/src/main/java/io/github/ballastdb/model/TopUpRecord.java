// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** TopUpRecord is a top-up's state. */
public final class TopUpRecord extends Model {
  @SerializedName("id") private String id;
  @SerializedName("account") private String account;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("state") private String state;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("payment_reference") private String paymentReference;
  @SerializedName("lease") private long lease;
  @SerializedName("holder") private String holder;
  @SerializedName("leased_until") private Instant leasedUntil;
  @SerializedName("charge_by") private Instant chargeBy;
  @SerializedName("lookup_only") private boolean lookupOnly;
  @SerializedName("unknown") private boolean unknown;
  @SerializedName("created") private Instant created;
  @SerializedName("ended") private Instant ended;
  @SerializedName("first_sequence") private long firstSequence;
  @SerializedName("last_sequence") private long lastSequence;
  @SerializedName("leased_at") private Instant leasedAt;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("currency") private String currency;
  @SerializedName("stopped") private boolean stopped;

  /** Its id, a UUID: the processor's idempotency key. It is derived from the account and the number of its top-ups
   * so far. */
  public String getId() { return id; }

  /** The account to credit. */
  public String getAccount() { return account; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of the amount: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** Its state. Known values: open, succeeded, declined, cancelled. */
  public String getState() { return state; }

  /** What is credited. The card is charged the same, unless there is a <code>price</code>. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** The processor's reference for the customer's card, as it was when the top-up was created. */
  public String getPaymentReference() { return paymentReference; }

  /** Number of its newest lease; 0: none yet. Pass it when settling. */
  public long getLease() { return lease; }

  /** The worker that has the newest lease. */
  public String getHolder() { return holder; }

  /** Log time from which it may be leased (again). A lease may be shorter than requested: see charge_by. */
  public Instant getLeasedUntil() { return leasedUntil; }

  /** Log time until which it may be charged: its creation time plus the policy's key lifetime. A lease that would
   * end later is cut to end at this time. If less than a second is left, the lease is not cut and is for lookup
   * only. */
  public Instant getChargeBy() { return chargeBy; }

  /** Under the newest lease it may be looked up but not charged, because the lease ends after charge_by, or began
   * during a stop: the policy was off or paused, the account was suspended or frozen, or the source was frozen.
   * Finding no charge is final only after charge_by. */
  public boolean getLookupOnly() { return lookupOnly; }

  /** A worker that leased it could not determine the outcome of the charge. */
  public boolean getUnknown() { return unknown; }

  /** Log time of its creation. */
  public Instant getCreated() { return created; }

  /** Log time of its end. Absent while it is open. */
  public Instant getEnded() { return ended; }

  /** Sequence number of the entry that made it. */
  public long getFirstSequence() { return firstSequence; }

  /** Sequence number of its newest entry, which names the one before. */
  public long getLastSequence() { return lastSequence; }

  /** Log time at which the newest lease began; if absent: there was none. */
  public Instant getLeasedAt() { return leasedAt; }

  /** What the card is charged instead of <code>amount</code>. Absent: there is no price. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** The currency of <code>price</code>, which has its decimals. Absent: the ledger's asset. */
  public String getCurrency() { return currency; }

  /** Present and true if a stop is in force, which may have begun during the lease. A worker reads the top-up again
   * before it retries a charge, and does not charge if this is set. Lists omit it. */
  public boolean getStopped() { return stopped; }
}
