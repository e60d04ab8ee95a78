// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Ledger describes a ledger. */
public final class Ledger extends Model {
  @SerializedName("name") private String name;
  @SerializedName("asset") private String asset;
  @SerializedName("scale") private long scale;
  @SerializedName("debt_limit") private BigDecimal debtLimit;
  @SerializedName("debt_limit_units") private BigInteger debtLimitUnits;

  /** Its name. */
  public String getName() { return name; }

  /** What it counts. */
  public String getAsset() { return asset; }

  /** Decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** The debt limit of every account that states none of its own. Absent: charges are booked in full. A decimal of
   * the ledger, such as "5.00". */
  public BigDecimal getDebtLimit() { return debtLimit; }

  /** <code>debt_limit</code> in minor units: a whole number. */
  public BigInteger getDebtLimitUnits() { return debtLimitUnits; }
}
