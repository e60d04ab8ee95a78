// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** GetPastBalanceResponse is a past balance. */
public final class GetPastBalanceAnswer extends Model {
  @SerializedName("posted") private BigDecimal posted;
  @SerializedName("posted_units") private BigInteger postedUnits;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("sequence") private long sequence;
  @SerializedName("last_sequence") private long lastSequence;
  @SerializedName("final") private boolean finalValue;
  @SerializedName("state") private ReadState state;
  @SerializedName("restricted") private BigDecimal restricted;
  @SerializedName("restricted_units") private BigInteger restrictedUnits;

  /** Posted balance at that point. The held amount is not reported. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPosted() { return posted; }

  /** <code>posted</code> in minor units: a whole number. */
  public BigInteger getPostedUnits() { return postedUnits; }

  /** The account's ledger. */
  public String getLedger() { return ledger; }

  /** The ledger's scale. */
  public long getScale() { return scale; }

  /** Sequence number of the last entry, of any account, that counts; 0: none. */
  public long getSequence() { return sequence; }

  /** Sequence number of the account's newest entry then; 0: it had none. */
  public long getLastSequence() { return lastSequence; }

  /** True if this answer cannot change. If log time has not passed the requested time yet, the answer is the
   * balance so far and is not final. */
  public boolean getFinal() { return finalValue; }

  public ReadState getState() { return state; }

  /** What was left of credit for certain codes at that point. Absent: none. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getRestricted() { return restricted; }

  /** <code>restricted</code> in minor units: a whole number. */
  public BigInteger getRestrictedUnits() { return restrictedUnits; }
}
