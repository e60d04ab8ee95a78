// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;

/** SetTopUpPolicy sets, replaces, resumes or removes an account's top-up policy. */
public final class SetTopUpPolicy extends Model {
  @SerializedName("account") private String account;
  @SerializedName("off") private boolean off;
  @SerializedName("threshold") private BigDecimal threshold;
  @SerializedName("threshold_units") private BigInteger thresholdUnits;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("target") private BigDecimal target;
  @SerializedName("target_units") private BigInteger targetUnits;
  @SerializedName("source_account") private String sourceAccount;
  @SerializedName("count_cap") private TopUpCount countCap;
  @SerializedName("sum_cap") private VelocityCap sumCap;
  @SerializedName("back_off") private Duration backOff;
  @SerializedName("key_lifetime") private Duration keyLifetime;
  @SerializedName("payment_reference") private String paymentReference;
  @SerializedName("round_to") private BigDecimal roundTo;
  @SerializedName("round_to_units") private BigInteger roundToUnits;
  @SerializedName("ignore_holds") private boolean ignoreHolds;
  @SerializedName("expires_in") private Duration expiresIn;
  @SerializedName("resume") private boolean resume;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("currency") private String currency;
  @SerializedName("as_read") private TopUpOffer asRead;
  @SerializedName("retry_card") private boolean retryCard;
  @SerializedName("collect_debt") private boolean collectDebt;

  /** The account to top up. */
  public String getAccount() { return account; }

  /** Removes the policy. No other field except <code>account</code> may be set, unless you send back all that a
   * read has returned. */
  public boolean getOff() { return off; }

  /** An amount, more than 0: a top-up is made when less than this is available. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getThreshold() { return threshold; }

  /** <code>threshold</code> in minor units: a whole number. */
  public BigInteger getThresholdUnits() { return thresholdUnits; }

  /** An amount to credit each time, and to charge unless there is a <code>price</code>. Set either this or
   * <code>target</code>. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** An amount, at least the threshold: charge enough to raise <code>available</code> to this. The amount is
   * computed when the top-up is created, and is cut to fit the ceiling and the limit of sum_cap. A decimal of
   * the ledger, such as "5.00". */
  public BigDecimal getTarget() { return target; }

  /** <code>target</code> in minor units: a whole number. */
  public BigInteger getTargetUnits() { return targetUnits; }

  /** The account of the same ledger that a top-up debits when it succeeds. Empty: the ledger's system account of
   * credits. As with any debit, the source's floor and caps apply. No top-up opens while the source is
   * suspended or frozen. */
  public String getSourceAccount() { return sourceAccount; }

  public TopUpCount getCountCap() { return countCap; }

  public VelocityCap getSumCap() { return sumCap; }

  /** A duration, 1 second to 400 days: how long to wait after a decline before the next top-up. The wait doubles
   * with each decline in a row, up to 7 days. From the eighth decline on, the next top-up also needs a new
   * charge. Text with a unit, such as "15m". */
  public Duration getBackOff() { return backOff; }

  /** A duration, 1 minute to 400 days: how long the processor is sure to recognise an idempotency key after its
   * first use. After that a top-up is never charged, only looked up. Set it a few minutes below what the
   * processor promises. Text with a unit, such as "15m". */
  public Duration getKeyLifetime() { return keyLifetime; }

  /** The processor's reference for the customer's card, up to 64 bytes of UTF-8 without control characters. Never
   * use a card number: every caller with read access can see it. */
  public String getPaymentReference() { return paymentReference; }

  /** An amount: the charge is rounded up to a multiple of this, or down if it would exceed the ceiling or sum_cap.
   * The amount must be a multiple of it; the target and the limit of sum_cap must be at least this. 0: the
   * currency's usual unit, such as a cent, or no rounding if the asset is not a currency. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getRoundTo() { return roundTo; }

  /** <code>round_to</code> in minor units: a whole number. */
  public BigInteger getRoundToUnits() { return roundToUnits; }

  /** Compare the threshold with <code>available</code> plus <code>held</code>, so that a large hold alone does not
   * cross it. */
  public boolean getIgnoreHolds() { return ignoreHolds; }

  /** A duration, in whole seconds, up to 100 years: each top-up buys a paid grant that lasts this long. 0: it
   * credits the plain balance, or with a <code>price</code> buys a grant that never ends. Text with a unit,
   * such as "15m". */
  public Duration getExpiresIn() { return expiresIn; }

  /** Ends a pause and a back-off, but no final decline. If the card has had one and there is no pause, it is
   * refused as FINAL_DECLINE. With <code>account</code> alone it keeps the present terms, and a policy that is
   * off stays off. Without it, a paused policy stays paused. */
  public boolean getResume() { return resume; }

  /** What the card is charged for <code>amount</code>: more than 0, in whole coins. Each top-up then buys a grant
   * with this price. Not together with <code>target</code> or <code>source_account</code>. Absent: the policy
   * keeps its price, even without <code>merge</code>, and another <code>amount</code> is refused as
   * CONFLICTING_TERMS. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** The currency of <code>price</code>, as a code of ISO 4217 such as "USD". The price then has that currency's
   * decimals. Absent: it is in the ledger's asset, and is refused if that asset is no currency, or if the
   * policy has another currency. */
  public String getCurrency() { return currency; }

  public TopUpOffer getAsRead() { return asRead; }

  /** Ends the final decline of the policy's card and a back-off, but no pause. Like <code>resume</code>, it needs
   * no terms. */
  public boolean getRetryCard() { return retryCard; }

  /** Lets top-ups pay what the account owes at this moment, however large that debt is. It allows no later debt,
   * and ends no pause or wait. Like <code>resume</code>, it needs no terms. */
  public boolean getCollectDebt() { return collectDebt; }
}
