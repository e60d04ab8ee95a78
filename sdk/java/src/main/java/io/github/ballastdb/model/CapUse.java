// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** CapUse is a velocity cap and how much of it is used. */
public final class CapUse extends Model {
  @SerializedName("cap") private VelocityCap cap;
  @SerializedName("counted") private BigDecimal counted;
  @SerializedName("counted_units") private BigInteger countedUnits;

  public VelocityCap getCap() { return cap; }

  /** What counts against it at log time. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCounted() { return counted; }

  /** <code>counted</code> in minor units: a whole number. */
  public BigInteger getCountedUnits() { return countedUnits; }
}
