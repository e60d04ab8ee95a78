package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/refusal"
)

// explainRefusal says why an operation was refused, and what to do. ownID means that the caller
// gave the operation's id.
func explainRefusal(
	ctx context.Context, c *client.Client, op *ballastv1.Operation, result *ballastv1.Result, d denomination, ownID bool,
) (text, way string) {
	refused := refusal.Refused{Op: op, Result: result, Scale: d.scale, Ledger: d.ledger, Spell: spell}
	text = refused.Cause(ctx, c)
	way = adviceOn(op, refused.Explain(), ownID)
	switch result.GetCode() { // a person has time for more reads
	case ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS:
		return compareLedgers(ctx, c, op.GetCreateLedger(), text, way)
	case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:
		return compareAccounts(ctx, c, op.GetCreateAccount(), text, way)
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		if isRepeat, _ := refused.LookUpRepeat(ctx, c); isRepeat { // the conflict is the answer anyway
			why := refused.Explain()
			return why.Cause, "nothing was done by this call. " + why.Remedy
		}
		if known, _ := c.Operation(ctx, op.GetId()); limits.StandbyLedger(known.GetResult().GetAccount()) != "" && result.GetSequence() == 0 {
			return text + ", which the standby has refused", "nothing was done by this call. Repeat the first call exactly: its account, " +
				"amount, reference, code and event time, and the rest of its transaction. Keep the id, or a redelivery would count twice"
		}
		return usedBefore(ctx, c, op.GetId(), result, text), way
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY:
		return explainNoCharge(ctx, c, op.GetRefund().GetCharge(), text, way)
	case ballastv1.ResultCode_RESULT_CODE_TOO_OLD:
		return explainTooOld(ctx, c, op, text, way)
	case ballastv1.ResultCode_RESULT_CODE_EXCEEDS_PAYMENT, ballastv1.ResultCode_RESULT_CODE_CURRENCY_MISMATCH:
		return describePayment(ctx, c, op.GetChargeback(), text, way)
	}
	return text, way
}

// spellings has the calls that advice names, and the fields whose flags have other names.
var spellings = map[string]string{
	"amount": "AMOUNT", "credit_account": "--to", "if_labels": "--if-label", "sum_cap": "--sum", "threshold": "--below",
	"count_cap": "--count", "period_ends_at": "--period-ends",

	"chargeback":    "ballast chargeback",
	"create_charge": "ballast charge",
	"create_grant":  "ballast grant create ACCOUNT AMOUNT",
	"find":          "ballast find ID",
	"get_budget":    "ballast account budget ACCOUNT",
	"get_grant":     "ballast grant get SUBJECT",
	"get_operation": "ballast operation get ID",
	"get_statement": "ballast statement ACCOUNT",
	"get_top_up":    "ballast topup get SUBJECT",
	"list_children": "ballast account children ACCOUNT",
	"list_grants":   "ballast grant list ACCOUNT --all",
	"revoke_grant":  "ballast grant revoke",
	"set_frozen":    "ballast account unfreeze ACCOUNT",
}

// spell returns the flag or the command for a name of the wire.
func spell(r *refusal.Refused, name string) string {
	return strings.NewReplacer(
		"ACCOUNT", cli.ShellWord(cmp.Or(r.Account(), "ACCOUNT")),
		"SUBJECT", cli.ShellWord(opinfo.Subject(r.Op).ID),
		"ID", cli.ShellWord(r.Op.GetId()),
	).Replace(cmp.Or(spellings[name], "--"+strings.ReplaceAll(name, "_", "-")))
}

// wayOn says what to do after a refusal. It suggests another attempt only if that can help.
func wayOn(op *ballastv1.Operation, result *ballastv1.Result, ownID bool) string {
	return adviceOn(op, (&refusal.Refused{Op: op, Result: result, Spell: spell}).Explain(), ownID)
}

// adviceOn is wayOn for a refusal that has been explained already.
func adviceOn(op *ballastv1.Operation, why opinfo.Refusal, ownID bool) string {
	way := "nothing was done"
	switch {
	case why.Fault == opinfo.Exists && why.Remedy == "":
		return "if that is what you wanted, there is nothing more to do"
	case why.OfID:
		way += " by this call"
	case op.GetCharge().GetHold() != "": // a corrected charge passes under the same id
	case ownID && !why.Transient():
		way += fmt.Sprintf(", and the answer to %s is final", cli.ShellWord(op.GetId()))
		if why.Remedy != "" {
			way += ", so a corrected command needs a new --id"
		}
	}
	if why.Remedy != "" {
		way += ". " + why.Remedy
	}
	if why.Transient() {
		way += ". Once " + why.Once + ", " + tryAgain(op, ownID)
	}
	return way
}

// subject returns the account that an operation is about; for a transfer, the debited one.
func subject(op *ballastv1.Operation) string { return opinfo.IDOf(op, opinfo.Account) }

func grantOf(op *ballastv1.Operation) string { return opinfo.IDOf(op, opinfo.Grant) }
func topUpOf(op *ballastv1.Operation) string { return opinfo.IDOf(op, opinfo.TopUp) }
func holdOf(op *ballastv1.Operation) string  { return opinfo.IDOf(op, opinfo.Hold) }

// refusedBefore says when a repeated answer was first given.
func refusedBefore(result *ballastv1.Result) string {
	if !result.GetReplayed() || result.GetAnsweredAt() == 0 {
		return "refused"
	}
	return "refused before, at " + timetext.Words(result.GetAnsweredAt())
}

