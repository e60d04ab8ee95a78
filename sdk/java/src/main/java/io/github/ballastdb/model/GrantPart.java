// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** GrantPart is one grant's share in an entry. */
public final class GrantPart extends Model {
  @SerializedName("grant") private String grant;
  @SerializedName("first_sequence") private long firstSequence;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("released") private boolean released;
  @SerializedName("free") private boolean free;
  @SerializedName("left") private BigDecimal left;
  @SerializedName("left_units") private BigInteger leftUnits;
  @SerializedName("held") private BigDecimal held;
  @SerializedName("held_units") private BigInteger heldUnits;
  @SerializedName("value") private GrantValue value;
  @SerializedName("charged_back") private boolean chargedBack;
  @SerializedName("restricted") private boolean restricted;
  @SerializedName("waiting") private BigDecimal waiting;
  @SerializedName("waiting_units") private BigInteger waitingUnits;

  /** The grant's id. */
  public String getGrant() { return grant; }

  /** Sequence number of the entry that made the grant. */
  public long getFirstSequence() { return firstSequence; }

  /** Its share. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** A hold gave this amount back to the grant. It is not part of the entry's amount. */
  public boolean getReleased() { return released; }

  /** The customer did not pay for the grant. */
  public boolean getFree() { return free; }

  /** What is left of the grant afterwards. A decimal of the ledger, such as "5.00". */
  public BigDecimal getLeft() { return left; }

  /** <code>left</code> in minor units: a whole number. */
  public BigInteger getLeftUnits() { return leftUnits; }

  /** What holds pin of it afterwards. A decimal of the ledger, such as "5.00". */
  public BigDecimal getHeld() { return held; }

  /** <code>held</code> in minor units: a whole number. */
  public BigInteger getHeldUnits() { return heldUnits; }

  public GrantValue getValue() { return value; }

  /** Present and true if a chargeback took this amount, or its reversal gave it back. It counts as revoked, and may
   * be 0. */
  public boolean getChargedBack() { return chargedBack; }

  /** Present and true if the grant pays only for certain codes. */
  public boolean getRestricted() { return restricted; }

  /** What the grant will bring when it starts. Absent: nothing. A decimal of the ledger, such as "5.00". */
  public BigDecimal getWaiting() { return waiting; }

  /** <code>waiting</code> in minor units: a whole number. */
  public BigInteger getWaitingUnits() { return waitingUnits; }
}
