// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** GrantRecord is a grant. */
public final class GrantRecord extends Model {
  @SerializedName("id") private String id;
  @SerializedName("account") private String account;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("state") private String state;
  @SerializedName("origin") private String origin;
  @SerializedName("priority") private long priority;
  @SerializedName("free") private boolean free;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("left") private BigDecimal left;
  @SerializedName("left_units") private BigInteger leftUnits;
  @SerializedName("held") private BigDecimal held;
  @SerializedName("held_units") private BigInteger heldUnits;
  @SerializedName("spent") private BigDecimal spent;
  @SerializedName("spent_units") private BigInteger spentUnits;
  @SerializedName("expired") private BigDecimal expired;
  @SerializedName("expired_units") private BigInteger expiredUnits;
  @SerializedName("revoked") private BigDecimal revoked;
  @SerializedName("revoked_units") private BigInteger revokedUnits;
  @SerializedName("carried") private BigDecimal carried;
  @SerializedName("carried_units") private BigInteger carriedUnits;
  @SerializedName("created") private Instant created;
  @SerializedName("expires_at") private Instant expiresAt;
  @SerializedName("first_sequence") private long firstSequence;
  @SerializedName("last_sequence") private long lastSequence;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("currency") private String currency;
  @SerializedName("deferred") private BigDecimal deferred;
  @SerializedName("deferred_units") private BigInteger deferredUnits;
  @SerializedName("only") private List<String> only = List.of();
  @SerializedName("starts_at") private Instant startsAt;
  @SerializedName("waiting") private BigDecimal waiting;
  @SerializedName("waiting_units") private BigInteger waitingUnits;
  @SerializedName("warn") private Duration warn;
  @SerializedName("allowance") private String allowance;

  /** Its id: that of the operation or the top-up that made it, or one derived from the allowance's period. */
  public String getId() { return id; }

  /** Its account. */
  public String getAccount() { return account; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of the amounts below: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** Its state. Known values: open, spent, expired, revoked, scheduled. */
  public String getState() { return state; }

  /** What made it. Known values: caller, allowance, rollover, top_up. */
  public String getOrigin() { return origin; }

  /** Grants with a lower number are spent first. */
  public long getPriority() { return priority; }

  /** The customer did not pay for it. */
  public boolean getFree() { return free; }

  /** What was granted. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** What can still be spent. A decimal of the ledger, such as "5.00". */
  public BigDecimal getLeft() { return left; }

  /** <code>left</code> in minor units: a whole number. */
  public BigInteger getLeftUnits() { return leftUnits; }

  /** Pinned by open holds. It can be captured even after the grant has ended. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getHeld() { return held; }

  /** <code>held</code> in minor units: a whole number. */
  public BigInteger getHeldUnits() { return heldUnits; }

  /** Spent and not refunded. It includes what the grant paid off of a negative plain balance. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getSpent() { return spent; }

  /** <code>spent</code> in minor units: a whole number. */
  public BigInteger getSpentUnits() { return spentUnits; }

  /** Expired. A decimal of the ledger, such as "5.00". */
  public BigDecimal getExpired() { return expired; }

  /** <code>expired</code> in minor units: a whole number. */
  public BigInteger getExpiredUnits() { return expiredUnits; }

  /** Taken back by revocations and chargebacks. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRevoked() { return revoked; }

  /** <code>revoked</code> in minor units: a whole number. */
  public BigInteger getRevokedUnits() { return revokedUnits; }

  /** Carried into the next period's rollover. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCarried() { return carried; }

  /** <code>carried</code> in minor units: a whole number. */
  public BigInteger getCarriedUnits() { return carriedUnits; }

  /** When it was made. */
  public Instant getCreated() { return created; }

  /** When it ends or ended; if absent: never. */
  public Instant getExpiresAt() { return expiresAt; }

  /** Sequence number of the entry that made it; 0: an allowance's entry is not written yet. */
  public long getFirstSequence() { return firstSequence; }

  /** Sequence number of the newest entry that changed it. */
  public long getLastSequence() { return lastSequence; }

  /** What the customer paid for it. Absent: it has no price. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** The currency of <code>price</code> and <code>deferred</code>, which have its decimals. Absent: the ledger's
   * asset. */
  public String getCurrency() { return currency; }

  /** The share of <code>price</code> that is neither earned nor lost yet. A decimal of the ledger, such as "5.00". */
  public BigDecimal getDeferred() { return deferred; }

  /** <code>deferred</code> in minor units: a whole number. */
  public BigInteger getDeferredUnits() { return deferredUnits; }

  /** The codes that it pays for, each by its name or else its number. Empty: all. */
  public List<String> getOnly() { return only; }

  /** The instant for which it was scheduled. Absent: it began when it was made. */
  public Instant getStartsAt() { return startsAt; }

  /** What it will bring when it starts. Absent: nothing. A decimal of the ledger, such as "5.00". */
  public BigDecimal getWaiting() { return waiting; }

  /** <code>waiting</code> in minor units: a whole number. */
  public BigInteger getWaitingUnits() { return waitingUnits; }

  /** A duration: an entry warns this long before its end. Absent: none does. Text with a unit, such as "15m". */
  public Duration getWarn() { return warn; }

  /** The name of the allowance that made it, if that has one. */
  public String getAllowance() { return allowance; }
}
