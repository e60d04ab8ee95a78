package main

import (
	"cmp"
	"context"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the notes of allowance set. If something cannot be read for one, the allowance is
// still fine, and the note is left out.

// otherAllowances lists an account's allowances that are on, except the one with a name.
func otherAllowances(ctx context.Context, c *client.Client, account, name string) string {
	all, _ := c.ListAllowances(ctx, account)
	var names []string
	for _, r := range all {
		if other := r.GetAllowance(); !other.GetOff() && other.GetName() != name {
			names = append(names, cmp.Or(other.GetName(), "the one without a name"))
		}
	}
	return strings.Join(names, ", ")
}

// tellPeriod says where the present period differs from what the user may expect, and when the
// next one begins. before is the allowance as it was, or nil.
func tellPeriod(ctx context.Context, a *cli.App, c *client.Client, set *ballastv1.SetAllowance, before *ballastv1.GetAllowanceResponse) {
	r, err := c.GetNamedAllowance(ctx, set.GetAccount(), set.GetName())
	if err != nil {
		return
	}
	if before.GetCredit() > 0 && hasOtherSchedule(before, r) && (!set.GetProrate() || isBelowVersion(ctx, c, 5)) {
		a.Note("The schedule has changed. The old period keeps its grant until %s, and none of its price is returned. To take that "+
			"grant back: ballast grant revoke", timetext.Words(before.GetEndsAt()))
	}
	if r.GetPeriod() > 0 && r.GetCredit() <= r.GetSpent() && wasRevoked(ctx, c, r) {
		a.Note("The present period has no credit left: its grant was revoked, and is not given again. If its whole price was returned, " +
			"you can sell the period again: run this command with --off, then set these terms again. Otherwise: ballast grant create")
	}
	if r.GetCutByCeiling() {
		a.Note("The account's ceiling has cut this period's grant. Once there is room, --now grants the rest.")
	}
	if r.GetRenewsAt() != 0 {
		a.Note("The next period begins at %s.", timetext.Words(r.GetRenewsAt()))
	}
}

// hasOtherSchedule reports whether new terms, and not a renewal, have begun another period.
func hasOtherSchedule(before, after *ballastv1.GetAllowanceResponse) bool {
	was, is := before.GetAllowance(), after.GetAllowance()
	otherTerms := was.GetEvery() != is.GetEvery() || was.GetFrom() != is.GetFrom()
	return otherTerms && (before.GetStartedAt() != after.GetStartedAt() || before.GetEndsAt() != after.GetEndsAt())
}

// wasRevoked reports whether a caller has ended a grant of an allowance's present period.
func wasRevoked(ctx context.Context, c *client.Client, r *ballastv1.GetAllowanceResponse) bool {
	for g, err := range c.ListGrants(ctx, r.GetAllowance().GetAccount(), true) {
		if err != nil || g.GetCreated() < r.GetStartedAt() { // the newest come first
			break
		}
		isOwn := g.GetOrigin() == ballastv1.GrantOrigin_GRANT_ORIGIN_ALLOWANCE && g.GetAllowance() == r.GetAllowance().GetName()
		if isOwn && g.GetState() == ballastv1.GrantState_GRANT_STATE_REVOKED {
			return true
		}
	}
	return false
}
