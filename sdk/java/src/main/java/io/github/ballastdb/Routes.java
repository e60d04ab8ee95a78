// Generated from docs/openapi.json by `make sdk-types`. Do not edit.
package io.github.ballastdb;

import io.github.ballastdb.model.Account;
import io.github.ballastdb.model.Activity;
import io.github.ballastdb.model.AdvanceClockAnswer;
import io.github.ballastdb.model.Applied;
import io.github.ballastdb.model.AppliedAmount;
import io.github.ballastdb.model.AppliedChange;
import io.github.ballastdb.model.AppliedCharge;
import io.github.ballastdb.model.AppliedGroup;
import io.github.ballastdb.model.AppliedSetting;
import io.github.ballastdb.model.AppliedTransfer;
import io.github.ballastdb.model.Entry;
import io.github.ballastdb.model.Event;
import io.github.ballastdb.model.ExportReportAnswer;
import io.github.ballastdb.model.ExportRevenueAnswer;
import io.github.ballastdb.model.FindEntriesAnswer;
import io.github.ballastdb.model.GetAccountsAnswer;
import io.github.ballastdb.model.GetAllowanceAnswer;
import io.github.ballastdb.model.GetBudgetAnswer;
import io.github.ballastdb.model.GetClockAnswer;
import io.github.ballastdb.model.GetEntryAnswer;
import io.github.ballastdb.model.GetGrantAnswer;
import io.github.ballastdb.model.GetHoldAnswer;
import io.github.ballastdb.model.GetOperationAnswer;
import io.github.ballastdb.model.GetPastBalanceAnswer;
import io.github.ballastdb.model.GetReferenceTotalAnswer;
import io.github.ballastdb.model.GetRefusalsAnswer;
import io.github.ballastdb.model.GetStatementAnswer;
import io.github.ballastdb.model.GetTopUpAnswer;
import io.github.ballastdb.model.GetTopUpPolicyAnswer;
import io.github.ballastdb.model.GetUsageAnswer;
import io.github.ballastdb.model.GrantRecord;
import io.github.ballastdb.model.HistoryRow;
import io.github.ballastdb.model.HoldRecord;
import io.github.ballastdb.model.LeaseTopUpsAnswer;
import io.github.ballastdb.model.Ledger;
import io.github.ballastdb.model.ListAccountsAnswer;
import io.github.ballastdb.model.ListAllowancesAnswer;
import io.github.ballastdb.model.ListChildrenAnswer;
import io.github.ballastdb.model.ListCodesAnswer;
import io.github.ballastdb.model.ListGrantsAnswer;
import io.github.ballastdb.model.ListHistoryAnswer;
import io.github.ballastdb.model.ListHoldsAnswer;
import io.github.ballastdb.model.ListLedgersAnswer;
import io.github.ballastdb.model.ListReferenceTotalsAnswer;
import io.github.ballastdb.model.ListSpendersAnswer;
import io.github.ballastdb.model.ListTopUpsAnswer;
import io.github.ballastdb.model.NameCodeAnswer;
import io.github.ballastdb.model.NamedCode;
import io.github.ballastdb.model.Preview;
import io.github.ballastdb.model.ReferenceRefund;
import io.github.ballastdb.model.ReferenceTotal;
import io.github.ballastdb.model.Refusal;
import io.github.ballastdb.model.RenameCodeAnswer;
import io.github.ballastdb.model.Spender;
import io.github.ballastdb.model.TopUpRecord;
import io.github.ballastdb.param.AddExtraParams;
import io.github.ballastdb.param.AdvanceClockParams;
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
import io.github.ballastdb.param.FindParams;
import io.github.ballastdb.param.GetAccountParams;
import io.github.ballastdb.param.GetAccountsParams;
import io.github.ballastdb.param.GetActivityParams;
import io.github.ballastdb.param.GetAllowanceParams;
import io.github.ballastdb.param.GetBudgetParams;
import io.github.ballastdb.param.GetClockParams;
import io.github.ballastdb.param.GetEntryParams;
import io.github.ballastdb.param.GetGrantParams;
import io.github.ballastdb.param.GetHoldParams;
import io.github.ballastdb.param.GetOperationParams;
import io.github.ballastdb.param.GetPastBalanceParams;
import io.github.ballastdb.param.GetReferenceTotalParams;
import io.github.ballastdb.param.GetRefusalsParams;
import io.github.ballastdb.param.GetReportParams;
import io.github.ballastdb.param.GetRevenueParams;
import io.github.ballastdb.param.GetStatementParams;
import io.github.ballastdb.param.GetTopUpParams;
import io.github.ballastdb.param.GetTopUpPolicyParams;
import io.github.ballastdb.param.GetUsageParams;
import io.github.ballastdb.param.LeaseTopUpsParams;
import io.github.ballastdb.param.ListAccountsParams;
import io.github.ballastdb.param.ListAllowancesParams;
import io.github.ballastdb.param.ListChildrenParams;
import io.github.ballastdb.param.ListCodesParams;
import io.github.ballastdb.param.ListGrantsParams;
import io.github.ballastdb.param.ListHistoryParams;
import io.github.ballastdb.param.ListHoldsParams;
import io.github.ballastdb.param.ListLedgersParams;
import io.github.ballastdb.param.ListReferenceTotalsParams;
import io.github.ballastdb.param.ListSpendersParams;
import io.github.ballastdb.param.ListTopUpsParams;
import io.github.ballastdb.param.NameCodeParams;
import io.github.ballastdb.param.Operation;
import io.github.ballastdb.param.PayoutParams;
import io.github.ballastdb.param.PreviewParams;
import io.github.ballastdb.param.PreviewReferenceRefundParams;
import io.github.ballastdb.param.RefundParams;
import io.github.ballastdb.param.RefundReferenceParams;
import io.github.ballastdb.param.RenameCodeParams;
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
import io.github.ballastdb.param.SubmitGroupParams;
import io.github.ballastdb.param.TransferParams;
import io.github.ballastdb.param.TransferUpToParams;
import io.github.ballastdb.param.VoidHoldParams;
import io.github.ballastdb.param.WatchParams;
import io.github.ballastdb.param.WriteOffParams;
import java.math.BigDecimal;
import java.util.List;

