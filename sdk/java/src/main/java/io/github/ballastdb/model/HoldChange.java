// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;

/** HoldChange describes how an entry changed a hold. */
public final class HoldChange extends Model {
  @SerializedName("id") private String id;
  @SerializedName("previous_sequence") private long previousSequence;
  @SerializedName("remaining") private BigDecimal remaining;
  @SerializedName("remaining_units") private BigInteger remainingUnits;
  @SerializedName("released") private BigDecimal released;
  @SerializedName("released_units") private BigInteger releasedUnits;
  @SerializedName("expires") private Instant expires;
  @SerializedName("in_parts") private boolean inParts;
  @SerializedName("ended") private boolean ended;

  /** Its id: that of the operation that made it. */
  public String getId() { return id; }

  /** Sequence number of the hold's previous entry; 0: this is its first. */
  public long getPreviousSequence() { return previousSequence; }

  /** Still held after this entry. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRemaining() { return remaining; }

  /** <code>remaining</code> in minor units: a whole number. */
  public BigInteger getRemainingUnits() { return remainingUnits; }

  /** Released by this entry. A decimal of the ledger, such as "5.00". */
  public BigDecimal getReleased() { return released; }

  /** <code>released</code> in minor units: a whole number. */
  public BigInteger getReleasedUnits() { return releasedUnits; }

  /** When it expires, as of this entry: log time. */
  public Instant getExpires() { return expires; }

  /** It may be captured in several parts. */
  public boolean getInParts() { return inParts; }

  /** This entry ends the hold. */
  public boolean getEnded() { return ended; }
}
