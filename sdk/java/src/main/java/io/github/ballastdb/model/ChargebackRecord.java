// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** ChargebackRecord says what a chargeback took. */
public final class ChargebackRecord extends Model {
  @SerializedName("payment_sequence") private long paymentSequence;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("currency") private String currency;
  @SerializedName("expired") private BigDecimal expired;
  @SerializedName("expired_units") private BigInteger expiredUnits;
  @SerializedName("breakage") private BigDecimal breakage;
  @SerializedName("breakage_units") private BigInteger breakageUnits;

  /** Sequence number of the entry of the credit, grant or top-up. */
  public long getPaymentSequence() { return paymentSequence; }

  /** The money that went back to the customer. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** The currency of <code>amount</code> and <code>breakage</code>, which have its decimals. Empty: the ledger's
   * asset. */
  public String getCurrency() { return currency; }

  /** How much of the credit had expired. It is not part of the entry's amount. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getExpired() { return expired; }

  /** <code>expired</code> in minor units: a whole number. */
  public BigInteger getExpiredUnits() { return expiredUnits; }

  /** What comes off breakage. It may be below 0 for a rollover. A decimal of the ledger, such as "5.00". */
  public BigDecimal getBreakage() { return breakage; }

  /** <code>breakage</code> in minor units: a whole number. */
  public BigInteger getBreakageUnits() { return breakageUnits; }
}
