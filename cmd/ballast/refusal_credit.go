package main

import (
	"context"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// aboutCredit explains the refusals that concern grants and accounts with a parent. It returns ""
// for the others.
func aboutCredit(op *ballastv1.Operation, code ballastv1.ResultCode, account string) string {
	switch code {
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT:
		return fmt.Sprintf("there is no grant %q, or it ended long ago", grantOf(op))
	case ballastv1.ResultCode_RESULT_CODE_GRANT_EXISTS:
		return fmt.Sprintf("there is a grant %q already", op.GetId())
	case ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED:
		if op.GetCreateGrant() != nil {
			return "the end of a new grant must be in the future"
		}
		if a := op.GetSetAllowance(); a != nil {
			return fmt.Sprintf("the allowance would grant nothing: its %d periods are over, counted from the first of its schedule", a.GetTimes())
		}
		return fmt.Sprintf("grant %q has ended: ballast grant get %s shows how", grantOf(op), cli.ShellWord(grantOf(op)))
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_GRANTS:
		return fmt.Sprintf("account %q has %d or more grants with money in them", account, limits.OpenGrants)
	case ballastv1.ResultCode_RESULT_CODE_SPENDS_GRANTS:
		return fmt.Sprintf("hold %q is paid from grants, which go to another account only with --spend-grants", holdOf(op))
	case ballastv1.ResultCode_RESULT_CODE_RESTRICTED_CREDIT:
		return fmt.Sprintf("hold %q is paid from credit that is only for charges with its code", holdOf(op))
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_ALLOWANCES:
		return fmt.Sprintf("account %q has %d other allowances", account, limits.Allowances)
	case ballastv1.ResultCode_RESULT_CODE_HAS_PARENT:
		return fmt.Sprintf("account %q has a parent, and so no money of its own", account)
	case ballastv1.ResultCode_RESULT_CODE_HAS_CHILDREN:
		return fmt.Sprintf("account %q has children that are open", account)
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LEVELS:
		return fmt.Sprintf("account %q cannot be a parent: there are at most %d levels", account, limits.Levels)
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_CAP:
		extra := op.GetAddExtra()
		return fmt.Sprintf("account %q has no cap for a %s%s", account, extra.GetPeriod(), activity.ForCodes(extra.GetOnly()))
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_CAPS:
		return fmt.Sprintf("account %q would have more than %d caps in all its lists", account, limits.AccountCaps)
	}
	return ""
}

// creditAdvice says what to do after a refusal that another attempt does not mend. It returns "" if
// there is no such advice.
func creditAdvice(op *ballastv1.Operation, result *ballastv1.Result) string {
	switch result.GetCode() {
	case ballastv1.ResultCode_RESULT_CODE_EXCEEDS_HOLD:
		return "Add --overrun to capture more than was held"
	case ballastv1.ResultCode_RESULT_CODE_SPENDS_GRANTS:
		return "Add --spend-grants, or capture without --to. Next time, create the hold with --no-grants"
	case ballastv1.ResultCode_RESULT_CODE_RESTRICTED_CREDIT:
		return "Capture it without --code and --to"
	case ballastv1.ResultCode_RESULT_CODE_HAS_PARENT:
		return "Use its root, which is the last line of: ballast account budget " + cli.ShellWord(result.GetAccount())
	case ballastv1.ResultCode_RESULT_CODE_TOO_MANY_LEVELS:
		return "Choose a parent that is higher up"
	case ballastv1.ResultCode_RESULT_CODE_UNKNOWN_CAP, ballastv1.ResultCode_RESULT_CODE_TOO_MANY_CAPS:
		return "To see its caps: ballast account budget " + cli.ShellWord(result.GetAccount())
	case ballastv1.ResultCode_RESULT_CODE_GRANT_ENDED, ballastv1.ResultCode_RESULT_CODE_UNKNOWN_GRANT:
		if op.GetSetAllowance() != nil {
			return "Give a larger --times, or begin a new schedule with --from"
		}
		return "To see the account's grants: ballast grant list ACCOUNT --all"
	case ballastv1.ResultCode_RESULT_CODE_NOT_REVERSIBLE:
		return "If the entry made a grant, use ballast grant revoke. A chargeback is reversed only as a whole"
	case ballastv1.ResultCode_RESULT_CODE_ALREADY_REVERSED:
		if !op.GetReverse().GetInParts() {
			return "If a part of the entry is left, add --in-parts to refund it"
		}
		return "To give more back: ballast credit"
	}
	return ""
}

func grantOf(op *ballastv1.Operation) string { return opinfo.IDOf(op, opinfo.Grant) }

// isOverrun reports whether an operation may use the debt limit.
func isOverrun(op *ballastv1.Operation) bool {
	return op.GetDebit().GetOverrun() || op.GetCaptureHold().GetOverrun()
}

// capHint names the cap that has refused. A refusal does not have the cap's extra room, so that is
// read from the account, unless the refusal is an old one.
func capHint(ctx context.Context, c *client.Client, result *ballastv1.Result, d denomination) string {
	refusing := result.GetCap()
	if refusing == nil {
		return ""
	}
	names := activity.CodesFor(ctx, c, d.ledger, refusing)
	text := "; " + activity.CapOfRefusal(refusing, d.scale, names)
	if result.GetReplayed() {
		return text
	}
	account, _ := c.Account(ctx, result.GetAccount()) // the refusal is right without it
	code := client.CodeLabel(refusing.GetCode(), names.Name(refusing.GetCode()))
	for _, list := range activity.CapLists(account) {
		isItsList := slices.Contains(list.GetOnly(), code) || len(list.GetOnly()) == 0 && refusing.GetCode() == 0
		for _, use := range list.GetCalendarCaps() {
			hasItsTerms := use.GetCap().GetPeriod() == refusing.GetPeriod() && use.GetCap().GetLimit() == refusing.GetLimit()
			if isItsList && hasItsTerms && use.GetExtra() > 0 {
				return text + "; the room includes that cap's extra " + d.format(use.GetExtra())
			}
		}
	}
	return text
}

// grantsHint explains why less may have been available than ballast balance shows.
func grantsHint(ctx context.Context, c *client.Client, op *ballastv1.Operation, result *ballastv1.Result, d denomination) string {
	transfer, upTo := op.GetTransfer(), op.GetTransferUpTo()
	plainOnly := transfer != nil && !transfer.GetSpendGrants() || upTo.GetCreditAccount() != "" && !upTo.GetSpendGrants()
	account, err := c.Account(ctx, result.GetAccount())
	switch {
	case err != nil:
	case plainOnly && account.GetGranted() > 0:
		return fmt.Sprintf("; another %s is in grants, which a transfer spends only with --spend-grants", d.format(account.GetGranted()))
	case account.GetRestricted() > 0:
		return fmt.Sprintf("; %s of its credit pays only for charges with certain codes", d.format(account.GetRestricted()))
	}
	return ""
}
