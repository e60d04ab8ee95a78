package main

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/cmd/ballast/internal/exporter"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// refusalText says why an operation was refused: the account, what was asked for, and what was
// available.
func refusalText(op *ballastv1.Operation, result *ballastv1.Result, d denomination) string {
	if text, _ := aboutPolicy(op, result, d); text != "" {
		return text
	}
	if text, _ := aboutPayment(op, result, d); text != "" {
		return text
	}
	account := result.GetAccount()
	if account == "" {
		account = subject(op)
	}
	asked, available := d.format(result.GetAsked()), d.format(result.GetAvailable())
	switch code := result.GetCode(); code {
	case ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS:
		if op.GetSetLimits() != nil {
			return fmt.Sprintf("account %q: insufficient funds: without its grants and what is held it has %s, and these limits allow no "+
				"less than %s. Grants do not count, because they can end", account, available, asked)
		}
		if isOverrun(op) {
			return fmt.Sprintf("account %q: insufficient funds: asked %s, the most within its debt limit is %s (ledger %s)",
				account, asked, available, d.ledger)
		}
		return fmt.Sprintf("account %q: insufficient funds: asked %s, available %s (ledger %s)", account, asked, available, d.ledger)
	case ballastv1.ResultCode_RESULT_CODE_CEILING_EXCEEDED:
		if limits := op.GetSetLimits(); limits != nil {
			return fmt.Sprintf("account %q: its balance is above the ceiling asked for, %s", account, d.format(limits.GetCeiling()))
		}
		return fmt.Sprintf("account %q: ceiling exceeded: asked %s, room below the ceiling %s (ledger %s)", account, asked, available, d.ledger)
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ACCOUNT:
		return fmt.Sprintf("there is no account %q", account)
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_LEDGER:
		return fmt.Sprintf("there is no ledger %q", d.ledger)
	case ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS:
		return fmt.Sprintf("there is a ledger %q already", d.ledger)
	case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:
		return fmt.Sprintf("there is an account %q already", account)
	case ballastv1.ResultCode_RESULT_CODE_LEDGER_MISMATCH:
		if k := op.GetCreateAccount(); k != nil {
			return fmt.Sprintf("the parent %q does not belong to ledger %q", k.GetParent(), k.GetLedger())
		}
		return fmt.Sprintf("accounts %q and %q belong to different ledgers",
			subject(op), opinfo.AccountOn(op, opinfo.Credited))
	case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED:
		return fmt.Sprintf("account %q is closed", account)
	case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN:
		return fmt.Sprintf("account %q is frozen", account)
	case ballastv1.ResultCode_RESULT_CODE_OVERFLOW:
		if result.GetAvailable() != 0 { // only terms have a most
			return fmt.Sprintf("account %q: %s could use up the 64 bits of ledger %s; give at most %s", account, asked, d.ledger, available)
		}
		return fmt.Sprintf("account %q: its balance would leave the range of 64 bits", account)
	case ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY:
		return fmt.Sprintf("account %q still has money posted or held, or a grant that has not started", account)
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_HOLD:
		return fmt.Sprintf("there is no hold %q, or it ended long ago", holdOf(op))
	case ballastv1.ResultCode_RESULT_CODE_HOLD_EXISTS:
		return fmt.Sprintf("there is a hold %q already", op.GetId())
	case ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED, ballastv1.ResultCode_RESULT_CODE_HOLD_VOIDED,
		ballastv1.ResultCode_RESULT_CODE_HOLD_EXPIRED:
		return fmt.Sprintf("hold %q has ended: it was %s", holdOf(op), map[ballastv1.ResultCode]string{
			ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED: "captured", ballastv1.ResultCode_RESULT_CODE_HOLD_VOIDED: "voided",
			ballastv1.ResultCode_RESULT_CODE_HOLD_EXPIRED: "left to expire",
		}[code])
	case ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD:
		return fmt.Sprintf("hold %q holds less: asked %s, held %s (ledger %s)", holdOf(op), asked, available, d.ledger)
	case ballastv1.ResultCode_RESULT_CODE_SAME_ACCOUNT:
		return fmt.Sprintf("account %q is the one that is debited", account)
	case ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH:
		return fmt.Sprintf("account %q has changed: its version is %d, not %d", account, result.GetVersion(), op.GetIfVersion())
	case ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED:
		return fmt.Sprintf("account %q: its caps allow less at the moment: asked %s, room %s (ledger %s)", account, asked, available, d.ledger)
	case ballastv1.ResultCode_RESULT_CODE_BOUND_EXCEEDED:
		return fmt.Sprintf("account %q: the change would cross --bound %s: asked %s, the most that would pass is %s (ledger %s)",
			account, d.format(op.GetBoundedChange().GetBound()), asked, d.format(max(0, result.GetAvailable())), d.ledger)
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY:
		return fmt.Sprintf("there is no entry %d", op.GetReverse().GetSequence())
	case ballastv1.ResultCode_RESULT_CODE_ENTRY_EXPIRED:
		return fmt.Sprintf("entry %d has expired: ballast status shows the oldest one", op.GetReverse().GetSequence())
	case ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE:
		if op.GetReverse().GetAmount() != 0 {
			return fmt.Sprintf("no part of entry %d can be reversed", op.GetReverse().GetSequence())
		}
		return fmt.Sprintf("entry %d moved nothing that can be moved back", op.GetReverse().GetSequence())
	case ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED:
		return fmt.Sprintf("entry %d was reversed before", op.GetReverse().GetSequence())
	case ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY:
		if op.GetReverse().GetInParts() {
			return fmt.Sprintf("entry %d has less left to refund: asked %s, left %s (ledger %s)",
				op.GetReverse().GetSequence(), asked, available, d.ledger)
		}
		return fmt.Sprintf("entry %d moved less: asked %s, moved %s (ledger %s)", op.GetReverse().GetSequence(), asked, available, d.ledger)
	default:
		return cmp.Or(aboutCredit(op, code, account), aboutID(op, code))
	}
}