/** Has the methods of each route. */
public abstract class Routes {
  final Transport transport;

  Routes(Transport transport) { this.transport = transport; }

  /** Creates a ledger. */
  public Applied createLedger(CreateLedgerParams params) {
    return transport.call(new Route("createLedger", Route.Kind.OPERATION, "/v1/ledgers"), params.fields(), Applied.class);
  }

  /** Creates a ledger. */
  public Applied createLedger(String name, String asset, long scale) {
    return createLedger(CreateLedgerParams.builder(name, asset, scale).build());
  }

  /** Lists the ledgers that the caller may use. */
  public List<Ledger> listLedgers(ListLedgersParams params) {
    return transport.call(new Route("listLedgers", Route.Kind.READ, "/v1/ledgers"), params.fields(), ListLedgersAnswer.class).getLedgers();
  }

  /** Lists the ledgers that the caller may use. */
  public List<Ledger> listLedgers() {
    return listLedgers(ListLedgersParams.builder().build());
  }

  /** States or removes the debt limit for those accounts of a ledger that state none. */
  public Applied setLedgerLimits(SetLedgerLimitsParams params) {
    return transport.call(new Route("setLedgerLimits", Route.Kind.OPERATION, "/v1/ledgers/{ledger}/limits"), params.fields(), Applied.class);
  }

  /** States or removes the debt limit for those accounts of a ledger that state none. */
  public Applied setLedgerLimits(String ledger) {
    return setLedgerLimits(SetLedgerLimitsParams.builder(ledger).build());
  }

  /** Lists the codes of a ledger that have a name. */
  public List<NamedCode> listCodes(ListCodesParams params) {
    return transport.call(new Route("listCodes", Route.Kind.READ, "/v1/ledgers/{ledger}/codes"), params.fields(), ListCodesAnswer.class).getCodes();
  }

  /** Lists the codes of a ledger that have a name. */
  public List<NamedCode> listCodes(String ledger) {
    return listCodes(ListCodesParams.builder(ledger).build());
  }

  /** Gives a code its first name. It is safe to repeat. */
  public NamedCode nameCode(NameCodeParams params) {
    return transport.call(new Route("nameCode", Route.Kind.REPEATABLE, "/v1/ledgers/{ledger}/codes"), params.fields(), NameCodeAnswer.class).getCode();
  }

  /** Gives a code its first name. It is safe to repeat. */
  public NamedCode nameCode(String ledger, long code, String name) {
    return nameCode(NameCodeParams.builder(ledger, code, name).build());
  }

  /** Changes the name that is shown for a code. The former name keeps working. */
  public NamedCode renameCode(RenameCodeParams params) {
    return transport.call(new Route("renameCode", Route.Kind.REPEATABLE, "/v1/ledgers/{ledger}/codes/rename"), params.fields(), RenameCodeAnswer.class).getCode();
  }

  /** Changes the name that is shown for a code. The former name keeps working. */
  public NamedCode renameCode(String ledger, String name, String newName) {
    return renameCode(RenameCodeParams.builder(ledger, name, newName).build());
  }

  /** Adds up a ledger's entries over a period. It has rows only for named accounts, or with top. */
  public ExportReportAnswer getReport(GetReportParams params) {
    return transport.call(new Route("getReport", Route.Kind.READ, "/v1/ledgers/{ledger}/report"), params.fields(), ExportReportAnswer.class);
  }

  /** Adds up a ledger's entries over a period. It has rows only for named accounts, or with top. */
  public ExportReportAnswer getReport(String ledger) {
    return getReport(GetReportParams.builder(ledger).build());
  }

  /** Adds up what a ledger's customers have paid in a period, and what became of that money. */
  public ExportRevenueAnswer getRevenue(GetRevenueParams params) {
    return transport.call(new Route("getRevenue", Route.Kind.READ, "/v1/ledgers/{ledger}/revenue"), params.fields(), ExportRevenueAnswer.class);
  }

  /** Adds up what a ledger's customers have paid in a period, and what became of that money. */
  public ExportRevenueAnswer getRevenue(String ledger) {
    return getRevenue(GetRevenueParams.builder(ledger).build());
  }

  /** Opens an account. */
  public AppliedSetting createAccount(CreateAccountParams params) {
    return transport.call(new Route("createAccount", Route.Kind.OPERATION, "/v1/accounts"), params.fields(), AppliedSetting.class);
  }

