// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** GetAllowanceResponse has an account's allowance. */
public final class GetAllowanceAnswer extends Model {
  @SerializedName("allowance") private SetAllowance allowance;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("period") private long period;
  @SerializedName("started_at") private Instant startedAt;
  @SerializedName("ends_at") private Instant endsAt;
  @SerializedName("renews_at") private Instant renewsAt;
  @SerializedName("state") private ReadState state;
  @SerializedName("cut_by_ceiling") private boolean cutByCeiling;
  @SerializedName("credit") private BigDecimal credit;
  @SerializedName("credit_units") private BigInteger creditUnits;
  @SerializedName("spent") private BigDecimal spent;
  @SerializedName("spent_units") private BigInteger spentUnits;

  public SetAllowance getAllowance() { return allowance; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of the amounts: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** The number of the present period, from 1; 0: none is running. */
  public long getPeriod() { return period; }

  /** When the present period began; if absent: none is running. */
  public Instant getStartedAt() { return startedAt; }

  /** When the present period ends; if absent: none is running. */
  public Instant getEndsAt() { return endsAt; }

  /** When the next grant is made; if absent: none follows. */
  public Instant getRenewsAt() { return renewsAt; }

  public ReadState getState() { return state; }

  /** The account's ceiling left no room for all of the present period's grant. */
  public boolean getCutByCeiling() { return cutByCeiling; }

  /** The present period's credit with what was carried into it. Absent: none. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getCredit() { return credit; }

  /** <code>credit</code> in minor units: a whole number. */
  public BigInteger getCreditUnits() { return creditUnits; }

  /** What was spent of <code>credit</code>. What is held does not count. Absent with <code>credit</code>. A decimal
   * of the ledger, such as "5.00". */
  public BigDecimal getSpent() { return spent; }

  /** <code>spent</code> in minor units: a whole number. */
  public BigInteger getSpentUnits() { return spentUnits; }
}