// aboutID explains a refusal whose reason is not in the accounts.
func aboutID(op *ballastv1.Operation, code ballastv1.ResultCode) string {
	switch code {
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		return fmt.Sprintf("the id %q was used before for another operation", op.GetId())
	case ballastv1.ResultCode_RESULT_CODE_SUPERSEDED:
		return fmt.Sprintf("operation id %q is known with an attempt above %d", op.GetId(), op.GetAttempt())
	case ballastv1.ResultCode_RESULT_CODE_TOO_OLD:
		return fmt.Sprintf("operation id %q is too old to be tried; what became of earlier calls with it cannot be known any more",
			op.GetId())
	case ballastv1.ResultCode_RESULT_CODE_TOO_EARLY:
		return "the operation is stamped more than a minute ahead of the cluster's time: check this machine's clock"
	case ballastv1.ResultCode_RESULT_CODE_LIMIT_REACHED:
		return "the store has reached its limit of ledgers, accounts or holds"
	case ballastv1.ResultCode_RESULT_CODE_INVALID:
		return "a field is out of its documented bounds"
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP:
		return fmt.Sprintf("no top-up %q is remembered", topUpOf(op))
	case ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED:
		return fmt.Sprintf("top-up %q has ended: ballast topup get %s shows how", topUpOf(op), cli.ShellWord(topUpOf(op)))
	case ballastv1.ResultCode_RESULT_CODE_TOP_UP_LEASED:
		return fmt.Sprintf("top-up %q is leased by somebody else", topUpOf(op))
	case ballastv1.ResultCode_RESULT_CODE_TOP_UP_OPEN:
		return fmt.Sprintf("account %q has an open top-up: a card may have been charged", subject(op))
	default:
		return resultName(code)
	}
}