// tryAgain says how to make the next attempt of an operation. The id must be repeated only if the
// caller gave it.
func tryAgain(op *ballastv1.Operation, ownID bool) string {
	if !ownID {
		return "run the command again"
	}
	return fmt.Sprintf("run the same command with --id %s --retry-refused", cli.ShellWord(op.GetId()))
}

// explainNoCharge names the right command if a refund has the id of a credit or a grant, which will
// never become a charge. Otherwise it returns text and way.
func explainNoCharge(ctx context.Context, c *client.Client, id, text, way string) (string, string) {
	if id == "" {
		return text, way
	}
	known, _ := c.Operation(ctx, id) // without an answer, the general advice stays
	switch e := known.GetEntry(); e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_CREDIT, ballastv1.EntryKind_ENTRY_KIND_PAST_PAYMENT:
		what := "credit"
		if e.GetWriteOff() {
			what = "write-off"
		}
		way = fmt.Sprintf("nothing was done. That id belongs to a %s. To take the %[1]s back: ballast reverse %d --ledger %s",
			what, e.GetSequence(), e.GetLedger())
	case ballastv1.EntryKind_ENTRY_KIND_GRANT_CREATED, ballastv1.EntryKind_ENTRY_KIND_GRANT_SCHEDULED:
		way = "nothing was done. That id belongs to a grant. To take the grant back: ballast grant revoke " + cli.ShellWord(id)
	}
	return text, way
}

// explainTooOld returns more exact texts for TOO_OLD if history shows that the id did not take
// effect. Otherwise it returns text and way.
func explainTooOld(ctx context.Context, c *client.Client, op *ballastv1.Operation, text, way string) (string, string) {
	if op.GetCharge() != nil { // with another id, the job could be charged twice
		return text, way
	}
	known, err := c.Operation(ctx, op.GetId())
	if err != nil || known.GetKnown() || opinfo.MayBeInExpiredHistory(known, op.GetIssuedAt()) {
		return text, way
	}
	return fmt.Sprintf("operation id %q never took effect. It may have been refused, but refusals this old are forgotten",
			op.GetId()),
		"nothing was done. To do it now, give it another --id"
}

// usedBefore adds to text what an id was used for, as far as that is known.
func usedBefore(ctx context.Context, c *client.Client, id string, result *ballastv1.Result, text string) string {
	known, err := c.Operation(ctx, id)
	switch {
	case err != nil || !known.GetKnown():
		return text
	case known.GetEntry() != nil && result.GetSequence() == 0:
		return text + ", or the retry has another --issued-at, which counts at cluster version 1: " + didInWords(known.GetEntry())
	case known.GetEntry() != nil:
		return text + ": " + didInWords(known.GetEntry())
	case result.GetSequence() != 0: // a charge that was booked under another id
		return fmt.Sprintf("%s: entry %d has booked this charge late or in part", text, result.GetSequence())
	case known.GetInGroup():
		return text + ", in a group that was refused\n" +
			"To see why, and how to try the group again: ballast operation get " + cli.ShellWord(id)
	case !opinfo.Applied(known.GetResult()):
		return text + ", which was refused: " + opinfo.CodeInWords(known.GetResult().GetCode()) + "\nWhat it asked for: ballast operation get " +
			cli.ShellWord(id)
	}
	return text
}

// didInWords says what an entry's operation did, and when, without the new balances.
func didInWords(e *ballastv1.Entry) string {
	d, when := denomination{ledger: e.GetLedger(), scale: e.GetScale()}, ", at "+timetext.Words(e.GetLogTime())
	kind, amount := opinfo.KindName(e.GetKind()), d.format(e.GetAmount())
	if e.GetOpeningBalance() || e.GetWriteOff() {
		kind = activity.KindInWords(e)
	}
	if opinfo.AppliedElsewhere(e) {
		return "it was applied in another system, and brought here" + when
	}
	if e.Uncharged != nil { // a retry needs the cost, of which the entry's amount may be only a part
		cost := d.format(e.GetAmount() + e.GetExcess() + e.GetUncharged())
		return fmt.Sprintf("charge of %s to %s (%s uncharged)%s", cost, cli.ShellWord(activity.AccountOf(e)), d.format(e.GetUncharged()), when)
	}
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_CREDIT:
		return fmt.Sprintf("%s of %s to %s%s", kind, amount, cli.ShellWord(e.GetCreditAccount()), when)
	case ballastv1.EntryKind_ENTRY_KIND_DEBIT:
		return fmt.Sprintf("%s of %s from %s%s", kind, amount, cli.ShellWord(e.GetDebitAccount()), when)
	case ballastv1.EntryKind_ENTRY_KIND_TRANSFER:
		return fmt.Sprintf("%s of %s from %s to %s%s", kind, amount, cli.ShellWord(e.GetDebitAccount()), cli.ShellWord(e.GetCreditAccount()),
			when)
	}
	return activity.Plain.Change(e) + when
}

// ofRepeat replaces the failure to find the hold, grant or top-up that an operation names. The
// cluster forgets those some time after their end, but a repeat must still get its first answer. So
// if the id took effect, its entry gives the denomination.
func (f *operationFlags) ofRepeat(ctx context.Context, c *client.Client, d denomination, failure error) (denomination, error) {
	if failure == nil || f.id == "" || ctx.Err() != nil {
		return d, failure
	}
	known, err := c.Operation(ctx, f.id)
	if e := known.GetEntry(); e != nil {
		return denomination{ledger: e.GetLedger(), scale: e.GetScale()}, nil
	}
	return d, cmp.Or(err, failure)
}