  /** Opens an account. */
  public AppliedSetting createAccount(String account) {
    return createAccount(CreateAccountParams.builder(account).build());
  }

  /** Lists all accounts or a selection, in order of id, a page at a time. With below, an empty page may have a next
   * one. */
  public Pages<Account, ListAccountsAnswer> listAccounts(ListAccountsParams params) {
    return new Pages<>(transport, new Route("listAccounts", Route.Kind.READ, "/v1/accounts"), params.fields(), ListAccountsAnswer.class, ListAccountsAnswer::getAccounts);
  }

  /** Lists all accounts or a selection, in order of id, a page at a time. With below, an empty page may have a next
   * one. */
  public Pages<Account, ListAccountsAnswer> listAccounts() {
    return listAccounts(ListAccountsParams.builder().build());
  }

  /** Reads an account with its balance. */
  public Account getAccount(GetAccountParams params) {
    return transport.call(new Route("getAccount", Route.Kind.READ, "/v1/accounts/{id}"), params.fields(), Account.class);
  }

  /** Reads an account with its balance. */
  public Account getAccount(String id) {
    return getAccount(GetAccountParams.builder(id).build());
  }

  /** Reads several accounts at the same instant. */
  public GetAccountsAnswer getAccounts(GetAccountsParams params) {
    return transport.call(new Route("getAccounts", Route.Kind.READ, "/v1/balances"), params.fields(), GetAccountsAnswer.class);
  }

  /** Reads several accounts at the same instant. */
  public GetAccountsAnswer getAccounts(List<String> ids) {
    return getAccounts(GetAccountsParams.builder(ids).build());
  }

  /** Sets and removes labels of an account. Its other labels stay. */
  public AppliedSetting setLabels(SetLabelsParams params) {
    return transport.call(new Route("setLabels", Route.Kind.OPERATION, "/v1/accounts/{account}/labels"), params.fields(), AppliedSetting.class);
  }

  /** Sets and removes labels of an account. Its other labels stay. */
  public AppliedSetting setLabels(String account) {
    return setLabels(SetLabelsParams.builder(account).build());
  }

  /** Changes an account's floor, ceiling or debt limit. */
  public AppliedSetting setLimits(SetLimitsParams params) {
    return transport.call(new Route("setLimits", Route.Kind.OPERATION, "/v1/accounts/{account}/limits"), params.fields(), AppliedSetting.class);
  }

  /** Changes an account's floor, ceiling or debt limit. */
  public AppliedSetting setLimits(String account) {
    return setLimits(SetLimitsParams.builder(account).build());
  }

  /** Suspends, freezes or thaws an account. */
  public AppliedSetting setFrozen(SetFrozenParams params) {
    return transport.call(new Route("setFrozen", Route.Kind.OPERATION, "/v1/accounts/{account}/frozen"), params.fields(), AppliedSetting.class);
  }

  /** Suspends, freezes or thaws an account. */
  public AppliedSetting setFrozen(String account, boolean frozen) {
    return setFrozen(SetFrozenParams.builder(account, frozen).build());
  }

  /** Replaces an account's caps for all charges, or for a set of codes. To leave out a cap, add merge or replace. */
  public AppliedSetting setCaps(SetCapsParams params) {
    return transport.call(new Route("setCaps", Route.Kind.OPERATION, "/v1/accounts/{account}/caps"), params.fields(), AppliedSetting.class);
  }

  /** Replaces an account's caps for all charges, or for a set of codes. To leave out a cap, add merge or replace. */
  public AppliedSetting setCaps(String account) {
    return setCaps(SetCapsParams.builder(account).build());
  }

  /** Adds room to a calendar cap until its present window ends. */
  public AppliedSetting addExtra(AddExtraParams params) {
    return transport.call(new Route("addExtra", Route.Kind.OPERATION, "/v1/accounts/{account}/caps/extra"), params.fields(), AppliedSetting.class);
  }

  /** Adds room to a calendar cap until its present window ends. */
  public AppliedSetting addExtra(String account, String period, BigDecimal amount) {
    return addExtra(AddExtraParams.builder(account, period, amount).build());
  }

  /** Reads what an account can spend now, and the caps of every level. */
  public GetBudgetAnswer getBudget(GetBudgetParams params) {
    return transport.call(new Route("getBudget", Route.Kind.READ, "/v1/accounts/{account}/budget"), params.fields(), GetBudgetAnswer.class);
  }

  /** Reads what an account can spend now, and the caps of every level. */
  public GetBudgetAnswer getBudget(String account) {
    return getBudget(GetBudgetParams.builder(account).build());
  }

  /** Lists the accounts directly below an account, a page at a time. */
  public Pages<Account, ListChildrenAnswer> listChildren(ListChildrenParams params) {
    return new Pages<>(transport, new Route("listChildren", Route.Kind.READ, "/v1/accounts/{account}/children"), params.fields(), ListChildrenAnswer.class, ListChildrenAnswer::getAccounts);
  }

  /** Lists the accounts directly below an account, a page at a time. */
  public Pages<Account, ListChildrenAnswer> listChildren(String account) {
    return listChildren(ListChildrenParams.builder(account).build());
  }

