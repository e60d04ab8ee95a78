// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Sums are the columns of a report. */
public final class Sums extends Model {
  @SerializedName("opening") private BigDecimal opening;
  @SerializedName("opening_units") private BigInteger openingUnits;
  @SerializedName("paid_in") private BigDecimal paidIn;
  @SerializedName("paid_in_units") private BigInteger paidInUnits;
  @SerializedName("granted") private BigDecimal granted;
  @SerializedName("granted_units") private BigInteger grantedUnits;
  @SerializedName("transferred_in") private BigDecimal transferredIn;
  @SerializedName("transferred_in_units") private BigInteger transferredInUnits;
  @SerializedName("transferred_out") private BigDecimal transferredOut;
  @SerializedName("transferred_out_units") private BigInteger transferredOutUnits;
  @SerializedName("used") private BigDecimal used;
  @SerializedName("used_units") private BigInteger usedUnits;
  @SerializedName("refunded") private BigDecimal refunded;
  @SerializedName("refunded_units") private BigInteger refundedUnits;
  @SerializedName("expired") private BigDecimal expired;
  @SerializedName("expired_units") private BigInteger expiredUnits;
  @SerializedName("revoked") private BigDecimal revoked;
  @SerializedName("revoked_units") private BigInteger revokedUnits;
  @SerializedName("closing") private BigDecimal closing;
  @SerializedName("closing_units") private BigInteger closingUnits;
  @SerializedName("paid_out") private BigDecimal paidOut;
  @SerializedName("paid_out_units") private BigInteger paidOutUnits;
  @SerializedName("charged_back") private BigDecimal chargedBack;
  @SerializedName("charged_back_units") private BigInteger chargedBackUnits;
  @SerializedName("opening_owed") private BigDecimal openingOwed;
  @SerializedName("opening_owed_units") private BigInteger openingOwedUnits;
  @SerializedName("closing_owed") private BigDecimal closingOwed;
  @SerializedName("closing_owed_units") private BigInteger closingOwedUnits;
  @SerializedName("opening_balances") private BigDecimal openingBalances;
  @SerializedName("opening_balances_units") private BigInteger openingBalancesUnits;
  @SerializedName("uncharged") private BigDecimal uncharged;
  @SerializedName("uncharged_units") private BigInteger unchargedUnits;
  @SerializedName("opening_debt") private BigDecimal openingDebt;
  @SerializedName("opening_debt_units") private BigInteger openingDebtUnits;
  @SerializedName("closing_debt") private BigDecimal closingDebt;
  @SerializedName("closing_debt_units") private BigInteger closingDebtUnits;
  @SerializedName("written_off") private BigDecimal writtenOff;
  @SerializedName("written_off_units") private BigInteger writtenOffUnits;

  /** The posted balance before the period. A decimal of the ledger, such as "5.00". */
  public BigDecimal getOpening() { return opening; }

  /** <code>opening</code> in minor units: a whole number. */
  public BigInteger getOpeningUnits() { return openingUnits; }

  /** Credits and top-ups. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPaidIn() { return paidIn; }

  /** <code>paid_in</code> in minor units: a whole number. */
  public BigInteger getPaidInUnits() { return paidInUnits; }

  /** Grants and allowances. A decimal of the ledger, such as "5.00". */
  public BigDecimal getGranted() { return granted; }

  /** <code>granted</code> in minor units: a whole number. */
  public BigInteger getGrantedUnits() { return grantedUnits; }

  /** Money from other accounts, and <code>opening_balances</code>. A decimal of the ledger, such as "5.00". */
  public BigDecimal getTransferredIn() { return transferredIn; }

  /** <code>transferred_in</code> in minor units: a whole number. */
  public BigInteger getTransferredInUnits() { return transferredInUnits; }

  /** Money to other accounts. A decimal of the ledger, such as "5.00". */
  public BigDecimal getTransferredOut() { return transferredOut; }

  /** <code>transferred_out</code> in minor units: a whole number. */
  public BigInteger getTransferredOutUnits() { return transferredOutUnits; }

