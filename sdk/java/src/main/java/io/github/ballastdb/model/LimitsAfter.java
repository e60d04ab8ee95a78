// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** LimitsAfter is an account's limits after an entry. */
public final class LimitsAfter extends Model {
  @SerializedName("floor") private BigDecimal floor;
  @SerializedName("floor_units") private BigInteger floorUnits;
  @SerializedName("ceiling") private BigDecimal ceiling;
  @SerializedName("ceiling_units") private BigInteger ceilingUnits;
  @SerializedName("debt_limit") private BigDecimal debtLimit;
  @SerializedName("debt_limit_units") private BigInteger debtLimitUnits;

  /** The lowest balance that a debit may leave. A decimal of the ledger, such as "5.00". */
  public BigDecimal getFloor() { return floor; }

  /** <code>floor</code> in minor units: a whole number. */
  public BigInteger getFloorUnits() { return floorUnits; }

  /** The highest balance that a credit may leave. Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCeiling() { return ceiling; }

  /** <code>ceiling</code> in minor units: a whole number. */
  public BigInteger getCeilingUnits() { return ceilingUnits; }

  /** How far an overrun may take <code>available</code> below 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getDebtLimit() { return debtLimit; }

  /** <code>debt_limit</code> in minor units: a whole number. */
  public BigInteger getDebtLimitUnits() { return debtLimitUnits; }
}
