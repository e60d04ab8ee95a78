// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The request of <code>watch</code>. */
public final class WatchParams extends Params {
  private WatchParams(Map<String, Object> fields) { super(fields); }

  public static Builder builder() { return new Builder(); }

  public Builder toBuilder() { return copyTo(new Builder()); }

  public Long getAfterSequence() { return get("after_sequence"); }
  public String getAfterLink() { return get("after_link"); }
  public Boolean getFromNow() { return get("from_now"); }
  public Duration getHeartbeat() { return get("heartbeat"); }
  public String getLedger() { return get("ledger"); }
  public List<String> getAccounts() { return get("accounts"); }
  public List<String> getKinds() { return get("kinds"); }
  public List<String> getCodes() { return get("codes"); }

  public static final class Builder extends Params.Builder<Builder> {
    private Builder() {}

    /** The position: the sequence number of the last entry that the caller has seen. 0: start with the first entry.
     * If the member has not reached the position yet, it waits. */
    public Builder setAfterSequence(long value) { return set("after_sequence", value); }

    /** WatchResponse.link of that position, so that a position in another history (another cluster, or one that was
     * restored from an older backup) is refused. 0: not compared. */
    public Builder setAfterLink(String value) { return set("after_link", value); }

    /** Stream only new entries: the position is the member's newest entry. Cannot be combined with after_sequence. */
    public Builder setFromNow(boolean value) { return set("from_now", value); }

    /** A duration, 100 ms to 60 s: a message is sent at least this often. 0: 5 s. Text with a unit, such as "15m". */
    public Builder setHeartbeat(Duration value) { return set("heartbeat", value); }

    /** Only entries of this ledger. */
    public Builder setLedger(String value) { return set("ledger", value); }

    /** Only entries that name one of these accounts, at most 100. They need not exist yet; system accounts count. */
    public Builder setAccounts(List<String> value) { return set("accounts", value); }

    /** Only entries of these kinds. Known values: credit, debit, transfer, ledger_created, account_created,
     * limits_set, frozen_set, account_closed, hold_created, hold_captured, hold_voided, hold_extended,
     * hold_expired, up_to, reversal, velocity_set, low_balance_set, low_balance, top_up_policy_set,
     * top_up_opened, top_up_leased, top_up_succeeded, top_up_declined, top_up_unknown, top_up_cancelled,
     * grant_created, grant_extended, grant_revoked, grant_expired, allowance_set, allowance_granted,
     * grant_carried, cap_alert, debt_paid, payout, chargeback, grant_scheduled, grant_started, grant_ending,
     * allowance_alert, code_caps_set, cap_extra_added, cap_refused, labels_set, balance_recovered,
     * top_up_held_back, past_payment. */
    public Builder setKinds(List<String> value) { return set("kinds", value); }

    /** Only entries with one of these caller-defined codes, at most 100. A capture or a refund without a code counts
     * under that of its hold or charge. Names need <code>ledger</code>. */
    public Builder setCodes(List<String> value) { return set("codes", value); }

    public WatchParams build() { return new WatchParams(fields()); }
  }
}