  /** Debits, captures and overruns. A decimal of the ledger, such as "5.00". */
  public BigDecimal getUsed() { return used; }

  /** <code>used</code> in minor units: a whole number. */
  public BigInteger getUsedUnits() { return usedUnits; }

  /** Reversals of debits, captures and overruns. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRefunded() { return refunded; }

  /** <code>refunded</code> in minor units: a whole number. */
  public BigInteger getRefundedUnits() { return refundedUnits; }

  /** What was left of grants when they ended. A decimal of the ledger, such as "5.00". */
  public BigDecimal getExpired() { return expired; }

  /** <code>expired</code> in minor units: a whole number. */
  public BigInteger getExpiredUnits() { return expiredUnits; }

  /** Credit that was taken back: revoked grants, reversals of credits, payouts and chargebacks. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getRevoked() { return revoked; }

  /** <code>revoked</code> in minor units: a whole number. */
  public BigInteger getRevokedUnits() { return revokedUnits; }

  /** The posted balance at the end of the period. A decimal of the ledger, such as "5.00". */
  public BigDecimal getClosing() { return closing; }

  /** <code>closing</code> in minor units: a whole number. */
  public BigInteger getClosingUnits() { return closingUnits; }

  /** How much of <code>revoked</code> was paid out, less reversed payouts. Absent: 0. A decimal of the ledger, such
   * as "5.00". */
  public BigDecimal getPaidOut() { return paidOut; }

  /** <code>paid_out</code> in minor units: a whole number. */
  public BigInteger getPaidOutUnits() { return paidOutUnits; }

  /** How much of <code>revoked</code> was charged back, less reversed chargebacks. Absent: 0. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getChargedBack() { return chargedBack; }

  /** <code>charged_back</code> in minor units: a whole number. */
  public BigInteger getChargedBackUnits() { return chargedBackUnits; }

  /** The sum of the customers' posted balances below 0 before the period, without its sign. Credit in grants lowers
   * it, unlike <code>opening_debt</code>. Absent: 0, or these are sums by code, child or day. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getOpeningOwed() { return openingOwed; }

  /** <code>opening_owed</code> in minor units: a whole number. */
  public BigInteger getOpeningOwedUnits() { return openingOwedUnits; }

  /** The same at the end of the period. A decimal of the ledger, such as "5.00". */
  public BigDecimal getClosingOwed() { return closingOwed; }

  /** <code>closing_owed</code> in minor units: a whole number. */
  public BigInteger getClosingOwedUnits() { return closingOwedUnits; }

  /** How much of <code>transferred_in</code> were balances from another system, less their corrections and the
   * debts from there. It can be below 0. Absent: 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getOpeningBalances() { return openingBalances; }

  /** <code>opening_balances</code> in minor units: a whole number. */
  public BigInteger getOpeningBalancesUnits() { return openingBalancesUnits; }

  /** What charges could not book because the debt limit was reached. It is in no other column and in no balance,
   * and a refund does not lower it. Absent: 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getUncharged() { return uncharged; }

  /** <code>uncharged</code> in minor units: a whole number. */
  public BigInteger getUnchargedUnits() { return unchargedUnits; }

  /** What customers owed before the period: the sum of their balances that are below 0 without the credit in their
   * grants. Absent: 0, or these are sums by code, child or day. A decimal of the ledger, such as "5.00". */
  public BigDecimal getOpeningDebt() { return openingDebt; }

  /** <code>opening_debt</code> in minor units: a whole number. */
  public BigInteger getOpeningDebtUnits() { return openingDebtUnits; }

  /** The same at the end of the period. What customers have is <code>closing</code> plus this. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getClosingDebt() { return closingDebt; }

  /** <code>closing_debt</code> in minor units: a whole number. */
  public BigInteger getClosingDebtUnits() { return closingDebtUnits; }

  /** Debt that was written off, less reversals. It can be below 0. Absent: 0. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getWrittenOff() { return writtenOff; }

  /** <code>written_off</code> in minor units: a whole number. */
  public BigInteger getWrittenOffUnits() { return writtenOffUnits; }
}