  /** Sets or removes an account's low-balance threshold. */
  public AppliedSetting setLowBalance(SetLowBalanceParams params) {
    return transport.call(new Route("setLowBalance", Route.Kind.OPERATION, "/v1/accounts/{account}/low-balance"), params.fields(), AppliedSetting.class);
  }

  /** Sets or removes an account's low-balance threshold. */
  public AppliedSetting setLowBalance(String account, BigDecimal threshold) {
    return setLowBalance(SetLowBalanceParams.builder(account, threshold).build());
  }

  /** Closes an empty account forever. */
  public AppliedSetting closeAccount(CloseAccountParams params) {
    return transport.call(new Route("closeAccount", Route.Kind.OPERATION, "/v1/accounts/{account}/close"), params.fields(), AppliedSetting.class);
  }

  /** Closes an empty account forever. */
  public AppliedSetting closeAccount(String account) {
    return closeAccount(CloseAccountParams.builder(account).build());
  }

  /** Lists an account's entries, newest first, a page at a time. With a filter, an empty page may have a next one. */
  public Pages<Entry, GetStatementAnswer> getStatement(GetStatementParams params) {
    return new Pages<>(transport, new Route("getStatement", Route.Kind.READ, "/v1/accounts/{account}/statement"), params.fields(), GetStatementAnswer.class, GetStatementAnswer::getEntries);
  }

  /** Lists an account's entries, newest first, a page at a time. With a filter, an empty page may have a next one. */
  public Pages<Entry, GetStatementAnswer> getStatement(String account) {
    return getStatement(GetStatementParams.builder(account).build());
  }

  /** Reads an account's posted balance at a time, or after an entry. */
  public GetPastBalanceAnswer getPastBalance(GetPastBalanceParams params) {
    return transport.call(new Route("getPastBalance", Route.Kind.READ, "/v1/accounts/{account}/past-balance"), params.fields(), GetPastBalanceAnswer.class);
  }

  /** Reads an account's posted balance at a time, or after an entry. */
  public GetPastBalanceAnswer getPastBalance(String account) {
    return getPastBalance(GetPastBalanceParams.builder(account).build());
  }

  /** Adds up an account's entries over a period, by day, code and child account. */
  public GetUsageAnswer getUsage(GetUsageParams params) {
    return transport.call(new Route("getUsage", Route.Kind.READ, "/v1/accounts/{account}/usage"), params.fields(), GetUsageAnswer.class);
  }

  /** Adds up an account's entries over a period, by day, code and child account. */
  public GetUsageAnswer getUsage(String account) {
    return getUsage(GetUsageParams.builder(account).build());
  }

  /** Lists the accounts at any depth below an account by what they spent, a page at a time. */
  public Pages<Spender, ListSpendersAnswer> listSpenders(ListSpendersParams params) {
    return new Pages<>(transport, new Route("listSpenders", Route.Kind.READ, "/v1/accounts/{account}/spenders"), params.fields(), ListSpendersAnswer.class, ListSpendersAnswer::getSpenders);
  }

  /** Lists the accounts at any depth below an account by what they spent, a page at a time. */
  public Pages<Spender, ListSpendersAnswer> listSpenders(String account) {
    return listSpenders(ListSpendersParams.builder(account).build());
  }

  /** Adds up an account's charges with one reference, and their refunds. */
  public GetReferenceTotalAnswer getReferenceTotal(GetReferenceTotalParams params) {
    return transport.call(new Route("getReferenceTotal", Route.Kind.READ, "/v1/accounts/{account}/reference-total"), params.fields(), GetReferenceTotalAnswer.class);
  }

  /** Adds up an account's charges with one reference, and their refunds. */
  public GetReferenceTotalAnswer getReferenceTotal(String account, String reference) {
    return getReferenceTotal(GetReferenceTotalParams.builder(account, reference).build());
  }

  /** Adds up an account's charges by reference, the largest total first, a page at a time. */
  public Pages<ReferenceTotal, ListReferenceTotalsAnswer> listReferenceTotals(ListReferenceTotalsParams params) {
    return new Pages<>(transport, new Route("listReferenceTotals", Route.Kind.READ, "/v1/accounts/{account}/reference-totals"), params.fields(), ListReferenceTotalsAnswer.class, ListReferenceTotalsAnswer::getTotals);
  }

  /** Adds up an account's charges by reference, the largest total first, a page at a time. */
  public Pages<ReferenceTotal, ListReferenceTotalsAnswer> listReferenceTotals(String account) {
    return listReferenceTotals(ListReferenceTotalsParams.builder(account).build());
  }

  /** Lists an account's history as its customer should see it, newest first, a page at a time. */
  public Pages<HistoryRow, ListHistoryAnswer> listHistory(ListHistoryParams params) {
    return new Pages<>(transport, new Route("listHistory", Route.Kind.READ, "/v1/accounts/{account}/history"), params.fields(), ListHistoryAnswer.class, ListHistoryAnswer::getRows);
  }

  /** Lists an account's history as its customer should see it, newest first, a page at a time. */
  public Pages<HistoryRow, ListHistoryAnswer> listHistory(String account) {
    return listHistory(ListHistoryParams.builder(account).build());
  }

