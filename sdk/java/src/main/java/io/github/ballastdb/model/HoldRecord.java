// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** HoldRecord is a hold's state. */
public final class HoldRecord extends Model {
  @SerializedName("id") private String id;
  @SerializedName("account") private String account;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("state") private String state;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("captured") private BigDecimal captured;
  @SerializedName("captured_units") private BigInteger capturedUnits;
  @SerializedName("remaining") private BigDecimal remaining;
  @SerializedName("remaining_units") private BigInteger remainingUnits;
  @SerializedName("in_parts") private boolean inParts;
  @SerializedName("created") private Instant created;
  @SerializedName("expires") private Instant expires;
  @SerializedName("ended") private Instant ended;
  @SerializedName("first_sequence") private long firstSequence;
  @SerializedName("last_sequence") private long lastSequence;
  @SerializedName("spender") private String spender;

  /** Its id: that of the operation that made it. */
  public String getId() { return id; }

  /** The account whose money it holds. */
  public String getAccount() { return account; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** Scale of the amounts below: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** Its state. A hold past its expiry time is shown as open until the expiry is processed, but accepts no
   * operations. Known values: open, captured, voided, expired. */
  public String getState() { return state; }

  /** Held when it was made. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** Captured so far. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCaptured() { return captured; }

  /** <code>captured</code> in minor units: a whole number. */
  public BigInteger getCapturedUnits() { return capturedUnits; }

  /** Held now; 0 once it has ended. What is neither captured nor remaining was given back. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getRemaining() { return remaining; }

  /** <code>remaining</code> in minor units: a whole number. */
  public BigInteger getRemainingUnits() { return remainingUnits; }

  /** It may be captured in several parts. */
  public boolean getInParts() { return inParts; }

  /** Log time of its creation. */
  public Instant getCreated() { return created; }

  /** Log time at which it expires. */
  public Instant getExpires() { return expires; }

  /** Log time of its end. Absent while it is open. */
  public Instant getEnded() { return ended; }

  /** Sequence number of the entry that made it. */
  public long getFirstSequence() { return firstSequence; }

  /** Sequence number of its newest entry, which names the one before. */
  public long getLastSequence() { return lastSequence; }

  /** The account with a parent that made the hold, if any. <code>account</code> is then its root. */
  public String getSpender() { return spender; }
}
