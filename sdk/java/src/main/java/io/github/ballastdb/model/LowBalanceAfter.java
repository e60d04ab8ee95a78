// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** LowBalanceAfter is an account's low-balance threshold after an entry. */
public final class LowBalanceAfter extends Model {
  @SerializedName("threshold") private BigDecimal threshold;
  @SerializedName("threshold_units") private BigInteger thresholdUnits;
  @SerializedName("available") private BigDecimal available;
  @SerializedName("available_units") private BigInteger availableUnits;
  @SerializedName("ignore_holds") private boolean ignoreHolds;

  /** An amount; 0: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getThreshold() { return threshold; }

  /** <code>threshold</code> in minor units: a whole number. */
  public BigInteger getThresholdUnits() { return thresholdUnits; }

  /** <code>available</code> right after. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAvailable() { return available; }

  /** <code>available</code> in minor units: a whole number. */
  public BigInteger getAvailableUnits() { return availableUnits; }

  /** The threshold is compared with <code>available</code> plus what is held. */
  public boolean getIgnoreHolds() { return ignoreHolds; }
}
