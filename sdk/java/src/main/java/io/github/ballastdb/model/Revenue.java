// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;

/** Revenue is the revenue report for one currency. */
public final class Revenue extends Model {
  @SerializedName("currency") private String currency;
  @SerializedName("scale") private long scale;
  @SerializedName("units") private boolean units;
  @SerializedName("opening") private BigDecimal opening;
  @SerializedName("opening_units") private BigInteger openingUnits;
  @SerializedName("sold") private BigDecimal sold;
  @SerializedName("sold_units") private BigInteger soldUnits;
  @SerializedName("earned") private BigDecimal earned;
  @SerializedName("earned_units") private BigInteger earnedUnits;
  @SerializedName("breakage") private BigDecimal breakage;
  @SerializedName("breakage_units") private BigInteger breakageUnits;
  @SerializedName("returned") private BigDecimal returned;
  @SerializedName("returned_units") private BigInteger returnedUnits;
  @SerializedName("revoked") private BigDecimal revoked;
  @SerializedName("revoked_units") private BigInteger revokedUnits;
  @SerializedName("paid_out") private BigDecimal paidOut;
  @SerializedName("paid_out_units") private BigInteger paidOutUnits;
  @SerializedName("charged_back") private BigDecimal chargedBack;
  @SerializedName("charged_back_units") private BigInteger chargedBackUnits;
  @SerializedName("transferred_in") private BigDecimal transferredIn;
  @SerializedName("transferred_in_units") private BigInteger transferredInUnits;
  @SerializedName("transferred_out") private BigDecimal transferredOut;
  @SerializedName("transferred_out_units") private BigInteger transferredOutUnits;
  @SerializedName("added") private BigDecimal added;
  @SerializedName("added_units") private BigInteger addedUnits;
  @SerializedName("closing") private BigDecimal closing;
  @SerializedName("closing_units") private BigInteger closingUnits;
  @SerializedName("opening_receivable") private BigDecimal openingReceivable;
  @SerializedName("opening_receivable_units") private BigInteger openingReceivableUnits;
  @SerializedName("closing_receivable") private BigDecimal closingReceivable;
  @SerializedName("closing_receivable_units") private BigInteger closingReceivableUnits;
  @SerializedName("opening_disputed") private BigDecimal openingDisputed;
  @SerializedName("opening_disputed_units") private BigInteger openingDisputedUnits;
  @SerializedName("closing_disputed") private BigDecimal closingDisputed;
  @SerializedName("closing_disputed_units") private BigInteger closingDisputedUnits;
  @SerializedName("closing_ending") private BigDecimal closingEnding;
  @SerializedName("closing_ending_units") private BigInteger closingEndingUnits;
  @SerializedName("opening_balances") private BigDecimal openingBalances;
  @SerializedName("opening_balances_units") private BigInteger openingBalancesUnits;
  @SerializedName("opening_unpaid") private BigDecimal openingUnpaid;
  @SerializedName("opening_unpaid_units") private BigInteger openingUnpaidUnits;
  @SerializedName("closing_unpaid") private BigDecimal closingUnpaid;
  @SerializedName("closing_unpaid_units") private BigInteger closingUnpaidUnits;
  @SerializedName("written_off") private BigDecimal writtenOff;
  @SerializedName("written_off_units") private BigInteger writtenOffUnits;
  @SerializedName("bad_debt") private BigDecimal badDebt;
  @SerializedName("bad_debt_units") private BigInteger badDebtUnits;

  /** A code of ISO 4217, or else the ledger's asset. */
  public String getCurrency() { return currency; }

  /** Scale of the amounts below: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** True: the ledger's asset is no currency, so this row counts credit without a price in units. */
  public boolean getUnits() { return units; }

  /** The deferred value before the period: what customers had paid for the credit that they had. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getOpening() { return opening; }

  /** <code>opening</code> in minor units: a whole number. */
  public BigInteger getOpeningUnits() { return openingUnits; }

  /** What customers paid for credits, top-ups, grants and periods of allowances. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getSold() { return sold; }

  /** <code>sold</code> in minor units: a whole number. */
  public BigInteger getSoldUnits() { return soldUnits; }

  /** The value of what was used, less refunds. Use of an overdraft counts when it happens, and use beyond it when
   * it is paid. A decimal of the ledger, such as "5.00". */
  public BigDecimal getEarned() { return earned; }

  /** <code>earned</code> in minor units: a whole number. */
  public BigInteger getEarnedUnits() { return earnedUnits; }

  /** The value of what expired, less what was charged back of that. A decimal of the ledger, such as "5.00". */
  public BigDecimal getBreakage() { return breakage; }

  /** <code>breakage</code> in minor units: a whole number. */
  public BigInteger getBreakageUnits() { return breakageUnits; }

  /** The sum of the next three. A decimal of the ledger, such as "5.00". */
  public BigDecimal getReturned() { return returned; }

  /** <code>returned</code> in minor units: a whole number. */
  public BigInteger getReturnedUnits() { return returnedUnits; }

