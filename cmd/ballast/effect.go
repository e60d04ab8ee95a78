package main

import (
	"cmp"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// effectView is what an operation did beyond the balances, in JSON. All fields are absent if its
// answer has no effect.
type effectView struct {
	Changes        []*periodChange `json:"changes,omitzero"`
	Unchanged      bool            `json:"unchanged,omitempty"`
	Room           string          `json:"room,omitempty"`
	RoomUnits      string          `json:"room_units,omitempty"`
	OwedAgain      string          `json:"owed_again,omitempty"`
	OwedAgainUnits string          `json:"owed_again_units,omitempty"`
	NextGrantAt    string          `json:"next_grant_at,omitempty"`
	Expired        string          `json:"expired,omitempty"`
	ExpiredUnits   string          `json:"expired_units,omitempty"`
	Removed        []string        `json:"removed,omitempty"`
	Paused         bool            `json:"paused,omitempty"`
	RestsUntil     string          `json:"rests_until,omitempty"`
	HeldBack       string          `json:"held_back,omitempty"`
	Obstacles      []string        `json:"obstacles,omitempty"`
	Warnings       []string        `json:"warnings,omitempty"`

	WriteOffCancelled      string `json:"write_off_cancelled,omitempty"`
	WriteOffCancelledUnits string `json:"write_off_cancelled_units,omitempty"`
}

func viewEffect(effect *ballastv1.Effect, d denomination) (v effectView) {
	switch {
	case effect == nil:
		return v
	case effect.Room != nil:
		v.Room, v.RoomUnits = d.withUnits(effect.GetRoom())
		return v
	}
	v.Changes, v.Unchanged = viewChanges(effect, d), effect.GetUnchanged()
	v.Removed, v.Obstacles, v.Warnings = effect.GetRemoved(), effect.GetObstacles(), effect.GetWarnings()
	v.Paused, v.RestsUntil, v.HeldBack = effect.GetPaused(), timetext.Format(effect.GetRestsUntil()), effect.GetHeldBack()
	v.OwedAgain, v.OwedAgainUnits = d.unlessZero(effect.GetOwedAgain())
	v.NextGrantAt = timetext.Format(effect.GetNextGrantAt())
	v.Expired, v.ExpiredUnits = d.unlessZero(effect.GetExpired())
	v.WriteOffCancelled, v.WriteOffCancelledUnits = d.unlessZero(effect.GetWriteOffCancelled())
	return v
}

func (v *effectView) tellWarnings(a *cli.App, prefix string) {
	for _, warning := range v.Warnings {
		a.Note("%s%s", prefix, warning)
	}
}

// expiredColumn is left out of narrow tables, because a note says the same.
var expiredColumn = render.Column{Name: "expired", Right: true, Wide: true}

// expiredCredit follows the amount in a note.
const expiredCredit = "went back to grants that have ended, and cannot be spent. To give it anyway: ballast grant create"

// tellLostCredit says if a refund or a release has given the customer less than its amount.
func (v *effectView) tellLostCredit(a *cli.App) {
	tellReturnedCredit(a, v.Changes)
	if v.Expired != "" {
		a.Note("%s %s", v.Expired, expiredCredit)
	}
	tellCancelledWriteOff(a, v.WriteOffCancelled)
}

func tellCancelledWriteOff(a *cli.App, amount string) {
	if amount != "" {
		a.Note("%s cancels a write-off, so the customer does not get that part.", amount)
	}
}

// unstartedCredit returns what a revocation that moved nothing has taken from a grant before its
// start. Before cluster version 7, only the operation can tell that.
func unstartedCredit(op *ballastv1.Operation, result *ballastv1.Result) int64 {
	revoke, changes := op.GetRevokeGrant(), result.GetEffect().GetChanges()
	if revoke == nil || revoke.Refund != nil || len(changes) == 0 {
		return revoke.GetAmount()
	}
	return cmp.Or(changes[0].GetRevoked(), revoke.GetAmount())
}
