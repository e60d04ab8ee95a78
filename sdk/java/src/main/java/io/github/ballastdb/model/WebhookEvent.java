// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;

/** What ballast sink webhook sends. Its id is in the header webhook-id. */
public final class WebhookEvent extends Model {
  @SerializedName("type") private String type;
  @SerializedName("timestamp") private Instant timestamp;
  @SerializedName("data") private Entry data;

  /** The kind of the entry. Known values: credit, debit, transfer, ledger_created, account_created, limits_set,
   * frozen_set, account_closed, hold_created, hold_captured, hold_voided, hold_extended, hold_expired, up_to,
   * reversal, velocity_set, low_balance_set, low_balance, top_up_policy_set, top_up_opened, top_up_leased,
   * top_up_succeeded, top_up_declined, top_up_unknown, top_up_cancelled, grant_created, grant_extended,
   * grant_revoked, grant_expired, allowance_set, allowance_granted, grant_carried, cap_alert, debt_paid,
   * payout, chargeback, grant_scheduled, grant_started, grant_ending, allowance_alert, code_caps_set,
   * cap_extra_added, cap_refused, labels_set, balance_recovered, top_up_held_back, past_payment. */
  public String getType() { return type; }

  /** The log time of the entry. */
  public Instant getTimestamp() { return timestamp; }

  public Entry getData() { return data; }
}
