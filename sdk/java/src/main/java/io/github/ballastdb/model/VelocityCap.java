// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;

/** VelocityCap limits the sum of an account's debits in a sliding window of log time. */
public final class VelocityCap extends Model {
  @SerializedName("window") private Duration window;
  @SerializedName("limit") private BigDecimal limit;
  @SerializedName("limit_units") private BigInteger limitUnits;
  @SerializedName("already_used") private BigDecimal alreadyUsed;
  @SerializedName("already_used_units") private BigInteger alreadyUsedUnits;

  /** A duration, 1 second to 400 days. Text with a unit, such as "15m". */
  public Duration getWindow() { return window; }

  /** The highest sum, at least 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getLimit() { return limit; }

  /** <code>limit</code> in minor units: a whole number. */
  public BigInteger getLimitUnits() { return limitUnits; }

  /** Start the cap afresh with this count, as if that much had just been spent. An amount, at least 0. Reads never
   * have it, and a top-up policy does not take it. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAlreadyUsed() { return alreadyUsed; }

  /** <code>already_used</code> in minor units: a whole number. */
  public BigInteger getAlreadyUsedUnits() { return alreadyUsedUnits; }
}
