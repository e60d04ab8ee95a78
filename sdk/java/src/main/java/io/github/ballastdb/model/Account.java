// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Account is an account's state. */
public final class Account extends Model {
  @SerializedName("id") private String id;
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("posted") private BigDecimal posted;
  @SerializedName("posted_units") private BigInteger postedUnits;
  @SerializedName("held") private BigDecimal held;
  @SerializedName("held_units") private BigInteger heldUnits;
  @SerializedName("floor") private BigDecimal floor;
  @SerializedName("floor_units") private BigInteger floorUnits;
  @SerializedName("ceiling") private BigDecimal ceiling;
  @SerializedName("ceiling_units") private BigInteger ceilingUnits;
  @SerializedName("available") private BigDecimal available;
  @SerializedName("available_units") private BigInteger availableUnits;
  @SerializedName("version") private long version;
  @SerializedName("frozen") private boolean frozen;
  @SerializedName("frozen_credits") private boolean frozenCredits;
  @SerializedName("closed") private boolean closed;
  @SerializedName("system") private boolean system;
  @SerializedName("last_sequence") private long lastSequence;
  @SerializedName("caps") private List<CapUse> caps = List.of();
  @SerializedName("low_balance") private BigDecimal lowBalance;
  @SerializedName("low_balance_units") private BigInteger lowBalanceUnits;
  @SerializedName("low") private boolean low;
  @SerializedName("granted") private BigDecimal granted;
  @SerializedName("granted_units") private BigInteger grantedUnits;
  @SerializedName("debt_limit") private BigDecimal debtLimit;
  @SerializedName("debt_limit_units") private BigInteger debtLimitUnits;
  @SerializedName("parent") private String parent;
  @SerializedName("calendar_caps") private List<CalendarCapUse> calendarCaps = List.of();
  @SerializedName("low_ignores_holds") private boolean lowIgnoresHolds;
  @SerializedName("restricted") private BigDecimal restricted;
  @SerializedName("restricted_units") private BigInteger restrictedUnits;
  @SerializedName("code_caps") private List<CodeCaps> codeCaps = List.of();
  @SerializedName("labels") private Map<String, String> labels = Map.of();
  @SerializedName("expiring") private BigDecimal expiring;
  @SerializedName("expiring_units") private BigInteger expiringUnits;
  @SerializedName("expires_at") private Instant expiresAt;
  @SerializedName("suspended") private boolean suspended;
  @SerializedName("debt") private BigDecimal debt;
  @SerializedName("debt_units") private BigInteger debtUnits;
  @SerializedName("no_debt_limit") private boolean noDebtLimit;
  @SerializedName("own_debt_limit") private boolean ownDebtLimit;

  /** Its id. */
  public String getId() { return id; }

  /** Its ledger's name. */
  public String getLedger() { return ledger; }

  /** Scale of the amounts below: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** Sum of credits less debits. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPosted() { return posted; }

  /** <code>posted</code> in minor units: a whole number. */
  public BigInteger getPostedUnits() { return postedUnits; }

  /** Set aside by holds. A decimal of the ledger, such as "5.00". */
  public BigDecimal getHeld() { return held; }

  /** <code>held</code> in minor units: a whole number. */
  public BigInteger getHeldUnits() { return heldUnits; }

  /** The lowest balance that a debit may leave. A decimal of the ledger, such as "5.00". */
  public BigDecimal getFloor() { return floor; }

  /** <code>floor</code> in minor units: a whole number. */
  public BigInteger getFloorUnits() { return floorUnits; }

  /** The highest balance that a credit may leave. Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCeiling() { return ceiling; }

  /** <code>ceiling</code> in minor units: a whole number. */
  public BigInteger getCeilingUnits() { return ceilingUnits; }

  /** posted - held - restricted - floor, limited to the range of int64. It ignores the account's own freeze and
   * caps: for what a debit may take now, read the budget's <code>spendable</code>. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getAvailable() { return available; }

  /** <code>available</code> in minor units: a whole number. */
  public BigInteger getAvailableUnits() { return availableUnits; }

