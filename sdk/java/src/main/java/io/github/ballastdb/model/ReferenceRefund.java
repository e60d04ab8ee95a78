// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.List;

/** ReferenceRefund is the refund of all charges with one reference. */
public final class ReferenceRefund extends Model {
  @SerializedName("operation") private String operation;
  @SerializedName("account") private String account;
  @SerializedName("reference") private String reference;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("replayed") private boolean replayed;
  @SerializedName("charges") private long charges;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("expired") private BigDecimal expired;
  @SerializedName("expired_units") private BigInteger expiredUnits;
  @SerializedName("changes") private List<CreditChange> changes = List.of();
  @SerializedName("available") private BigDecimal available;
  @SerializedName("available_units") private BigInteger availableUnits;
  @SerializedName("open_holds") private long openHolds;
  @SerializedName("held") private BigDecimal held;
  @SerializedName("held_units") private BigInteger heldUnits;
  @SerializedName("newer_charges") private long newerCharges;
  @SerializedName("sequence") private long sequence;
  @SerializedName("oldest_sequence") private Long oldestSequence;
  @SerializedName("estimated") private boolean estimated;
  @SerializedName("write_off_cancelled") private BigDecimal writeOffCancelled;
  @SerializedName("write_off_cancelled_units") private BigInteger writeOffCancelledUnits;

  /** The id of the refund. Empty in a preview without an id. */
  public String getOperation() { return operation; }

  /** The account that the request has named. */
  public String getAccount() { return account; }

  /** The reference of the charges. */
  public String getReference() { return reference; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of the amounts: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** The refund was finished before this call, which gives back nothing more. */
  public boolean getReplayed() { return replayed; }

  /** Number of refunded charges. A charge above its hold counts once. 0: nothing was left. */
  public long getCharges() { return charges; }

  /** The sum of the refunds. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** The part of <code>amount</code> that went back to grants that have ended. It expired at once, so the customer
   * cannot spend it. A decimal of the ledger, such as "5.00". */
  public BigDecimal getExpired() { return expired; }

  /** <code>expired</code> in minor units: a whole number. */
  public BigInteger getExpiredUnits() { return expiredUnits; }

  /** What was revoked at once because its plan was reduced or its grant revoked, with the money to return for that
   * credit. */
  public List<CreditChange> getChanges() { return changes; }

  /** What the account has available now. A preview has not changed it. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAvailable() { return available; }

  /** <code>available</code> in minor units: a whole number. */
  public BigInteger getAvailableUnits() { return availableUnits; }

  /** Number of open holds with the reference. They stay open, and their charges are not refunded. */
  public long getOpenHolds() { return openHolds; }

  /** What these holds still hold. A decimal of the ledger, such as "5.00". */
  public BigDecimal getHeld() { return held; }

  /** <code>held</code> in minor units: a whole number. */
  public BigInteger getHeldUnits() { return heldUnits; }

  /** Number of charges that came after the refund had begun, and are not refunded in full. Only a refund with a new
   * id gives them back. */
  public long getNewerCharges() { return newerCharges; }

  /** The refund's newest entry. 0: it has none. */
  public long getSequence() { return sequence; }

  /** Set if older entries have expired. Charges before this entry are not refunded. */
  public Long getOldestSequence() { return oldestSequence; }

  /** True if this preview's <code>expired</code> and <code>changes</code> may differ from those of the real call.
   * That happens only if more than 1,000 entries are left, and hundreds of them are partly refunded or were
   * paid in another way than the entry before. <code>charges</code> and <code>amount</code> are always exact. */
  public boolean getEstimated() { return estimated; }

  /** The part of <code>amount</code> that has cancelled a write-off. The customer had not paid that part, so she
   * does not get it. Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getWriteOffCancelled() { return writeOffCancelled; }

  /** <code>write_off_cancelled</code> in minor units: a whole number. */
  public BigInteger getWriteOffCancelledUnits() { return writeOffCancelledUnits; }
}
