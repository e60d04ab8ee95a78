// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb;

import io.github.ballastdb.param.AddExtraParams;
import io.github.ballastdb.param.BoundedChangeParams;
import io.github.ballastdb.param.CaptureHoldParams;
import io.github.ballastdb.param.ChargebackParams;
import io.github.ballastdb.param.CloseAccountParams;
import io.github.ballastdb.param.CreateAccountParams;
import io.github.ballastdb.param.CreateChargeParams;
import io.github.ballastdb.param.CreateGrantParams;
import io.github.ballastdb.param.CreateHoldParams;
import io.github.ballastdb.param.CreateLedgerParams;
import io.github.ballastdb.param.CreditParams;
import io.github.ballastdb.param.DebitParams;
import io.github.ballastdb.param.ExtendGrantParams;
import io.github.ballastdb.param.ExtendHoldParams;
import io.github.ballastdb.param.Operation;
import io.github.ballastdb.param.PayoutParams;
import io.github.ballastdb.param.RefundParams;
import io.github.ballastdb.param.ReverseParams;
import io.github.ballastdb.param.RevokeGrantParams;
import io.github.ballastdb.param.SetAllowanceParams;
import io.github.ballastdb.param.SetCapsParams;
import io.github.ballastdb.param.SetFrozenParams;
import io.github.ballastdb.param.SetLabelsParams;
import io.github.ballastdb.param.SetLedgerLimitsParams;
import io.github.ballastdb.param.SetLimitsParams;
import io.github.ballastdb.param.SetLowBalanceParams;
import io.github.ballastdb.param.SetTopUpPolicyParams;
import io.github.ballastdb.param.SettleTopUpParams;
import io.github.ballastdb.param.TransferParams;
import io.github.ballastdb.param.TransferUpToParams;
import io.github.ballastdb.param.VoidHoldParams;
import io.github.ballastdb.param.WriteOffParams;

final class Operations {
  static Route routeOf(Params params) {
    if (params instanceof CreditParams) return new Route("credit", Route.Kind.OPERATION, "/v1/credits");
    if (params instanceof DebitParams) return new Route("debit", Route.Kind.OPERATION, "/v1/debits");
    if (params instanceof TransferParams) return new Route("transfer", Route.Kind.OPERATION, "/v1/transfers");
    if (params instanceof CreateLedgerParams) return new Route("createLedger", Route.Kind.OPERATION, "/v1/ledgers");
    if (params instanceof CreateAccountParams) return new Route("createAccount", Route.Kind.OPERATION, "/v1/accounts");
    if (params instanceof SetLimitsParams) return new Route("setLimits", Route.Kind.OPERATION, "/v1/accounts/{account}/limits");
    if (params instanceof SetFrozenParams) return new Route("setFrozen", Route.Kind.OPERATION, "/v1/accounts/{account}/frozen");
    if (params instanceof CloseAccountParams) return new Route("closeAccount", Route.Kind.OPERATION, "/v1/accounts/{account}/close");
    if (params instanceof SetCapsParams) return new Route("setCaps", Route.Kind.OPERATION, "/v1/accounts/{account}/caps");
    if (params instanceof TransferUpToParams) return new Route("transferUpTo", Route.Kind.OPERATION, "/v1/partial-debits");
    if (params instanceof ReverseParams) return new Route("reverse", Route.Kind.OPERATION, "/v1/reversals");
    if (params instanceof SetLowBalanceParams) return new Route("setLowBalance", Route.Kind.OPERATION, "/v1/accounts/{account}/low-balance");
    if (params instanceof BoundedChangeParams) return new Route("boundedChange", Route.Kind.OPERATION, "/v1/bounded-changes");
    if (params instanceof CreateHoldParams) return new Route("createHold", Route.Kind.OPERATION, "/v1/holds");
    if (params instanceof CaptureHoldParams) return new Route("captureHold", Route.Kind.OPERATION, "/v1/holds/{hold}/capture");
    if (params instanceof VoidHoldParams) return new Route("voidHold", Route.Kind.OPERATION, "/v1/holds/{hold}/void");
    if (params instanceof ExtendHoldParams) return new Route("extendHold", Route.Kind.OPERATION, "/v1/holds/{hold}/extend");
    if (params instanceof SetTopUpPolicyParams) return new Route("setTopUpPolicy", Route.Kind.OPERATION, "/v1/accounts/{account}/top-up-policy");
    if (params instanceof SettleTopUpParams) return new Route("settleTopUp", Route.Kind.OPERATION, "/v1/top-ups/{top_up}/settle");
    if (params instanceof CreateGrantParams) return new Route("createGrant", Route.Kind.OPERATION, "/v1/grants");
    if (params instanceof ExtendGrantParams) return new Route("extendGrant", Route.Kind.OPERATION, "/v1/grants/{grant}/extend");
    if (params instanceof RevokeGrantParams) return new Route("revokeGrant", Route.Kind.OPERATION, "/v1/grants/{grant}/revoke");
    if (params instanceof SetAllowanceParams) return new Route("setAllowance", Route.Kind.OPERATION, "/v1/accounts/{account}/allowance");
    if (params instanceof PayoutParams) return new Route("payout", Route.Kind.OPERATION, "/v1/payouts");
    if (params instanceof ChargebackParams) return new Route("chargeback", Route.Kind.OPERATION, "/v1/chargebacks");
    if (params instanceof AddExtraParams) return new Route("addExtra", Route.Kind.OPERATION, "/v1/accounts/{account}/caps/extra");
    if (params instanceof RefundParams) return new Route("refund", Route.Kind.OPERATION, "/v1/refunds");
    if (params instanceof SetLabelsParams) return new Route("setLabels", Route.Kind.OPERATION, "/v1/accounts/{account}/labels");
    if (params instanceof CreateChargeParams) return new Route("createCharge", Route.Kind.OPERATION, "/v1/charges");
    if (params instanceof SetLedgerLimitsParams) return new Route("setLedgerLimits", Route.Kind.OPERATION, "/v1/ledgers/{ledger}/limits");
    if (params instanceof WriteOffParams) return new Route("writeOff", Route.Kind.OPERATION, "/v1/write-offs");
    throw new AssertionError(params);
  }