  /** Lists what happened on an account, refusals too, newest first, a page at a time. */
  public Pages<Event, Activity> getActivity(GetActivityParams params) {
    return new Pages<>(transport, new Route("getActivity", Route.Kind.READ, "/v1/accounts/{account}/activity"), params.fields(), Activity.class, Activity::getEvents);
  }

  /** Lists what happened on an account, refusals too, newest first, a page at a time. */
  public Pages<Event, Activity> getActivity(String account) {
    return getActivity(GetActivityParams.builder(account).build());
  }

  /** Lists an account's refused operations, newest first, a page at a time. */
  public Pages<Refusal, GetRefusalsAnswer> getRefusals(GetRefusalsParams params) {
    return new Pages<>(transport, new Route("getRefusals", Route.Kind.READ, "/v1/accounts/{account}/refusals"), params.fields(), GetRefusalsAnswer.class, GetRefusalsAnswer::getRefusals);
  }

  /** Lists an account's refused operations, newest first, a page at a time. */
  public Pages<Refusal, GetRefusalsAnswer> getRefusals(String account) {
    return getRefusals(GetRefusalsParams.builder(account).build());
  }

  /** Lists an account's open holds, a page at a time. */
  public Pages<HoldRecord, ListHoldsAnswer> listHolds(ListHoldsParams params) {
    return new Pages<>(transport, new Route("listHolds", Route.Kind.READ, "/v1/accounts/{account}/holds"), params.fields(), ListHoldsAnswer.class, ListHoldsAnswer::getHolds);
  }

  /** Lists an account's open holds, a page at a time. */
  public Pages<HoldRecord, ListHoldsAnswer> listHolds(String account) {
    return listHolds(ListHoldsParams.builder(account).build());
  }

  /** Lists an account's grants in the order in which they are spent. */
  public Pages<GrantRecord, ListGrantsAnswer> listGrants(ListGrantsParams params) {
    return new Pages<>(transport, new Route("listGrants", Route.Kind.READ, "/v1/accounts/{account}/grants"), params.fields(), ListGrantsAnswer.class, ListGrantsAnswer::getGrants);
  }

  /** Lists an account's grants in the order in which they are spent. */
  public Pages<GrantRecord, ListGrantsAnswer> listGrants(String account) {
    return listGrants(ListGrantsParams.builder(account).build());
  }

  /** Sets, replaces or ends an allowance of an account. To leave out a term that it has, add merge or replace. */
  public AppliedSetting setAllowance(SetAllowanceParams params) {
    return transport.call(new Route("setAllowance", Route.Kind.OPERATION, "/v1/accounts/{account}/allowance"), params.fields(), AppliedSetting.class);
  }

  /** Sets, replaces or ends an allowance of an account. To leave out a term that it has, add merge or replace. */
  public AppliedSetting setAllowance(String account) {
    return setAllowance(SetAllowanceParams.builder(account).build());
  }

  /** Reads an allowance of an account, and its present period. */
  public GetAllowanceAnswer getAllowance(GetAllowanceParams params) {
    return transport.call(new Route("getAllowance", Route.Kind.READ, "/v1/accounts/{account}/allowance"), params.fields(), GetAllowanceAnswer.class);
  }

  /** Reads an allowance of an account, and its present period. */
  public GetAllowanceAnswer getAllowance(String account) {
    return getAllowance(GetAllowanceParams.builder(account).build());
  }

  /** Lists an account's allowances. */
  public List<GetAllowanceAnswer> listAllowances(ListAllowancesParams params) {
    return transport.call(new Route("listAllowances", Route.Kind.READ, "/v1/accounts/{account}/allowances"), params.fields(), ListAllowancesAnswer.class).getAllowances();
  }

  /** Lists an account's allowances. */
  public List<GetAllowanceAnswer> listAllowances(String account) {
    return listAllowances(ListAllowancesParams.builder(account).build());
  }

  /** Sets or removes an account's top-up policy. With merge, it keeps the terms that you leave out. */
  public AppliedSetting setTopUpPolicy(SetTopUpPolicyParams params) {
    return transport.call(new Route("setTopUpPolicy", Route.Kind.OPERATION, "/v1/accounts/{account}/top-up-policy"), params.fields(), AppliedSetting.class);
  }

  /** Sets or removes an account's top-up policy. With merge, it keeps the terms that you leave out. */
  public AppliedSetting setTopUpPolicy(String account) {
    return setTopUpPolicy(SetTopUpPolicyParams.builder(account).build());
  }

  /** Reads an account's top-up policy and the state of its top-ups. */
  public GetTopUpPolicyAnswer getTopUpPolicy(GetTopUpPolicyParams params) {
    return transport.call(new Route("getTopUpPolicy", Route.Kind.READ, "/v1/accounts/{account}/top-up-policy"), params.fields(), GetTopUpPolicyAnswer.class);
  }

  /** Reads an account's top-up policy and the state of its top-ups. */
  public GetTopUpPolicyAnswer getTopUpPolicy(String account) {
    return getTopUpPolicy(GetTopUpPolicyParams.builder(account).build());
  }

  /** Raises an account's balance. */
  public AppliedAmount credit(CreditParams params) {
    return transport.call(new Route("credit", Route.Kind.OPERATION, "/v1/credits"), params.fields(), AppliedAmount.class);
  }

