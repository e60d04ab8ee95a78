// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.model;

import com.google.gson.annotations.SerializedName;
import io.github.ballastdb.Model;
import java.time.Instant;

/** Refusal is an operation that was refused. */
public final class Refusal extends Model {
  @SerializedName("operation_id") private String operationId;
  @SerializedName("time") private Instant time;
  @SerializedName("kind") private String kind;
  @SerializedName("result") private Result result;
  @SerializedName("reference") private String reference;
  @SerializedName("spender") private String spender;
  @SerializedName("charge") private boolean charge;

  /** Id of the operation. Empty: it had more than 16 bytes, and was refused before cluster version 2. */
  public String getOperationId() { return operationId; }

  /** Log time of the refusal. */
  public Instant getTime() { return time; }

  /** The entry that it would have made. Known values: credit, debit, transfer, ledger_created, account_created,
   * limits_set, frozen_set, account_closed, hold_created, hold_captured, hold_voided, hold_extended,
   * hold_expired, up_to, reversal, velocity_set, low_balance_set, low_balance, top_up_policy_set,
   * top_up_opened, top_up_leased, top_up_succeeded, top_up_declined, top_up_unknown, top_up_cancelled,
   * grant_created, grant_extended, grant_revoked, grant_expired, allowance_set, allowance_granted,
   * grant_carried, cap_alert, debt_paid, payout, chargeback, grant_scheduled, grant_started, grant_ending,
   * allowance_alert, code_caps_set, cap_extra_added, cap_refused, labels_set, balance_recovered,
   * top_up_held_back, past_payment. */
  public String getKind() { return kind; }

  public Result getResult() { return result; }

  /** The caller's reference, kept from cluster version 2 on. */
  public String getReference() { return reference; }

  /** Set if a level above the operation's account refused, which <code>result.account</code> then names: the
   * account that was to spend. GetRefusals lists the refusal for this account. */
  public String getSpender() { return spender; }

  /** Present and true if the operation was a charge. Its <code>kind</code> is then that of a debit. */
  public boolean getCharge() { return charge; }
}