// wayOn says what to do after a refusal, like docs/reference/results.md. It suggests another
// attempt only if that can help. ownID means that the caller gave the operation's id.
func wayOn(op *ballastv1.Operation, result *ballastv1.Result, ownID bool) string {
	final := "nothing was done"
	if ownID {
		final = fmt.Sprintf("nothing was done, and the answer to %s is final", cli.ShellWord(op.GetId()))
	}
	_, policyAdvice := aboutPolicy(op, result, denomination{})
	_, paymentAdvice := aboutPayment(op, result, denomination{})
	if advice := cmp.Or(policyAdvice, paymentAdvice, creditAdvice(op, result)); advice != "" {
		return final + ". " + advice
	}
	switch result.GetCode() {
	case ballastv1.ResultCode_RESULT_CODE_CONFLICT:
		return "nothing was done by this call. A retry needs the same --reference, --code and --event-time too. If it is another change, " +
			"give it another --id"
	case ballastv1.ResultCode_RESULT_CODE_SUPERSEDED:
		return "nothing was done. The newest attempt's answer: ballast operation get " + cli.ShellWord(op.GetId())
	case ballastv1.ResultCode_RESULT_CODE_INVALID:
		return "nothing was done"
	case ballastv1.ResultCode_RESULT_CODE_LEDGER_EXISTS, ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS,
		ballastv1.ResultCode_RESULT_CODE_HOLD_EXISTS, ballastv1.ResultCode_RESULT_CODE_GRANT_EXISTS:
		return "if that is the one you want, nothing is left to do"
	case ballastv1.ResultCode_RESULT_CODE_TOO_OLD:
		return "nothing was done by this call. Check your books of record before you make this change again"
	case ballastv1.ResultCode_RESULT_CODE_LEDGER_MISMATCH,
		ballastv1.ResultCode_RESULT_CODE_ACCOUNT_CLOSED, ballastv1.ResultCode_RESULT_CODE_LIMIT_REACHED,
		ballastv1.ResultCode_RESULT_CODE_HOLD_CAPTURED, ballastv1.ResultCode_RESULT_CODE_HOLD_VOIDED,
		ballastv1.ResultCode_RESULT_CODE_HOLD_EXPIRED, ballastv1.ResultCode_RESULT_CODE_SAME_ACCOUNT,
		ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH,
		ballastv1.ResultCode_RESULT_CODE_EXCEEDS_ENTRY, ballastv1.ResultCode_RESULT_CODE_UNKNOWN_TOP_UP,
		ballastv1.ResultCode_RESULT_CODE_TOP_UP_ENDED, ballastv1.ResultCode_RESULT_CODE_ENTRY_EXPIRED,
		ballastv1.ResultCode_RESULT_CODE_UNKNOWN_ENTRY:
		// If an entry with this number appears later, it belongs to another operation.
		return final
	case ballastv1.ResultCode_RESULT_CODE_ACCOUNT_FROZEN:
		return fmt.Sprintf("nothing was done. Once it is unfrozen (ballast account unfreeze %s), %s",
			cli.ShellWord(cmp.Or(result.GetAccount(), subject(op))), tryAgain(op, ownID))
	case ballastv1.ResultCode_RESULT_CODE_NOT_EMPTY:
		return "nothing was done. End its holds, revoke its grants, and pay out its cash or settle its debt. Then " + tryAgain(op, ownID)
	case ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN:
		return fmt.Sprintf("nothing was done. Once they are closed (ballast account children %s), %s",
			cli.ShellWord(cmp.Or(result.GetAccount(), subject(op))), tryAgain(op, ownID))
	case ballastv1.ResultCode_RESULT_CODE_VELOCITY_EXCEEDED:
		if limit := result.GetCap(); limit.GetRoomAt() != 0 {
			return "nothing was done. Once there is room, " + tryAgain(op, ownID)
		} else if limit != nil {
			return "nothing was done. Once the cap is raised, " + tryAgain(op, ownID)
		}
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS:
		return "nothing was done. Once one of them is spent, has expired or is revoked, " + tryAgain(op, ownID)
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES:
		return "nothing was done. Once one of them is off and its period is over, " + tryAgain(op, ownID)
	case ballastv1.ResultCode_RESULT_CODE_TOO_EARLY:
		return "nothing was done. Once its time has come, " + tryAgain(op, ownID)
	case ballastv1.ResultCode_RESULT_CODE_INSUFFICIENT_FUNDS:
		if op.GetPayout() != nil {
			return "nothing was done. To refund a grant, use ballast grant revoke. Once there is cash, " + tryAgain(op, ownID)
		}
		if op.GetSetLimits() == nil {
			return "nothing was done. Once there is money, " + tryAgain(op, ownID)
		}
	}
	return "nothing was done. To try again, " + tryAgain(op, ownID)
}