  /** Raises an account's balance. */
  public AppliedAmount credit(String account, BigDecimal amount) {
    return credit(CreditParams.builder(account, amount).build());
  }

  /** Lowers an account's balance, or refuses if less is available. */
  public AppliedAmount debit(DebitParams params) {
    return transport.call(new Route("debit", Route.Kind.OPERATION, "/v1/debits"), params.fields(), AppliedAmount.class);
  }

  /** Lowers an account's balance, or refuses if less is available. */
  public AppliedAmount debit(String account, BigDecimal amount) {
    return debit(DebitParams.builder(account, amount).build());
  }

  /** Books the cost of delivered work, and ends its hold. With a hold, the key is ignored. */
  public AppliedCharge createCharge(CreateChargeParams params) {
    return transport.call(new Route("createCharge", Route.Kind.OPERATION, "/v1/charges"), params.fields(), AppliedCharge.class);
  }

  /** Books the cost of delivered work, and ends its hold. With a hold, the key is ignored. */
  public AppliedCharge createCharge(String account, BigDecimal amount) {
    return createCharge(CreateChargeParams.builder(account, amount).build());
  }

  /** Moves an amount between two accounts of a ledger. */
  public AppliedTransfer transfer(TransferParams params) {
    return transport.call(new Route("transfer", Route.Kind.OPERATION, "/v1/transfers"), params.fields(), AppliedTransfer.class);
  }

  /** Moves an amount between two accounts of a ledger. */
  public AppliedTransfer transfer(String debitAccount, String creditAccount, BigDecimal amount) {
    return transfer(TransferParams.builder(debitAccount, creditAccount, amount).build());
  }

  /** Debits or transfers what is available, up to an amount. */
  public AppliedAmount transferUpTo(TransferUpToParams params) {
    return transport.call(new Route("transferUpTo", Route.Kind.OPERATION, "/v1/partial-debits"), params.fields(), AppliedAmount.class);
  }

  /** Debits or transfers what is available, up to an amount. */
  public AppliedAmount transferUpTo(String debitAccount, BigDecimal amount) {
    return transferUpTo(TransferUpToParams.builder(debitAccount, amount).build());
  }

  /** Raises or lowers a balance, but not beyond a bound. */
  public AppliedChange boundedChange(BoundedChangeParams params) {
    return transport.call(new Route("boundedChange", Route.Kind.OPERATION, "/v1/bounded-changes"), params.fields(), AppliedChange.class);
  }

  /** Raises or lowers a balance, but not beyond a bound. */
  public AppliedChange boundedChange(String account, BigDecimal amount, BigDecimal bound) {
    return boundedChange(BoundedChangeParams.builder(account, amount, bound).build());
  }

  /** Gives back a charge, or a part of it, by the id that you gave it or its hold. */
  public AppliedChange refund(RefundParams params) {
    return transport.call(new Route("refund", Route.Kind.OPERATION, "/v1/refunds"), params.fields(), AppliedChange.class);
  }

  /** Gives back a charge, or a part of it, by the id that you gave it or its hold. */
  public AppliedChange refund(String charge) {
    return refund(RefundParams.builder(charge).build());
  }

  /** Gives back what is left of all of an account's charges with one reference. A repeat finishes it, and leaves
   * newer charges alone. */
  public ReferenceRefund refundReference(RefundReferenceParams params) {
    return transport.call(new Route("refundReference", Route.Kind.KEYED, "/v1/accounts/{account}/reference-refund"), params.fields(), ReferenceRefund.class);
  }

  /** Gives back what is left of all of an account's charges with one reference. A repeat finishes it, and leaves
   * newer charges alone. */
  public ReferenceRefund refundReference(String account, String reference) {
    return refundReference(RefundReferenceParams.builder(account, reference).build());
  }

  /** Says what the refund of a reference would give back now, or how it would be refused. It changes nothing. */
  public ReferenceRefund previewReferenceRefund(PreviewReferenceRefundParams params) {
    return transport.call(new Route("previewReferenceRefund", Route.Kind.KEYED, "/v1/accounts/{account}/reference-refund/preview"), params.fields(), ReferenceRefund.class);
  }

  /** Says what the refund of a reference would give back now, or how it would be refused. It changes nothing. */
  public ReferenceRefund previewReferenceRefund(String account, String reference) {
    return previewReferenceRefund(PreviewReferenceRefundParams.builder(account, reference).build());
  }

  /** Moves back what an entry moved, or a part of it. */
  public AppliedChange reverse(ReverseParams params) {
    return transport.call(new Route("reverse", Route.Kind.OPERATION, "/v1/reversals"), params.fields(), AppliedChange.class);
  }

  /** Moves back what an entry moved, or a part of it. */
  public AppliedChange reverse(long sequence) {
    return reverse(ReverseParams.builder(sequence).build());
  }

  /** Returns cash to a customer. It takes no grant, no held money and no overdraft. */
  public AppliedAmount payout(PayoutParams params) {
    return transport.call(new Route("payout", Route.Kind.OPERATION, "/v1/payouts"), params.fields(), AppliedAmount.class);
  }

  /** Returns cash to a customer. It takes no grant, no held money and no overdraft. */
  public AppliedAmount payout(String account) {
    return payout(PayoutParams.builder(account).build());
  }