  /** The value of revoked grants, and reversed credits. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRevoked() { return revoked; }

  /** <code>revoked</code> in minor units: a whole number. */
  public BigInteger getRevokedUnits() { return revokedUnits; }

  /** Payouts, less their reversals. A decimal of the ledger, such as "5.00". */
  public BigDecimal getPaidOut() { return paidOut; }

  /** <code>paid_out</code> in minor units: a whole number. */
  public BigInteger getPaidOutUnits() { return paidOutUnits; }

  /** Chargebacks, less their reversals. A decimal of the ledger, such as "5.00". */
  public BigDecimal getChargedBack() { return chargedBack; }

  /** <code>charged_back</code> in minor units: a whole number. */
  public BigInteger getChargedBackUnits() { return chargedBackUnits; }

  /** Money from other accounts, at face value, and <code>opening_balances</code>. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getTransferredIn() { return transferredIn; }

  /** <code>transferred_in</code> in minor units: a whole number. */
  public BigInteger getTransferredInUnits() { return transferredInUnits; }

  /** Money to other accounts, at face value. A decimal of the ledger, such as "5.00". */
  public BigDecimal getTransferredOut() { return transferredOut; }

  /** <code>transferred_out</code> in minor units: a whole number. */
  public BigInteger getTransferredOutUnits() { return transferredOutUnits; }

  /** The value that free or discounted credit gained, because a grant paid for a transfer. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getAdded() { return added; }

  /** <code>added</code> in minor units: a whole number. */
  public BigInteger getAddedUnits() { return addedUnits; }

  /** The deferred value at the end of the period. A decimal of the ledger, such as "5.00". */
  public BigDecimal getClosing() { return closing; }

  /** <code>closing</code> in minor units: a whole number. */
  public BigInteger getClosingUnits() { return closingUnits; }

  /** What customers owed before the period, without <code>opening_disputed</code> and <code>opening_unpaid</code>.
   * A decimal of the ledger, such as "5.00". */
  public BigDecimal getOpeningReceivable() { return openingReceivable; }

  /** <code>opening_receivable</code> in minor units: a whole number. */
  public BigInteger getOpeningReceivableUnits() { return openingReceivableUnits; }

  /** The same at the end of the period. A decimal of the ledger, such as "5.00". */
  public BigDecimal getClosingReceivable() { return closingReceivable; }

  /** <code>closing_receivable</code> in minor units: a whole number. */
  public BigInteger getClosingReceivableUnits() { return closingReceivableUnits; }

  /** What customers owed for chargebacks before the period. It is earned only when it is paid. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getOpeningDisputed() { return openingDisputed; }

  /** <code>opening_disputed</code> in minor units: a whole number. */
  public BigInteger getOpeningDisputedUnits() { return openingDisputedUnits; }

  /** The same at the end of the period. A decimal of the ledger, such as "5.00". */
  public BigDecimal getClosingDisputed() { return closingDisputed; }

  /** <code>closing_disputed</code> in minor units: a whole number. */
  public BigInteger getClosingDisputedUnits() { return closingDisputedUnits; }

  /** The part of <code>closing</code> that expired at the instant at which the period ended. It is breakage of the
   * next period. Absent: none, or the period is not over. A decimal of the ledger, such as "5.00". */
  public BigDecimal getClosingEnding() { return closingEnding; }

  /** <code>closing_ending</code> in minor units: a whole number. */
  public BigInteger getClosingEndingUnits() { return closingEndingUnits; }

  /** How much of <code>transferred_in</code> were balances from another system, less their corrections and the
   * debts from there. It can be below 0. Absent: 0. A decimal of the ledger, such as "5.00". */
  public BigDecimal getOpeningBalances() { return openingBalances; }

  /** <code>opening_balances</code> in minor units: a whole number. */
  public BigInteger getOpeningBalancesUnits() { return openingBalancesUnits; }

  /** What was delivered and unpaid before the period: what charges owed beyond the overdraft, at face value. It is
   * earned only when it is paid, at the value of what pays it. Absent: 0. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getOpeningUnpaid() { return openingUnpaid; }

  /** <code>opening_unpaid</code> in minor units: a whole number. */
  public BigInteger getOpeningUnpaidUnits() { return openingUnpaidUnits; }

  /** The same at the end of the period. A decimal of the ledger, such as "5.00". */
  public BigDecimal getClosingUnpaid() { return closingUnpaid; }

  /** <code>closing_unpaid</code> in minor units: a whole number. */
  public BigInteger getClosingUnpaidUnits() { return closingUnpaidUnits; }

  /** All debt that was written off, less reversals, at face value. Absent: 0. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getWrittenOff() { return writtenOff; }

  /** <code>written_off</code> in minor units: a whole number. */
  public BigInteger getWrittenOffUnits() { return writtenOffUnits; }

  /** The part of <code>written_off</code> that was receivable. It is an expense. Absent: 0. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getBadDebt() { return badDebt; }

  /** <code>bad_debt</code> in minor units: a whole number. */
  public BigInteger getBadDebtUnits() { return badDebtUnits; }
}