// subject returns the account that an operation is about; for a transfer, the debited one.
func subject(op *ballastv1.Operation) string { return opinfo.IDOf(op, opinfo.Account) }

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

// explainTooOld returns more exact texts for TOO_OLD if history shows that the id did not take
// effect. Otherwise it returns text and way.
func explainTooOld(ctx context.Context, c *client.Client, op *ballastv1.Operation, text, way string) (string, string) {
	known, err := c.Operation(ctx, op.GetId())
	const searchesHistory = 2 // the cluster version
	if err != nil || known.GetClusterVersion() < searchesHistory || known.GetKnown() || mayBeInExpiredHistory(known, op.GetIssuedAt()) {
		return text, way
	}
	return fmt.Sprintf("operation id %q never took effect; it is so old that it may have been refused, and refusals are forgotten",
			op.GetId()),
		"nothing was done. To do it now, give it another --id"
}

// mayBeInExpiredHistory reports whether an unknown id may have taken effect in history that has
// expired. issued is the time of its call, or 0. A caller's clock may be a minute ahead.
func mayBeInExpiredHistory(answer *ballastv1.GetOperationResponse, issued int64) bool {
	return answer.GetHistoryBegins() != 0 && issued-int64(time.Minute) <= answer.GetHistoryBegins()
}

// usedBefore says what an id was used for, as far as that is known.
func usedBefore(ctx context.Context, c *client.Client, id string, result *ballastv1.Result) string {
	text := fmt.Sprintf("the id %q was used before for another operation", id)
	known, err := c.Operation(ctx, id)
	switch {
	case err != nil || !known.GetKnown():
		return text
	case known.GetEntry() != nil && result.GetSequence() == 0:
		return text + ", or the retry has another --issued-at, which counts at cluster version 1: " + didInWords(known.GetEntry())
	case known.GetEntry() != nil:
		return text + ": " + didInWords(known.GetEntry())
	case known.GetInGroup():
		return text + ", in a group that was refused\nWhy, and how to try the group again: ballast operation get " + cli.ShellWord(id)
	case known.GetResult().GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED:
		return text + ", which was refused: " + reasonInWords(known.GetResult().GetCode()) + "\nWhat it asked for: ballast operation get " +
			cli.ShellWord(id)
	}
	return text
}

// didInWords says what an entry's operation did, and when, without the new balances.
func didInWords(e *ballastv1.Entry) string {
	d, when := denomination{ledger: e.GetLedger(), scale: e.GetScale()}, ", at "+timetext.Words(e.GetLogTime())
	kind, amount := exporter.KindName(e.GetKind()), d.format(e.GetAmount())
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_CREDIT:
		return fmt.Sprintf("%s of %s to %s%s", kind, amount, cli.ShellWord(e.GetCreditAccount()), when)
	case ballastv1.EntryKind_ENTRY_KIND_DEBIT:
		return fmt.Sprintf("%s of %s from %s%s", kind, amount, cli.ShellWord(e.GetDebitAccount()), when)
	case ballastv1.EntryKind_ENTRY_KIND_TRANSFER:
		return fmt.Sprintf("%s of %s from %s to %s%s", kind, amount, cli.ShellWord(e.GetDebitAccount()), cli.ShellWord(e.GetCreditAccount()),
			when)
	}
	return changeInWords(e, d) + when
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
