// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** TopUpChange describes how an entry changed a top-up. */
public final class TopUpChange extends Model {
  @SerializedName("id") private String id;
  @SerializedName("previous_sequence") private long previousSequence;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("lease") private long lease;
  @SerializedName("until") private Instant until;
  @SerializedName("lookup_only") private boolean lookupOnly;
  @SerializedName("ended") private boolean ended;
  @SerializedName("needs_charge") private boolean needsCharge;
  @SerializedName("price") private BigDecimal price;
  @SerializedName("price_units") private BigInteger priceUnits;
  @SerializedName("currency") private String currency;
  @SerializedName("final") private boolean finalValue;
  @SerializedName("reason") private String reason;

  /** Its id: the processor's idempotency key. */
  public String getId() { return id; }

  /** Sequence number of the top-up's previous entry; 0: this is its first. */
  public long getPreviousSequence() { return previousSequence; }

  /** What is credited. The card is charged the same, unless there is a <code>price</code>. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** Number of its newest lease; 0: none yet. */
  public long getLease() { return lease; }

  /** End of the lease, or of the back-off if it was declined: log time. If absent: none, as when a stop has ended
   * the top-up uncharged, or the policy has another card by now. */
  public Instant getUntil() { return until; }

  /** Under this lease it may be looked up but not charged. */
  public boolean getLookupOnly() { return lookupOnly; }

  /** This entry ends the top-up. */
  public boolean getEnded() { return ended; }

  /** It was declined so often in a row that the next top-up waits for a new charge, as well as for
   * <code>until</code>. */
  public boolean getNeedsCharge() { return needsCharge; }

  /** What the card is charged instead of <code>amount</code>. Absent: there is no price. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getPrice() { return price; }

  /** <code>price</code> in minor units: a whole number. */
  public BigInteger getPriceUnits() { return priceUnits; }

  /** The currency of <code>price</code>, which has its decimals. Absent: the ledger's asset. */
  public String getCurrency() { return currency; }

  /** The decline is final: this card is not tried again, unless the policy is set with <code>retry_card</code>. */
  public boolean getFinal() { return finalValue; }

  /** Why it was declined, in the worker's words. Absent: the worker gave no reason. */
  public String getReason() { return reason; }
}
