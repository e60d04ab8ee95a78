// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** HistoryRow is a day's charges or refunds with one reference, an expiry, or one other change of the customer's
 * credit or money. */
public final class HistoryRow extends Model {
  @SerializedName("kind") private String kind;
  @SerializedName("date") private String date;
  @SerializedName("time") private Instant time;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("reference") private String reference;
  @SerializedName("count") private long count;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("currency") private String currency;
  @SerializedName("spender") private String spender;
  @SerializedName("origin") private String origin;

  /** What happened. Known values: charge, refund, purchase, gift, expiry, transfer, adjustment, write_off. */
  public String getKind() { return kind; }

  /** The day in the request's time zone, such as 2026-11-30. */
  public String getDate() { return date; }

  /** When the row's newest entry counts. */
  public Instant getTime() { return time; }

  /** What the row added to the balance. It is negative for charges, and 0 if only money moved. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** The reference. Charges and refunds have the reference in whose total they count. Empty: none. */
  public String getReference() { return reference; }

  /** Number of charges, refunds, expiries or revocations that the row combines. */
  public long getCount() { return count; }

  /** What the customer paid. It is negative if money went back. Credit without a stated price costs its face value
   * if the ledger counts a currency. Absent: no money moved. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** The currency of <code>price</code>, which has its decimals. Absent: the ledger's asset. */
  public String getCurrency() { return currency; }

  /** The subaccount that made all of the row's charges, refunds or its transfer. Absent: the account itself made
   * them, or several accounts did. */
  public String getSpender() { return spender; }

  /** Where the credit came from that the row adds or takes back. Absent: the row is a charge, a refund or a
   * transfer, or it is about a plain credit. Known values: plan, pack, top_up. */
  public String getOrigin() { return origin; }
}
