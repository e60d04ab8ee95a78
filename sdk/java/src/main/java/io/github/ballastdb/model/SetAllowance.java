// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;

/** SetAllowance gives an account a grant for each period. */
public final class SetAllowance extends Model {
  @SerializedName("account") private String account;
  @SerializedName("off") private boolean off;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("every") private String every;
  @SerializedName("from") private String from;
  @SerializedName("timezone") private String timezone;
  @SerializedName("rollover") private BigDecimal rollover;
  @SerializedName("rollover_units") private BigInteger rolloverUnits;
  @SerializedName("times") private long times;
  @SerializedName("priority") private Long priority;
  @SerializedName("free") private boolean free;
  @SerializedName("now") private boolean now;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("currency") private String currency;
  @SerializedName("name") private String name;
  @SerializedName("only") private List<String> only = List.of();
  @SerializedName("all_codes") private boolean allCodes;
  @SerializedName("alerts") private List<Long> alerts = List.of();
  @SerializedName("prorate") private boolean prorate;
  @SerializedName("opening_balance") private boolean openingBalance;
  @SerializedName("left") private BigDecimal left;
  @SerializedName("left_units") private BigInteger leftUnits;
  @SerializedName("period_ends_at") private Instant periodEndsAt;

  /** The account. */
  public String getAccount() { return account; }

  /** Ends the allowance when the present period has run out, or at once with <code>prorate</code>. No other field
   * except <code>account</code> and <code>name</code> may be set, unless you send back all that a read has
   * returned. */
  public boolean getOff() { return off; }

  /** An amount for each period, more than 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** "day", "week", "month", "year", or a fixed length from "1h" to "400d". Also "2months" to "12months". */
  public String getEvery() { return every; }

  /** When the first period begins, by the clocks of the time zone: "2027-01-31" or "2027-01-31T06:00". Months that
   * begin on the 31st begin on the last day of a shorter month. Empty: at the start of today, or for a fixed
   * length now; but an account that has such periods already keeps them. */
  public String getFrom() { return from; }

  /** The name of the time zone whose calendar counts, such as "Europe/Berlin" or "UTC". Empty: that of the
   * account's running allowance, or else UTC. Reads show UTC as empty. Another zone is another schedule, whose
   * present period is granted at once. */
  public String getTimezone() { return timezone; }

  /** An amount: what is unused at the end of a period is carried into the next, up to this much in all. It is spent
   * before the new allowance. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRollover() { return rollover; }

  /** <code>rollover</code> in minor units: a whole number. */
  public BigInteger getRolloverUnits() { return rolloverUnits; }

  /** The number of periods, counted from the first. 0: no limit. */
  public long getTimes() { return times; }

  /** 0 to 100. Grants with a lower number are spent first. Absent: 50. */
  public Long getPriority() { return priority; }

  /** The customer does not pay for it. */
  public boolean getFree() { return free; }

  /** If the present period has had less than <code>amount</code>, grant the difference at once. */
  public boolean getNow() { return now; }

  /** What the customer pays for each period. A grant that is made <code>now</code> costs what the period lacks of
   * it. 0 removes the price, so that the credit counts at face value. For periods that cost nothing, set
   * <code>free</code>. Absent: the allowance keeps its price. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** The currency of <code>price</code>, as a code of ISO 4217 such as "USD". The price then has that currency's
   * decimals. Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the
   * allowance has another currency. */
  public String getCurrency() { return currency; }

  /** Which of the account's allowances: up to 32 of a-z, 0-9, '-', '_', '.'. Absent or empty: the one without a
   * name. */
  public String getName() { return name; }

  /** Up to 8 codes, each a name or a decimal number: its grants pay only for charges with one of them. Empty: the
   * allowance keeps its codes. */
  public List<String> getOnly() { return only; }

  /** Removes the codes of <code>only</code>, so that its next grants pay for all charges. */
  public boolean getAllCodes() { return allCodes; }

  /** Up to 4 shares in percent, 1 to 100: write an entry when this much of a period's credit is spent. A single 0
   * removes them. Empty: the allowance keeps its alerts. */
  public List<Long> getAlerts() { return alerts; }

  /** Put <code>amount</code> and <code>price</code> in force for the rest of the present period, and book the
   * difference at once. With other periods, the old plan ends so. The answer's <code>effect</code> has the
   * money to charge or refund. Not together with <code>now</code>. */
  public boolean getProrate() { return prorate; }

  /** The plan is running in another system, where its present period was sold. That period is no new sale, and the
   * account gets only <code>left</code>. It needs <code>from</code>, <code>left</code> and
   * <code>period_ends_at</code>. If the account has or had this allowance, it is refused as ALLOWANCE_EXISTS. */
  public boolean getOpeningBalance() { return openingBalance; }

  /** With <code>opening_balance</code>: what is left of the present period: 0 to <code>amount</code>. A decimal of
   * the ledger, such as "5.00". */
  public BigDecimal getLeft() { return left; }

  /** <code>left</code> in minor units: a whole number. */
  public BigInteger getLeftUnits() { return leftUnits; }

  /** With <code>opening_balance</code>: when the period that <code>left</code> belongs to ends,. If that has
   * passed, the operation is refused as GRANT_ENDED. If the schedule's present period has another end, it is
   * refused as CONFLICTING_TERMS. */
  public Instant getPeriodEndsAt() { return periodEndsAt; }
}
