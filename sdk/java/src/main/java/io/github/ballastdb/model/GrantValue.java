// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** GrantValue is the deferred value of a grant: the share of its price that is neither earned nor lost yet. */
public final class GrantValue extends Model {
  @SerializedName("currency") private String currency;
  @SerializedName("deferred") private BigDecimal deferred;
  @SerializedName("deferred_units") private BigInteger deferredUnits;
  @SerializedName("change") private BigDecimal change;
  @SerializedName("change_units") private BigInteger changeUnits;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("returned") private BigDecimal returned;
  @SerializedName("returned_units") private BigInteger returnedUnits;
  @SerializedName("forfeited") private BigDecimal forfeited;
  @SerializedName("forfeited_units") private BigInteger forfeitedUnits;

  /** The currency of the amounts below, which have its decimals. Empty: the ledger's asset. */
  public String getCurrency() { return currency; }

  /** The value afterwards. A decimal of the ledger, such as "5.00". */
  public BigDecimal getDeferred() { return deferred; }

  /** <code>deferred</code> in minor units: a whole number. */
  public BigInteger getDeferredUnits() { return deferredUnits; }

  /** What the entry added to it. A decimal of the ledger, such as "5.00". */
  public BigDecimal getChange() { return change; }

  /** <code>change</code> in minor units: a whole number. */
  public BigInteger getChangeUnits() { return changeUnits; }

  /** In an entry about the grant: what the customer paid for all of it. If an allowance adds to an earlier grant:
   * what that addition costs. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** In a revocation: the money that goes back. It is below 0 if a change of plan moves that much of another
   * grant's price to this one. Absent: revoked credit returns the value that it had. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getReturned() { return returned; }

  /** <code>returned</code> in minor units: a whole number. */
  public BigInteger getReturnedUnits() { return returnedUnits; }

  /** If the grant was revoked with a <code>refund</code>: what the entry adds to breakage. It may be below 0. A
   * decimal of the ledger, such as "5.00". */
  public BigDecimal getForfeited() { return forfeited; }

  /** <code>forfeited</code> in minor units: a whole number. */
  public BigInteger getForfeitedUnits() { return forfeitedUnits; }
}
