// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** GrantChange is a grant right after an entry about it. */
public final class GrantChange extends Model {
  @SerializedName("id") private String id;
  @SerializedName("first_sequence") private long firstSequence;
  @SerializedName("origin") private String origin;
  @SerializedName("priority") private long priority;
  @SerializedName("free") private boolean free;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("left") private BigDecimal left;
  @SerializedName("left_units") private BigInteger leftUnits;
  @SerializedName("held") private BigDecimal held;
  @SerializedName("held_units") private BigInteger heldUnits;
  @SerializedName("expires_at") private Instant expiresAt;
  @SerializedName("value") private GrantValue value;
  @SerializedName("only") private List<String> only = List.of();
  @SerializedName("starts_at") private Instant startsAt;
  @SerializedName("waiting") private BigDecimal waiting;
  @SerializedName("waiting_units") private BigInteger waitingUnits;
  @SerializedName("warn") private Duration warn;
  @SerializedName("allowance") private String allowance;

  /** Its id. */
  public String getId() { return id; }

  /** Sequence number of the entry that made it. */
  public long getFirstSequence() { return firstSequence; }

  /** What made it. Known values: caller, allowance, rollover, top_up. */
  public String getOrigin() { return origin; }

  /** Its priority. */
  public long getPriority() { return priority; }

  /** The customer did not pay for it. */
  public boolean getFree() { return free; }

  /** What was granted. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** What is left. A new grant has less than its amount if it paid off a negative plain balance. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getLeft() { return left; }

  /** <code>left</code> in minor units: a whole number. */
  public BigInteger getLeftUnits() { return leftUnits; }

  /** What holds pin of it. A decimal of the ledger, such as "5.00". */
  public BigDecimal getHeld() { return held; }

  /** <code>held</code> in minor units: a whole number. */
  public BigInteger getHeldUnits() { return heldUnits; }

  /** When it ends; if absent: never. */
  public Instant getExpiresAt() { return expiresAt; }

  public GrantValue getValue() { return value; }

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
