// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;

/** Entry is the immutable record of an operation that took effect. */
public final class Entry extends Model {
  @SerializedName("account") private String account;
  @SerializedName("sequence") private long sequence;
  @SerializedName("log_time") private Instant logTime;
  @SerializedName("kind") private String kind;
  @SerializedName("operation_id") private String operationId;
  @SerializedName("debit_account") private String debitAccount;
  @SerializedName("credit_account") private String creditAccount;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("debit_posted") private BigDecimal debitPosted;
  @SerializedName("debit_posted_units") private BigInteger debitPostedUnits;
  @SerializedName("credit_posted") private BigDecimal creditPosted;
  @SerializedName("credit_posted_units") private BigInteger creditPostedUnits;
  @SerializedName("event_time") private Instant eventTime;
  @SerializedName("code") private long code;
  @SerializedName("reference") private String reference;
  @SerializedName("hold") private HoldChange hold;
  @SerializedName("asked") private BigDecimal asked;
  @SerializedName("asked_units") private BigInteger askedUnits;
  @SerializedName("reversed_sequence") private long reversedSequence;
  @SerializedName("caps") private List<VelocityCap> caps = List.of();
  @SerializedName("ledger") private String ledger;
  @SerializedName("scale") private long scale;
  @SerializedName("asset") private String asset;
  @SerializedName("limits") private LimitsAfter limits;
  @SerializedName("freeze") private FreezeAfter freeze;
  @SerializedName("low_balance") private LowBalanceAfter lowBalance;
  @SerializedName("top_up") private TopUpChange topUp;
  @SerializedName("top_up_policy") private SetTopUpPolicy topUpPolicy;
  @SerializedName("due_time") private Instant dueTime;
  @SerializedName("parts") private List<GrantPart> parts = List.of();
  @SerializedName("grant") private GrantChange grant;
  @SerializedName("overrun") private boolean overrun;
  @SerializedName("excess") private BigDecimal excess;
  @SerializedName("excess_units") private BigInteger excessUnits;
  @SerializedName("spenders") private List<String> spenders = List.of();
  @SerializedName("payer") private String payer;
  @SerializedName("parent") private String parent;
  @SerializedName("allowance") private SetAllowance allowance;
  @SerializedName("calendar_caps") private List<CalendarCap> calendarCaps = List.of();
  @SerializedName("alert") private CalendarCapUse alert;
  @SerializedName("code_name") private String codeName;
  @SerializedName("caller") private String caller;
  @SerializedName("chargeback") private ChargebackRecord chargeback;
  @SerializedName("disputed") private BigDecimal disputed;
  @SerializedName("disputed_units") private BigInteger disputedUnits;
  @SerializedName("reverses_payout") private boolean reversesPayout;
  @SerializedName("debit_restricted") private BigDecimal debitRestricted;
  @SerializedName("debit_restricted_units") private BigInteger debitRestrictedUnits;
  @SerializedName("credit_restricted") private BigDecimal creditRestricted;
  @SerializedName("credit_restricted_units") private BigInteger creditRestrictedUnits;
  @SerializedName("allowance_alert") private AllowanceAlert allowanceAlert;
  @SerializedName("only") private List<String> only = List.of();
  @SerializedName("only_numbers") private List<Long> onlyNumbers = List.of();
  @SerializedName("cap") private CalendarCapUse cap;
  @SerializedName("refusing_cap") private RefusingCap refusingCap;
  @SerializedName("group_place") private String groupPlace;
  @SerializedName("opening_balance") private boolean openingBalance;
  @SerializedName("inherited_code") private Long inheritedCode;
  @SerializedName("inherited_code_name") private String inheritedCodeName;
  @SerializedName("other_debt") private BigDecimal otherDebt;
  @SerializedName("other_debt_units") private BigInteger otherDebtUnits;
  @SerializedName("label_keys") private LabelKeys labelKeys;
  @SerializedName("uncharged") private BigDecimal uncharged;
  @SerializedName("uncharged_units") private BigInteger unchargedUnits;
  @SerializedName("held_back") private TopUpHeldBack heldBack;
  @SerializedName("pauses_top_ups") private boolean pausesTopUps;
  @SerializedName("charged_hold") private String chargedHold;
  @SerializedName("unpaid") private BigDecimal unpaid;
  @SerializedName("unpaid_units") private BigInteger unpaidUnits;
  @SerializedName("write_off") private boolean writeOff;
  @SerializedName("bad_debt") private BigDecimal badDebt;
  @SerializedName("bad_debt_units") private BigInteger badDebtUnits;
  @SerializedName("renewal") private boolean renewal;

  /** The account that the entry is about: the subaccount that spent, the sender of a transfer, or else the
   * customer. */
  public String getAccount() { return account; }

  /** Position in the journal, from 1, without gaps. */
  public long getSequence() { return sequence; }

  /** Log time. */
  public Instant getLogTime() { return logTime; }

