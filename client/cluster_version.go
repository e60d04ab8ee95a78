package client

import (
	"cmp"
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// checkClusterVersion keeps operations from a cluster below the version that they need. An older
// leader ignores fields that it does not know, and would report success for an account without its
// parent, or for caps without those by the calendar.
//
// The version never goes back, so the leader is asked only until it has named one that is enough.
func (c *Client) checkClusterVersion(ctx context.Context, ops []*ballastv1.Operation) error {
	for i, op := range ops {
		needed, field := neededVersion(op)
		if err := c.requireVersion(ctx, needed, field); err != nil {
			return atPosition(err, i, len(ops))
		}
	}
	return nil
}

// checkVersionOfRead does the same for a read. An older member would ignore a filter.
func (c *Client) checkVersionOfRead(ctx context.Context, request proto.Message) error {
	if r, lists := request.(*ballastv1.ListAccountsRequest); lists && r.Below != nil {
		return c.requireVersion(ctx, 4, "below")
	}
	return nil
}

func (c *Client) requireVersion(ctx context.Context, needed uint32, field string) error {
	if needed <= c.clusterVersion.Load() {
		return nil
	}
	answer, err := c.Operation(ctx, c.NewID()) // every role may ask this, and any id will do
	if err != nil {
		return &NotDoneError{Cause: err}
	}
	if answer.GetClusterVersion() < needed {
		return invalidf(field, "this needs cluster version %d: upgrade all members, then run ballast cluster raise-version", needed)
	}
	c.clusterVersion.Store(answer.GetClusterVersion())
	return nil
}

// neededVersion returns the cluster version that an operation needs, and the field that needs it.
// It returns 0 if every leader either understands the operation or refuses it.
func neededVersion(op *ballastv1.Operation) (version uint32, field string) {
	if field := fieldOfVersion4(op); field != "" {
		return 4, field
	}
	if field := fieldOfVersion3(op); field != "" {
		return 3, field
	}
	return 0, ""
}

// when returns the name of a field if it is set, and otherwise "".
func when(set bool, field string) string {
	if set {
		return field
	}
	return ""
}

// fieldOfVersion4 names a field of an operation that needs cluster version 4, or returns "".
func fieldOfVersion4(op *ballastv1.Operation) string {
	switch k := op.GetKind().(type) {
	case *ballastv1.Operation_SetTopUpPolicy:
		return when(k.SetTopUpPolicy.GetResume(), "set_top_up_policy.resume")
	case *ballastv1.Operation_Hold:
		return when(k.Hold.GetNoGrants(), "hold.no_grants")
	case *ballastv1.Operation_CreateGrant:
		g := k.CreateGrant
		return cmp.Or(when(g.Price != nil, "create_grant.price"), when(len(g.GetOnly()) > 0, "create_grant.only"),
			when(g.GetStartsAt() != 0, "create_grant.starts_at"), when(g.GetWarn() != 0, "create_grant.warn"))
	case *ballastv1.Operation_SetAllowance:
		a := k.SetAllowance
		_, isMonths := limits.ParseMonths(a.GetEvery())
		return cmp.Or(when(a.Price != nil, "set_allowance.price"), when(a.GetName() != "", "set_allowance.name"),
			when(len(a.GetOnly()) > 0, "set_allowance.only"), when(a.GetAllCodes(), "set_allowance.all_codes"),
			when(len(a.GetAlerts()) > 0, "set_allowance.alerts"), when(a.GetProrate(), "set_allowance.prorate"),
			when(isMonths, "set_allowance.every"))
	case *ballastv1.Operation_RevokeGrant:
		return when(k.RevokeGrant.Amount != nil, "revoke_grant.amount")
	case *ballastv1.Operation_SetVelocity:
		hasAlerts := func(c *ballastv1.CalendarCap) bool { return len(c.GetAlerts()) > 0 }
		return cmp.Or(when(len(k.SetVelocity.GetOnly()) > 0, "set_velocity.only"),
			when(slices.ContainsFunc(k.SetVelocity.GetCalendarCaps(), hasAlerts), "set_velocity.calendar_caps.alerts"))
	case *ballastv1.Operation_AddExtra:
		return "add_extra"
	case *ballastv1.Operation_Payout:
		return "payout"
	case *ballastv1.Operation_Chargeback:
		return "chargeback"
	}
	return ""
}

// fieldOfVersion3 names a field of an operation that needs cluster version 3, or returns "".
func fieldOfVersion3(op *ballastv1.Operation) string {
	if op.GetCodeName() != "" {
		return "code_name"
	}
	switch k := op.GetKind().(type) {
	case *ballastv1.Operation_Debit:
		return when(k.Debit.GetOverrun(), "debit.overrun")
	case *ballastv1.Operation_Transfer:
		return when(k.Transfer.GetSpendGrants(), "transfer.spend_grants")
	case *ballastv1.Operation_TransferUpTo:
		return when(k.TransferUpTo.GetSpendGrants(), "transfer_up_to.spend_grants")
	case *ballastv1.Operation_CaptureHold:
		return cmp.Or(when(k.CaptureHold.GetOverrun(), "capture_hold.overrun"), when(k.CaptureHold.GetSpendGrants(), "capture_hold.spend_grants"))
	case *ballastv1.Operation_Reverse:
		return when(k.Reverse.GetInParts(), "reverse.in_parts")
	case *ballastv1.Operation_CreateAccount:
		return cmp.Or(when(k.CreateAccount.GetParent() != "", "create_account.parent"),
			when(k.CreateAccount.GetDebtLimit() != 0, "create_account.debt_limit"))
	case *ballastv1.Operation_SetLimits:
		return when(k.SetLimits.DebtLimit != nil, "set_limits.debt_limit")
	case *ballastv1.Operation_SetVelocity:
		return when(len(k.SetVelocity.GetCalendarCaps()) > 0, "set_velocity.calendar_caps")
	case *ballastv1.Operation_SetLowBalance:
		return when(k.SetLowBalance.GetIgnoreHolds(), "set_low_balance.ignore_holds")
	case *ballastv1.Operation_SetTopUpPolicy:
		return cmp.Or(when(k.SetTopUpPolicy.GetIgnoreHolds(), "set_top_up_policy.ignore_holds"),
			when(k.SetTopUpPolicy.GetExpiresIn() != 0, "set_top_up_policy.expires_in"))
	case *ballastv1.Operation_CreateGrant:
		return "create_grant"
	case *ballastv1.Operation_ExtendGrant:
		return "extend_grant"
	case *ballastv1.Operation_RevokeGrant:
		return "revoke_grant"
	case *ballastv1.Operation_SetAllowance:
		return "set_allowance"
	}
	return ""
}
