// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** The request of <code>getStatement</code>. */
public final class GetStatementParams extends Params {
  private GetStatementParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder(String account) { return new Builder().setAccount(account); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public String getAccount() { return get("account"); }
  public Long getBeforeSequence() { return get("before_sequence"); }
  public Long getPageSize() { return get("page_size"); }
  public String getConsistency() { return get("consistency"); }
  public Long getAfterSequence() { return get("after_sequence"); }
  public Instant getFromTime() { return get("from_time"); }
  public Instant getUntilTime() { return get("until_time"); }
  public Boolean getForward() { return get("forward"); }
  public String getCode() { return get("code"); }
  public String getReference() { return get("reference"); }
  public List<String> getKinds() { return get("kinds"); }
  public Boolean getIncoming() { return get("incoming"); }
  public Boolean getInheritedReference() { return get("inherited_reference"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The account. */
    public Builder setAccount(String value) { return set("account", value); }

    /** Only entries with a sequence number below this. 0: from the newest. */
    public Builder setBeforeSequence(long value) { return set("before_sequence", value); }

    /** 1 to 1,000; 0: 100. */
    public Builder setPageSize(long value) { return set("page_size", value); }

    /** How fresh the answer must be. Known values: linearizable, stale. */
    public Builder setConsistency(String value) { return set("consistency", value); }

    /** Only entries with a sequence number above this. 0: from the first. */
    public Builder setAfterSequence(long value) { return set("after_sequence", value); }

    /** Only entries that count from this instant or a later one. If absent: from the first. An entry counts from its
     * due_time if it has one, and otherwise from its log_time. Several may have the same instant; the order of
     * entries is that of their sequence numbers. */
    public Builder setFromTime(Instant value) { return set("from_time", value); }

    /** Only entries that count from before this instant. If absent: to the newest. */
    public Builder setUntilTime(Instant value) { return set("until_time", value); }

    /** Oldest first. */
    public Builder setForward(boolean value) { return set("forward", value); }

    /** Only entries with this code: its name or its number. 0 selects the entries without a code. As in reports, a
     * capture or a refund without a code counts under that of its hold or charge. */
    public Builder setCode(String value) { return set("code", value); }

    /** Only entries with exactly this reference. */
    public Builder setReference(String value) { return set("reference", value); }

    /** Only entries of these kinds. Known values: credit, debit, transfer, ledger_created, account_created,
     * limits_set, frozen_set, account_closed, hold_created, hold_captured, hold_voided, hold_extended,
     * hold_expired, up_to, reversal, velocity_set, low_balance_set, low_balance, top_up_policy_set,
     * top_up_opened, top_up_leased, top_up_succeeded, top_up_declined, top_up_unknown, top_up_cancelled,
     * grant_created, grant_extended, grant_revoked, grant_expired, allowance_set, allowance_granted,
     * grant_carried, cap_alert, debt_paid, payout, chargeback, grant_scheduled, grant_started, grant_ending,
     * allowance_alert, code_caps_set, cap_extra_added, cap_refused, labels_set, balance_recovered,
     * top_up_held_back, past_payment. */
    public Builder setKinds(List<String> value) { return set("kinds", value); }

    /** Only entries that bring money into the account. */
    public Builder setIncoming(boolean value) { return set("incoming", value); }

    /** With <code>reference</code>: also the later entries of a hold that has it, if they have none, and the refunds
     * of charges that have it. */
    public Builder setInheritedReference(boolean value) { return set("inherited_reference", value); }

    public GetStatementParams build() { return new GetStatementParams(fields()); }
  }
}