  /** Writes off what a customer owes. It is no sale and no gift. */
  public AppliedChange writeOff(WriteOffParams params) {
    return transport.call(new Route("writeOff", Route.Kind.OPERATION, "/v1/write-offs"), params.fields(), AppliedChange.class);
  }

  /** Writes off what a customer owes. It is no sale and no gift. */
  public AppliedChange writeOff(String account) {
    return writeOff(WriteOffParams.builder(account).build());
  }

  /** Takes back the credit that a disputed payment bought. */
  public AppliedSetting chargeback(ChargebackParams params) {
    return transport.call(new Route("chargeback", Route.Kind.OPERATION, "/v1/chargebacks"), params.fields(), AppliedSetting.class);
  }

  /** Takes back the credit that a disputed payment bought. */
  public AppliedSetting chargeback() {
    return chargeback(ChargebackParams.builder().build());
  }

  /** Does several operations together: all take effect or none does. */
  public AppliedGroup submitGroup(SubmitGroupParams params) {
    return transport.call(new Route("submitGroup", Route.Kind.OPERATION, "/v1/groups"), params.fields(), AppliedGroup.class);
  }

  /** Does several operations together: all take effect or none does. */
  public AppliedGroup submitGroup(List<Operation> operations) {
    return submitGroup(SubmitGroupParams.builder(operations).build());
  }

  /** Says what one operation or a group would do now, or how it would be refused. It changes nothing. */
  public Preview preview(PreviewParams params) {
    return transport.call(new Route("preview", Route.Kind.PREVIEW, "/v1/preview"), params.fields(), Preview.class);
  }

  /** Says what one operation or a group would do now, or how it would be refused. It changes nothing. */
  public Preview preview(List<Operation> operations) {
    return preview(PreviewParams.builder(operations).build());
  }

  /** Sets an amount aside. The hold's id is that of the operation. */
  public AppliedAmount createHold(CreateHoldParams params) {
    return transport.call(new Route("createHold", Route.Kind.OPERATION, "/v1/holds"), params.fields(), AppliedAmount.class);
  }

  /** Sets an amount aside. The hold's id is that of the operation. */
  public AppliedAmount createHold(String account, BigDecimal amount) {
    return createHold(CreateHoldParams.builder(account, amount).build());
  }

  /** Reads a hold. */
  public HoldRecord getHold(GetHoldParams params) {
    return transport.call(new Route("getHold", Route.Kind.READ, "/v1/holds/{id}"), params.fields(), GetHoldAnswer.class).getHold();
  }

  /** Reads a hold. */
  public HoldRecord getHold(String id) {
    return getHold(GetHoldParams.builder(id).build());
  }

  /** Debits the held amount, or a part of it. */
  public AppliedAmount captureHold(CaptureHoldParams params) {
    return transport.call(new Route("captureHold", Route.Kind.OPERATION, "/v1/holds/{hold}/capture"), params.fields(), AppliedAmount.class);
  }

  /** Debits the held amount, or a part of it. */
  public AppliedAmount captureHold(String hold) {
    return captureHold(CaptureHoldParams.builder(hold).build());
  }

  /** Ends a hold: its amount is available again. */
  public AppliedAmount voidHold(VoidHoldParams params) {
    return transport.call(new Route("voidHold", Route.Kind.OPERATION, "/v1/holds/{hold}/void"), params.fields(), AppliedAmount.class);
  }

  /** Ends a hold: its amount is available again. */
  public AppliedAmount voidHold(String hold) {
    return voidHold(VoidHoldParams.builder(hold).build());
  }

  /** Gives a hold more time. */
  public AppliedAmount extendHold(ExtendHoldParams params) {
    return transport.call(new Route("extendHold", Route.Kind.OPERATION, "/v1/holds/{hold}/extend"), params.fields(), AppliedAmount.class);
  }

  /** Gives a hold more time. */
  public AppliedAmount extendHold(String hold) {
    return extendHold(ExtendHoldParams.builder(hold).build());
  }

  /** Gives an account credit that can end. The grant's id is that of the operation. */
  public AppliedAmount createGrant(CreateGrantParams params) {
    return transport.call(new Route("createGrant", Route.Kind.OPERATION, "/v1/grants"), params.fields(), AppliedAmount.class);
  }

  /** Gives an account credit that can end. The grant's id is that of the operation. */
  public AppliedAmount createGrant(String account, BigDecimal amount) {
    return createGrant(CreateGrantParams.builder(account, amount).build());
  }

  /** Reads a grant. */
  public GrantRecord getGrant(GetGrantParams params) {
    return transport.call(new Route("getGrant", Route.Kind.READ, "/v1/grants/{id}"), params.fields(), GetGrantAnswer.class).getGrant();
  }

  /** Reads a grant. */
  public GrantRecord getGrant(String id) {
    return getGrant(GetGrantParams.builder(id).build());
  }

  /** Gives a grant more time. */
  public AppliedSetting extendGrant(ExtendGrantParams params) {
    return transport.call(new Route("extendGrant", Route.Kind.OPERATION, "/v1/grants/{grant}/extend"), params.fields(), AppliedSetting.class);
  }

