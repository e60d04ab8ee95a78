// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Instant;
import java.util.List;

/** Result is the final answer to one attempt of one operation. */
public final class Result extends Model {
  @SerializedName("code") private String code;
  @SerializedName("replayed") private boolean replayed;
  @SerializedName("attempt") private long attempt;
  @SerializedName("sequence") private long sequence;
  @SerializedName("debit_posted") private BigDecimal debitPosted;
  @SerializedName("debit_posted_units") private BigInteger debitPostedUnits;
  @SerializedName("credit_posted") private BigDecimal creditPosted;
  @SerializedName("credit_posted_units") private BigInteger creditPostedUnits;
  @SerializedName("available") private BigDecimal available;
  @SerializedName("available_units") private BigInteger availableUnits;
  @SerializedName("asked") private BigDecimal asked;
  @SerializedName("asked_units") private BigInteger askedUnits;
  @SerializedName("account") private String account;
  @SerializedName("failed_member") private long failedMember;
  @SerializedName("amount") private BigDecimal amount;
  @SerializedName("amount_units") private BigInteger amountUnits;
  @SerializedName("version") private long version;
  @SerializedName("answered_at") private Instant answeredAt;
  @SerializedName("cap") private RefusingCap cap;
  @SerializedName("restricted") private BigDecimal restricted;
  @SerializedName("restricted_units") private BigInteger restrictedUnits;
  @SerializedName("next_allowance_at") private Instant nextAllowanceAt;
  @SerializedName("uncharged") private BigDecimal uncharged;
  @SerializedName("uncharged_units") private BigInteger unchargedUnits;
  @SerializedName("top_up_open") private boolean topUpOpen;
  @SerializedName("effect") private Effect effect;
  @SerializedName("dropped_terms") private List<String> droppedTerms = List.of();

  /** The outcome. Known values: applied, invalid, conflict, superseded, too_old, too_early, group_refused,
   * unknown_ledger, unknown_account, ledger_exists, account_exists, ledger_mismatch, account_closed,
   * account_frozen, insufficient_funds, ceiling_exceeded, overflow, not_empty, limit_reached, unknown_hold,
   * hold_exists, hold_captured, hold_voided, hold_expired, exceeds_hold, same_account, version_mismatch,
   * velocity_exceeded, unknown_entry, not_reversible, already_reversed, exceeds_entry, unknown_top_up,
   * top_up_ended, top_up_leased, top_up_open, entry_expired, bound_exceeded, unknown_grant, grant_exists,
   * grant_ended, too_many_grants, spends_grants, has_parent, has_children, too_many_levels, exceeds_grant,
   * not_a_payment, exceeds_payment, currency_mismatch, price_needed, restricted_credit, too_many_allowances,
   * unknown_cap, too_many_caps, daily_limit_exceeded, hold_reserved, allowance_off, incomplete_terms,
   * conflicting_terms, label_mismatch, too_many_labels, hold_mismatch, hold_in_parts, refund_too_late,
   * drops_terms, top_up_policy_off, forfeits_credit, part_of_group, top_up_too_small, allowance_exists,
   * final_decline, exceeds_debt. */
  public String getCode() { return code; }

  /** True if the operation was answered before this request, and this repeats that answer. */
  public boolean getReplayed() { return replayed; }

  /** The attempt that this answer belongs to. If the operation took effect under another attempt, it is that
   * attempt. If only an entry from before cluster version 3 has the id, it is the attempt of the retry. */
  public long getAttempt() { return attempt; }

  /** APPLIED: the entry's sequence number, from 1. CONFLICT: the sequence number of the operation that used the id,
   * or 0 if that was refused. Otherwise 0, as for a charge of 0 that had no hold to void. */
  public long getSequence() { return sequence; }

  /** APPLIED: posted balance of the debited account right after the operation. For a credit, that is the system
   * account. For operations on holds, and those on top-ups that move nothing, it is the hold's or top-up's
   * account. 0 for operations on one account without an amount. A decimal of the ledger, such as "5.00". */
  public BigDecimal getDebitPosted() { return debitPosted; }

  /** <code>debit_posted</code> in minor units: a whole number. */
  public BigInteger getDebitPostedUnits() { return debitPostedUnits; }

