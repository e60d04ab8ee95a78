// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** AllowanceAlert says that the spending of an allowance's period has reached a level. */
public final class AllowanceAlert extends Model {
  @SerializedName("name") private String name;
  @SerializedName("percent") private long percent;
  @SerializedName("spent") private BigDecimal spent;
  @SerializedName("spent_units") private BigInteger spentUnits;
  @SerializedName("credit") private BigDecimal credit;
  @SerializedName("credit_units") private BigInteger creditUnits;
  @SerializedName("started_at") private Instant startedAt;
  @SerializedName("ends_at") private Instant endsAt;

  /** The allowance's name. Empty: the one without a name. */
  public String getName() { return name; }

  /** The level, in percent of <code>credit</code>. */
  public long getPercent() { return percent; }

  /** What was spent of <code>credit</code>. What is held does not count. A decimal of the ledger, such as "5.00". */
  public BigDecimal getSpent() { return spent; }

  /** <code>spent</code> in minor units: a whole number. */
  public BigInteger getSpentUnits() { return spentUnits; }

  /** The period's credit with what was carried into it. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCredit() { return credit; }

  /** <code>credit</code> in minor units: a whole number. */
  public BigInteger getCreditUnits() { return creditUnits; }

  /** When the period began. */
  public Instant getStartedAt() { return startedAt; }

  /** When the period ends. */
  public Instant getEndsAt() { return endsAt; }
}