  /** Gives a grant more time. */
  public AppliedSetting extendGrant(String grant) {
    return extendGrant(ExtendGrantParams.builder(grant).build());
  }

  /** Ends a grant and takes back what is left, or takes back a part. */
  public AppliedSetting revokeGrant(RevokeGrantParams params) {
    return transport.call(new Route("revokeGrant", Route.Kind.OPERATION, "/v1/grants/{grant}/revoke"), params.fields(), AppliedSetting.class);
  }

  /** Ends a grant and takes back what is left, or takes back a part. */
  public AppliedSetting revokeGrant(String grant) {
    return revokeGrant(RevokeGrantParams.builder(grant).build());
  }

  /** Reads the outcome of an operation, by its Idempotency-Key. */
  public GetOperationAnswer getOperation(GetOperationParams params) {
    return transport.call(new Route("getOperation", Route.Kind.READ, "/v1/operations/{id}"), params.fields(), GetOperationAnswer.class);
  }

  /** Reads the outcome of an operation, by its Idempotency-Key. */
  public GetOperationAnswer getOperation(String id) {
    return getOperation(GetOperationParams.builder(id).build());
  }

  /** Reads an entry. */
  public Entry getEntry(GetEntryParams params) {
    return transport.call(new Route("getEntry", Route.Kind.READ, "/v1/entries/{sequence}"), params.fields(), GetEntryAnswer.class).getEntry();
  }

  /** Reads an entry. */
  public Entry getEntry(long sequence) {
    return getEntry(GetEntryParams.builder(sequence).build());
  }

  /** Finds entries and refusals by operation id or reference, a page at a time. */
  public FindEntriesAnswer find(FindParams params) {
    return Pages.join(transport, new Route("find", Route.Kind.READ, "/v1/find"), params.fields(), FindEntriesAnswer.class);
  }

  /** Finds entries and refusals by operation id or reference, a page at a time. */
  public FindEntriesAnswer find(String text) {
    return find(FindParams.builder(text).build());
  }

  /** Lists top-ups, a page at a time. */
  public Pages<TopUpRecord, ListTopUpsAnswer> listTopUps(ListTopUpsParams params) {
    return new Pages<>(transport, new Route("listTopUps", Route.Kind.READ, "/v1/top-ups"), params.fields(), ListTopUpsAnswer.class, ListTopUpsAnswer::getTopUps);
  }

  /** Lists top-ups, a page at a time. */
  public Pages<TopUpRecord, ListTopUpsAnswer> listTopUps() {
    return listTopUps(ListTopUpsParams.builder().build());
  }

  /** Reads a top-up. */
  public TopUpRecord getTopUp(GetTopUpParams params) {
    return transport.call(new Route("getTopUp", Route.Kind.READ, "/v1/top-ups/{id}"), params.fields(), GetTopUpAnswer.class).getTopUp();
  }

  /** Reads a top-up. */
  public TopUpRecord getTopUp(String id) {
    return getTopUp(GetTopUpParams.builder(id).build());
  }

  /** Leases top-ups that are due, to charge for them. */
  public List<TopUpRecord> leaseTopUps(LeaseTopUpsParams params) {
    return transport.call(new Route("leaseTopUps", Route.Kind.REPEATABLE, "/v1/top-ups/lease"), params.fields(), LeaseTopUpsAnswer.class).getTopUps();
  }

  /** Leases top-ups that are due, to charge for them. */
  public List<TopUpRecord> leaseTopUps() {
    return leaseTopUps(LeaseTopUpsParams.builder().build());
  }

  /** Reports the outcome of the charge for a top-up. */
  public Applied settleTopUp(SettleTopUpParams params) {
    return transport.call(new Route("settleTopUp", Route.Kind.OPERATION, "/v1/top-ups/{top_up}/settle"), params.fields(), Applied.class);
  }

  /** Reports the outcome of the charge for a top-up. */
  public Applied settleTopUp(String topUp, String outcome) {
    return settleTopUp(SettleTopUpParams.builder(topUp, outcome).build());
  }

  /** Reads the cluster's time. */
  public GetClockAnswer getClock(GetClockParams params) {
    return transport.call(new Route("getClock", Route.Kind.READ, "/v1/clock"), params.fields(), GetClockAnswer.class);
  }

  /** Reads the cluster's time. */
  public GetClockAnswer getClock() {
    return getClock(GetClockParams.builder().build());
  }

  /** Moves the clock of a cluster that was created with ballast dev --clock. */
  public AdvanceClockAnswer advanceClock(AdvanceClockParams params) {
    return transport.call(new Route("advanceClock", Route.Kind.KEYED, "/v1/clock/advance"), params.fields(), AdvanceClockAnswer.class);
  }

  /** Moves the clock of a cluster that was created with ballast dev --clock. */
  public AdvanceClockAnswer advanceClock() {
    return advanceClock(AdvanceClockParams.builder().build());
  }

  /** Sends every change as it takes effect: JSON lines, or server-sent events if asked for. */
  public Feed watch(WatchParams params) {
    return new Feed(transport, new Route("watch", Route.Kind.READ, "/v1/feed"), params);
  }

  /** Sends every change as it takes effect: JSON lines, or server-sent events if asked for. */
  public Feed watch() {
    return watch(WatchParams.builder().build());
  }
}
