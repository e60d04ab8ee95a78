// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** TotalBalance is the sum of some accounts of one ledger. */
public final class TotalBalance extends Model {
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("posted") private BigDecimal posted;
  @SerializedName("posted_units") private BigInteger postedUnits;

  /** The ledger's name. */
  public String getLedger() { return ledger; }

  /** Decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** The sum of their posted balances. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPosted() { return posted; }

  /** <code>posted</code> in minor units: a whole number. */
  public BigInteger getPostedUnits() { return postedUnits; }
}
