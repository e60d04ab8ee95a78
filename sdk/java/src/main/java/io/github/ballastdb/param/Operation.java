// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb.param;

import io.github.ballastdb.Params;
import java.util.Map;

/** One operation of a batch, a group or a preview. It has an id of its own only in a batch. */
public final class Operation extends Params {
  private Operation(String kind, Params params) { super(Map.of(kind, params)); }

  public static Operation credit(CreditParams params) { return new Operation("credit", params); }

  public static Operation debit(DebitParams params) { return new Operation("debit", params); }

  public static Operation transfer(TransferParams params) { return new Operation("transfer", params); }

  public static Operation createLedger(CreateLedgerParams params) { return new Operation("create_ledger", params); }

  public static Operation createAccount(CreateAccountParams params) { return new Operation("create_account", params); }

  public static Operation setLimits(SetLimitsParams params) { return new Operation("set_limits", params); }

  public static Operation setFrozen(SetFrozenParams params) { return new Operation("set_frozen", params); }

  public static Operation closeAccount(CloseAccountParams params) { return new Operation("close_account", params); }

  public static Operation setVelocity(SetCapsParams params) { return new Operation("set_velocity", params); }

  public static Operation transferUpTo(TransferUpToParams params) { return new Operation("transfer_up_to", params); }

  public static Operation reverse(ReverseParams params) { return new Operation("reverse", params); }

  public static Operation setLowBalance(SetLowBalanceParams params) { return new Operation("set_low_balance", params); }

  public static Operation boundedChange(BoundedChangeParams params) { return new Operation("bounded_change", params); }

  public static Operation hold(CreateHoldParams params) { return new Operation("hold", params); }

  public static Operation captureHold(CaptureHoldParams params) { return new Operation("capture_hold", params); }

  public static Operation voidHold(VoidHoldParams params) { return new Operation("void_hold", params); }

  public static Operation extendHold(ExtendHoldParams params) { return new Operation("extend_hold", params); }

  public static Operation setTopUpPolicy(SetTopUpPolicyParams params) { return new Operation("set_top_up_policy", params); }

  public static Operation settleTopUp(SettleTopUpParams params) { return new Operation("settle_top_up", params); }

  public static Operation createGrant(CreateGrantParams params) { return new Operation("create_grant", params); }

  public static Operation extendGrant(ExtendGrantParams params) { return new Operation("extend_grant", params); }

  public static Operation revokeGrant(RevokeGrantParams params) { return new Operation("revoke_grant", params); }

  public static Operation setAllowance(SetAllowanceParams params) { return new Operation("set_allowance", params); }

  public static Operation payout(PayoutParams params) { return new Operation("payout", params); }

  public static Operation chargeback(ChargebackParams params) { return new Operation("chargeback", params); }

  public static Operation addExtra(AddExtraParams params) { return new Operation("add_extra", params); }

  public static Operation refund(RefundParams params) { return new Operation("refund", params); }

  public static Operation setLabels(SetLabelsParams params) { return new Operation("set_labels", params); }

  public static Operation charge(CreateChargeParams params) { return new Operation("charge", params); }

  public static Operation setLedgerLimits(SetLedgerLimitsParams params) { return new Operation("set_ledger_limits", params); }

  public static Operation writeOff(WriteOffParams params) { return new Operation("write_off", params); }
}