  static Operation withId(Params params, String id) {
    if (params instanceof CreditParams p) return Operation.credit(p.toBuilder().setId(id).build());
    if (params instanceof DebitParams p) return Operation.debit(p.toBuilder().setId(id).build());
    if (params instanceof TransferParams p) return Operation.transfer(p.toBuilder().setId(id).build());
    if (params instanceof CreateLedgerParams p) return Operation.createLedger(p.toBuilder().setId(id).build());
    if (params instanceof CreateAccountParams p) return Operation.createAccount(p.toBuilder().setId(id).build());
    if (params instanceof SetLimitsParams p) return Operation.setLimits(p.toBuilder().setId(id).build());
    if (params instanceof SetFrozenParams p) return Operation.setFrozen(p.toBuilder().setId(id).build());
    if (params instanceof CloseAccountParams p) return Operation.closeAccount(p.toBuilder().setId(id).build());
    if (params instanceof SetCapsParams p) return Operation.setVelocity(p.toBuilder().setId(id).build());
    if (params instanceof TransferUpToParams p) return Operation.transferUpTo(p.toBuilder().setId(id).build());
    if (params instanceof ReverseParams p) return Operation.reverse(p.toBuilder().setId(id).build());
    if (params instanceof SetLowBalanceParams p) return Operation.setLowBalance(p.toBuilder().setId(id).build());
    if (params instanceof BoundedChangeParams p) return Operation.boundedChange(p.toBuilder().setId(id).build());
    if (params instanceof CreateHoldParams p) return Operation.hold(p.toBuilder().setId(id).build());
    if (params instanceof CaptureHoldParams p) return Operation.captureHold(p.toBuilder().setId(id).build());
    if (params instanceof VoidHoldParams p) return Operation.voidHold(p.toBuilder().setId(id).build());
    if (params instanceof ExtendHoldParams p) return Operation.extendHold(p.toBuilder().setId(id).build());
    if (params instanceof SetTopUpPolicyParams p) return Operation.setTopUpPolicy(p.toBuilder().setId(id).build());
    if (params instanceof SettleTopUpParams p) return Operation.settleTopUp(p.toBuilder().setId(id).build());
    if (params instanceof CreateGrantParams p) return Operation.createGrant(p.toBuilder().setId(id).build());
    if (params instanceof ExtendGrantParams p) return Operation.extendGrant(p.toBuilder().setId(id).build());
    if (params instanceof RevokeGrantParams p) return Operation.revokeGrant(p.toBuilder().setId(id).build());
    if (params instanceof SetAllowanceParams p) return Operation.setAllowance(p.toBuilder().setId(id).build());
    if (params instanceof PayoutParams p) return Operation.payout(p.toBuilder().setId(id).build());
    if (params instanceof ChargebackParams p) return Operation.chargeback(p.toBuilder().setId(id).build());
    if (params instanceof AddExtraParams p) return Operation.addExtra(p.toBuilder().setId(id).build());
    if (params instanceof RefundParams p) return Operation.refund(p.toBuilder().setId(id).build());
    if (params instanceof SetLabelsParams p) return Operation.setLabels(p.toBuilder().setId(id).build());
    if (params instanceof CreateChargeParams p) return Operation.charge(p.toBuilder().setId(id).build());
    if (params instanceof SetLedgerLimitsParams p) return Operation.setLedgerLimits(p.toBuilder().setId(id).build());
    if (params instanceof WriteOffParams p) return Operation.writeOff(p.toBuilder().setId(id).build());
    throw new AssertionError(params);
  }
}