  /** APPLIED: posted balance of the credited account right after the operation. For a debit, that is the system
   * account. For operations on one account without an amount, it is that account. 0 if <code>amount</code> is
   * set. A decimal of the ledger, such as "5.00". */
  public BigDecimal getCreditPosted() { return creditPosted; }

  /** <code>credit_posted</code> in minor units: a whole number. */
  public BigInteger getCreditPostedUnits() { return creditPostedUnits; }

  /** APPLIED: <code>available</code> right after the operation, or the current value if the id was only found in
   * history. It is that of the debited account for a debit or transfer, the credited one for a credit, the
   * account of a hold or top-up, and otherwise the named account. INSUFFICIENT_FUNDS: what was available (for
   * SetLimits, the balance minus holds). CEILING_EXCEEDED: the room left below the ceiling. EXCEEDS_HOLD: what
   * is still held. VELOCITY_EXCEEDED: the room left by the caps. EXCEEDS_ENTRY: what the entry moved.
   * BOUND_EXCEEDED: what the bound allows. EXCEEDS_GRANT: what is left of the grant. A decimal of the ledger,
   * such as "5.00". */
  public BigDecimal getAvailable() { return available; }

  /** <code>available</code> in minor units: a whole number. */
  public BigInteger getAvailableUnits() { return availableUnits; }

  /** Refusals that compare an amount: the requested amount. A decimal of the ledger, such as "5.00". */
  public BigDecimal getAsked() { return asked; }

  /** <code>asked</code> in minor units: a whole number. */
  public BigInteger getAskedUnits() { return askedUnits; }

  /** The account that a refusal is about, or the account of the hold or top-up that it is about. EXCEEDS_ENTRY: the
   * account whose version a reversal checks. GetOperation leaves it empty if the account does not exist. If an
   * account with a parent spends, it is the level that refused. */
  public String getAccount() { return account; }

  /** GROUP_REFUSED: the position in the group, from 0, of the operation that was refused for a reason of its own. */
  public long getFailedMember() { return failedMember; }

  /** APPLIED: the amount that was held, captured, released by a void, or moved by an up-to transfer, a bounded
   * change, a reversal, a revocation, a payout, a chargeback or a successful top-up. For an extension, the
   * amount held; for a lease, the amount to charge. For a charge, what was booked. Otherwise 0. A decimal of
   * the ledger, such as "5.00". */
  public BigDecimal getAmount() { return amount; }

  /** <code>amount</code> in minor units: a whole number. */
  public BigInteger getAmountUnits() { return amountUnits; }

  /** VERSION_MISMATCH: the version that the account has. */
  public long getVersion() { return version; }

  /** If <code>replayed</code>: when the answer was first given, log time. */
  public Instant getAnsweredAt() { return answeredAt; }

  public RefusingCap getCap() { return cap; }

  /** APPLIED: what is left of credit for certain codes. It belongs to the same account as <code>available</code>,
   * or to its root, and is as recent as that. Absent: none. A decimal of the ledger, such as "5.00". */
  public BigDecimal getRestricted() { return restricted; }

  /** <code>restricted</code> in minor units: a whole number. */
  public BigInteger getRestrictedUnits() { return restrictedUnits; }

  /** INSUFFICIENT_FUNDS: when an allowance next brings credit that could pay. Absent: none will. */
  public Instant getNextAllowanceAt() { return nextAllowanceAt; }

  /** APPLIED: the part of a charge's cost that was not booked. Absent: nothing. A decimal of the ledger, such as
   * "5.00". */
  public BigDecimal getUncharged() { return uncharged; }

  /** <code>uncharged</code> in minor units: a whole number. */
  public BigInteger getUnchargedUnits() { return unchargedUnits; }

  /** A refused attempt to spend: the account that pays has an open top-up, which this refusal may have opened. Ask
   * the customer to wait instead of paying again. A repeated answer has the current value. Absent: it has none,
   * or its top-ups are stopped. */
  public boolean getTopUpOpen() { return topUpOpen; }

  public Effect getEffect() { return effect; }

  /** DROPS_TERMS: the terms that the operation would have removed, as in Effect.removed. A rolling cap is named
   * "caps", and the alerts of any cap "alerts". */
  public List<String> getDroppedTerms() { return droppedTerms; }
}