  /** What it records. Known values: credit, debit, transfer, ledger_created, account_created, limits_set,
   * frozen_set, account_closed, hold_created, hold_captured, hold_voided, hold_extended, hold_expired, up_to,
   * reversal, velocity_set, low_balance_set, low_balance, top_up_policy_set, top_up_opened, top_up_leased,
   * top_up_succeeded, top_up_declined, top_up_unknown, top_up_cancelled, grant_created, grant_extended,
   * grant_revoked, grant_expired, allowance_set, allowance_granted, grant_carried, cap_alert, debt_paid,
   * payout, chargeback, grant_scheduled, grant_started, grant_ending, allowance_alert, code_caps_set,
   * cap_extra_added, cap_refused, labels_set, balance_recovered, top_up_held_back, past_payment. */
  public String getKind() { return kind; }

  /** The operation's id. */
  public String getOperationId() { return operationId; }

  /** The account that was debited; empty if none was. */
  public String getDebitAccount() { return debitAccount; }

  /** The account that was credited, or the one that the entry is about. */
  public String getCreditAccount() { return creditAccount; }

  /** An amount; 0 for entries without an amount. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** Posted balance of the debited account right after. A decimal of the ledger, such as "5.00". */
  public BigDecimal getDebitPosted() { return debitPosted; }

  /** <code>debit_posted</code> in minor units: a whole number. */
  public BigInteger getDebitPostedUnits() { return debitPostedUnits; }

  /** Posted balance of the credited account right after. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCreditPosted() { return creditPosted; }

  /** <code>credit_posted</code> in minor units: a whole number. */
  public BigInteger getCreditPostedUnits() { return creditPostedUnits; }

  /** The caller's event time; if absent: not given. */
  public Instant getEventTime() { return eventTime; }

  /** The caller's code. */
  public long getCode() { return code; }

  /** The caller's reference. */
  public String getReference() { return reference; }

  public HoldChange getHold() { return hold; }

  /** Up-to transfers, extra room, a cap's refusal, and a past payment: the requested amount. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getAsked() { return asked; }

  /** <code>asked</code> in minor units: a whole number. */
  public BigInteger getAskedUnits() { return askedUnits; }

  /** Reversals: sequence number of the entry that was reversed. */
  public long getReversedSequence() { return reversedSequence; }

  /** Caps set: the rolling caps of that list after the change. */
  public List<VelocityCap> getCaps() { return caps; }

  /** The ledger of its accounts. */
  public String getLedger() { return ledger; }

  /** Scale of all amounts in it: decimal places of a minor unit. */
  public long getScale() { return scale; }

  /** Ledger created: what it counts. */
  public String getAsset() { return asset; }

  public LimitsAfter getLimits() { return limits; }

  public FreezeAfter getFreeze() { return freeze; }

  public LowBalanceAfter getLowBalance() { return lowBalance; }

  public TopUpChange getTopUp() { return topUp; }

  public SetTopUpPolicy getTopUpPolicy() { return topUpPolicy; }

  /** Expiries and renewals: the instant from which the entry counts. It may be earlier than <code>log_time</code>.
   * If absent: it counts from <code>log_time</code>. */
  public Instant getDueTime() { return dueTime; }

  /** The grants that paid the amount, that a hold pinned or released, that a refund went back to, or that a
   * rollover came from. What they do not cover of the amount is plain balance. */
  public List<GrantPart> getParts() { return parts; }

  public GrantChange getGrant() { return grant; }

  /** The debit or transfer was allowed to overrun. */
  public boolean getOverrun() { return overrun; }

  /** A capture above its hold: the amount of the next entry, which books the rest. An amount. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getExcess() { return excess; }

  /** <code>excess</code> in minor units: a whole number. */
  public BigInteger getExcessUnits() { return excessUnits; }

  /** If an account with a parent spent the money, or a refund gives it back: that account, then its ancestors
   * without the root. The entry is in the statement of each. */
  public List<String> getSpenders() { return spenders; }

  /** If there are <code>spenders</code>: their root, which is the debited or the credited account. */
  public String getPayer() { return payer; }

  /** Account opened: its parent, if it has one. */
  public String getParent() { return parent; }

  public SetAllowance getAllowance() { return allowance; }

  /** Caps set: the calendar caps of that list after the change. */
  public List<CalendarCap> getCalendarCaps() { return calendarCaps; }

  public CalendarCapUse getAlert() { return alert; }

  /** The name that <code>code</code> has now; empty if it has none. It is looked up when the entry is read, and is
   * no part of the entry's history. */
  public String getCodeName() { return codeName; }

  /** Who asked for it, as the leader has authenticated them: "token:NAME", "cert:NAME", or "console:PERSON".
   * Without TLS it is "anonymous". What Ballast does by itself, such as an expiry, has "system", and what a
   * restore does has "restore". Empty: the entry is older than cluster version 4. "unknown": its operation was
   * under way while that version was raised. */
  public String getCaller() { return caller; }

  public ChargebackRecord getChargeback() { return chargeback; }

