// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** PreviewedTopUp is a top-up that an operation or a group would open. */
public final class PreviewedTopUp extends Model {
  @SerializedName("account") private String account;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("currency") private String currency;

  /** The account that would be topped up. */
  public String getAccount() { return account; }

  /** Its ledger's name. */
  public String getLedger() { return ledger; }

  /** Decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** What would be credited. The card would be charged the same, unless there is a <code>price</code>. A decimal of
   * the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** What the card is charged instead of <code>amount</code>. Absent: there is no price. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** The currency of <code>price</code>, which has its decimals. Absent: the ledger's asset. */
  public String getCurrency() { return currency; }
}