  /** Counts the account's changes, from 1. With a parent, it also counts those of all ancestors, because
   * <code>available</code> depends on them. */
  public long getVersion() { return version; }

  /** No debits are accepted, except as <code>suspended</code> says. */
  public boolean getFrozen() { return frozen; }

  /** No credits either. */
  public boolean getFrozenCredits() { return frozenCredits; }

  /** Closed forever. */
  public boolean getClosed() { return closed; }

  /** A ledger's own account, which operations cannot name. */
  public boolean getSystem() { return system; }

  /** Sequence number of its newest entry; 0: none. */
  public long getLastSequence() { return lastSequence; }

  /** Rolling caps on its debits. */
  public List<CapUse> getCaps() { return caps; }

  /** Low-balance threshold of <code>available</code>; 0: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getLowBalance() { return lowBalance; }

  /** <code>low_balance</code> in minor units: a whole number. */
  public BigInteger getLowBalanceUnits() { return lowBalanceUnits; }

  /** <code>available</code> fell below the threshold and has stayed below it. An entry has reported this. */
  public boolean getLow() { return low; }

  /** How much of <code>available</code> is in grants. A decimal of the ledger, such as "5.00". */
  public BigDecimal getGranted() { return granted; }

  /** <code>granted</code> in minor units: a whole number. */
  public BigInteger getGrantedUnits() { return grantedUnits; }

  /** How far a charge or an overrun may take <code>available</code> below 0: its own limit, or else its ledger's.
   * With <code>no_debt_limit</code> it is 0, and binds only debits and captures. An account with a parent shows
   * the limit that binds its root. A decimal of the ledger, such as "5.00". */
  public BigDecimal getDebtLimit() { return debtLimit; }

  /** <code>debt_limit</code> in minor units: a whole number. */
  public BigInteger getDebtLimitUnits() { return debtLimitUnits; }

  /** The account whose money this one spends. If it is set, <code>posted</code> and <code>held</code> are 0, and
   * <code>available</code> is what the account could spend now, under the caps and freezes of every level. */
  public String getParent() { return parent; }

  /** Its caps by the calendar. */
  public List<CalendarCapUse> getCalendarCaps() { return calendarCaps; }

  /** <code>low</code> compares the threshold with <code>available</code> plus <code>held</code>. */
  public boolean getLowIgnoresHolds() { return lowIgnoresHolds; }

  /** What is left of its credit for certain codes. It is in <code>posted</code>, but not in <code>available</code>.
   * Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRestricted() { return restricted; }

  /** <code>restricted</code> in minor units: a whole number. */
  public BigInteger getRestrictedUnits() { return restrictedUnits; }

  /** Its caps for certain codes. <code>available</code> leaves them out. */
  public List<CodeCaps> getCodeCaps() { return codeCaps; }

  /** Its labels. A charger gets none. */
  public Map<String, String> getLabels() { return labels; }

  /** In a selection by <code>expires_before</code>: all the credit that this condition has found. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getExpiring() { return expiring; }

  /** <code>expiring</code> in minor units: a whole number. */
  public BigInteger getExpiringUnits() { return expiringUnits; }

  /** When the first part of <code>expiring</code> ends. */
  public Instant getExpiresAt() { return expiresAt; }

  /** The freeze is a suspension: it refuses only new work, and running work still pays. <code>frozen</code> is then
   * true too. Absent: false. */
  public boolean getSuspended() { return suspended; }

  /** What it owes: how far its balance is below 0 without the credit in its grants. Absent: nothing. A decimal of
   * the ledger, such as "5.00". */
  public BigDecimal getDebt() { return debt; }

  /** <code>debt</code> in minor units: a whole number. */
  public BigInteger getDebtUnits() { return debtUnits; }

  /** Neither the account nor its ledger states a debt limit, so charges are booked in full. Absent: false. */
  public boolean getNoDebtLimit() { return noDebtLimit; }

  /** <code>debt_limit</code> is the account's own, and not its ledger's. Absent: false. */
  public boolean getOwnDebtLimit() { return ownDebtLimit; }
}