  /** What the entry added to the account's debt from chargebacks. It is negative if such debt was paid or
   * cancelled. Absent: nothing. A decimal of the ledger, such as "5.00". */
  public BigDecimal getDisputed() { return disputed; }

  /** <code>disputed</code> in minor units: a whole number. */
  public BigInteger getDisputedUnits() { return disputedUnits; }

  /** Present and true if this is the reversal of a payout. */
  public boolean getReversesPayout() { return reversesPayout; }

  /** What the debited account has left of credit for certain codes right after. Absent: none. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getDebitRestricted() { return debitRestricted; }

  /** <code>debit_restricted</code> in minor units: a whole number. */
  public BigInteger getDebitRestrictedUnits() { return debitRestrictedUnits; }

  /** The same for the credited account. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCreditRestricted() { return creditRestricted; }

  /** <code>credit_restricted</code> in minor units: a whole number. */
  public BigInteger getCreditRestrictedUnits() { return creditRestrictedUnits; }

  public AllowanceAlert getAllowanceAlert() { return allowanceAlert; }

  /** Entries about caps for certain codes: those codes, each by its name or else its number. */
  public List<String> getOnly() { return only; }

  /** The numbers of these codes, which stay the same when a code is renamed. */
  public List<Long> getOnlyNumbers() { return onlyNumbers; }

  public CalendarCapUse getCap() { return cap; }

  public RefusingCap getRefusingCap() { return refusingCap; }

  /** Where its operation stood in an atomic group. Automatic entries, and the second one of an overrun, lie between
   * those that have it. Absent: it was in none, or the entry is older than cluster version 4. Known values:
   * first, middle, last. */
  public String getGroupPlace() { return groupPlace; }

  /** Present and true if this credit, debit or new grant books a balance from another system, also as an
   * allowance's period, and on the reversal of such an entry. It is neither a sale nor usage. */
  public boolean getOpeningBalance() { return openingBalance; }

  /** A capture, its overrun or a reversal without a <code>code</code>: the code of its hold or charge, under which
   * reports count it. 0 if that has none. Absent for other entries, and if the entry of that hold or charge has
   * expired. */
  public Long getInheritedCode() { return inheritedCode; }

  /** The name that <code>inherited_code</code> has now. Absent: it has none. */
  public String getInheritedCodeName() { return inheritedCodeName; }

  /** What a new grant has paid of debt that no charge made, such as an overdraft from a transfer. An amount. It is
   * negative if the refund of that grant brings the debt back. Absent: nothing. A decimal of the ledger, such
   * as "5.00". */
  public BigDecimal getOtherDebt() { return otherDebt; }

  /** <code>other_debt</code> in minor units: a whole number. */
  public BigInteger getOtherDebtUnits() { return otherDebtUnits; }

  public LabelKeys getLabelKeys() { return labelKeys; }

  /** The part of a charge's cost that the debt limit did not cover. It is present, even as 0, on the capture or
   * debit with which a charge begins. The cost is the sum of <code>amount</code>, <code>excess</code> and
   * <code>uncharged</code>. A decimal of the ledger, such as "5.00". */
  public BigDecimal getUncharged() { return uncharged; }

  /** <code>uncharged</code> in minor units: a whole number. */
  public BigInteger getUnchargedUnits() { return unchargedUnits; }

  public TopUpHeldBack getHeldBack() { return heldBack; }

  /** Present and true if this chargeback or refund has paused the account's top-ups. Absent in an entry that is
   * older than cluster version 13. */
  public boolean getPausesTopUps() { return pausesTopUps; }

  /** The debit of a charge whose hold was not open: the id of that hold. Before cluster version 14, it is absent,
   * and such a debit has that id as its reference unless the caller gave one. */
  public String getChargedHold() { return chargedHold; }

  /** What the entry added to the account's debt that is delivered and unpaid. That is what charges owe beyond the
   * overdraft, and it is earned when it is paid. It is negative if such debt was paid, refunded or written off.
   * The account is the debited one of a debit, a capture, a chargeback or the reversal of a write-off, and
   * otherwise the credited one. Absent: nothing. A decimal of the ledger, such as "5.00". */
  public BigDecimal getUnpaid() { return unpaid; }

  /** <code>unpaid</code> in minor units: a whole number. */
  public BigInteger getUnpaidUnits() { return unpaidUnits; }

  /** Present and true if this credit writes off debt, and on the reversals of such a credit. No money was paid or
   * returned. A reversal by "system" follows a refund or a won dispute. */
  public boolean getWriteOff() { return writeOff; }

  /** The part of a write-off or of its reversal that the books had as receivable. Absent: nothing. A decimal of the
   * ledger, such as "5.00". */
  public BigDecimal getBadDebt() { return badDebt; }

  /** <code>bad_debt</code> in minor units: a whole number. */
  public BigInteger getBadDebtUnits() { return badDebtUnits; }

  /** Present and true if the calendar, and no caller, has begun an allowance's period with this grant. Absent in an
   * entry that is older than cluster version 14. */
  public boolean getRenewal() { return renewal; }
}
