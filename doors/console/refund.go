package console

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/activity"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// isCharge reports whether an entry took money from an account in a way that can be reversed.
func isCharge(e *ballastv1.Entry, account string) bool {
	paid := activity.SideOf(e, account).Units < 0 && !activity.IsSystem(account)
	return paid && e.GetReversedSequence() == 0 && e.GetGrant() == nil
}

func planRefund(v *pageRequest, f *form) (*ballastv1.Operation, error) {
	charge, refunded, err := v.readCharge(f)
	if err != nil {
		return nil, err
	}
	payer, err := v.client.Account(v.ctx, charge.GetDebitAccount(), v.read()...)
	if err != nil {
		return nil, err
	}
	rest := charge.GetAmount() - refunded
	f.Facts = []fact{
		{Name: "Charge", Value: fmt.Sprintf("%s, entry #%d", f.text(charge.GetAmount()), charge.GetSequence())},
		{Name: "Time", At: activity.EffectiveTime(charge)},
		{Name: "Reference", Value: charge.GetReference()},
	}
	if refunded != 0 {
		f.Facts = append(f.Facts, fact{Name: "Refunded before", Value: f.text(refunded)})
	}
	if !f.posted {
		// The form says whether its user has seen an earlier refund. If not, and a colleague is
		// faster, the cluster refuses this one.
		if refunded != 0 {
			f.Fields.Set("further", "yes")
		}
		if !f.Fields.Has("amount") {
			f.Fields.Set("amount", amountText(rest, charge.GetScale()))
		}
		if rest == 0 {
			f.Obstacle = "All of this charge has been refunded."
		}
	}
	units := f.amount()
	if units > rest && !f.posted {
		f.Problems["amount"] = "At most " + f.text(rest) + " can be refunded."
	}
	expiring, err := v.expiringPart(charge, refunded, units)
	if err != nil {
		return nil, err
	}
	f.Button = "Refund " + f.text(units)
	f.Changes = []change{{"Balance of " + payer.GetId(), payer.GetPosted(), payer.GetPosted() + units - expiring}}
	f.Effects = []string{f.text(units) + " goes back to where the charge took it from. No money is paid out to a card or a bank."}
	if receiver := charge.GetCreditAccount(); !activity.IsSystem(receiver) {
		f.Effects = append(f.Effects, "It is taken from "+receiver+", which received it.")
	}
	if expiring != 0 {
		f.Effects = append(f.Effects, f.text(expiring)+" of it came from grants that have ended, and expires at once. "+
			"To give the customer that part too, give goodwill credit.")
	}
	f.Effects = append(f.Effects, "A refund cannot be undone.")
	op := client.NewReverse(charge.GetSequence(), units)
	op.GetReverse().InParts = f.Fields.Has("further")
	return op, nil
}

// readCharge returns the entry that a form names, and how much of it is known to be refunded.
func (v *pageRequest) readCharge(f *form) (_ *ballastv1.Entry, refunded int64, _ error) {
	sequence, err := strconv.ParseUint(f.Fields.Get("entry"), 10, 63)
	if err != nil {
		return nil, 0, badForm()
	}
	// No refusal is older than Until, so the only event is the entry.
	page, err := activity.Read(v.ctx, v.client, f.Account, activity.Range{Limit: 1, Before: sequence + 1, Until: 1}, v.read()...)
	if err != nil {
		return nil, 0, err
	}
	if len(page.Events) == 0 || page.Events[0].Sequence != sequence || !isCharge(page.Events[0].Entry, f.Account.GetId()) {
		return nil, 0, client.ErrUnknownEntry
	}
	refunded, _ = strconv.ParseInt(page.Events[0].RefundedUnits, 10, 64) // it is empty if there is no refund
	return page.Events[0].Entry, refunded, nil
}

// expiringPart returns how much of a refund goes back to grants that have ended. Refunds begin with
// what the charge drew last, so this one covers the range from rest-units to rest of the charge.
func (v *pageRequest) expiringPart(charge *ballastv1.Entry, refunded, units int64) (expiring int64, _ error) {
	live := []ballastv1.GrantState{ballastv1.GrantState_GRANT_STATE_OPEN, ballastv1.GrantState_GRANT_STATE_SPENT}
	rest, drawn := charge.GetAmount()-refunded, int64(0)
	for _, part := range charge.GetParts() {
		if part.GetReleased() {
			continue
		}
		share := min(drawn+part.GetAmount(), rest) - max(drawn, rest-units)
		if drawn += part.GetAmount(); share <= 0 {
			continue
		}
		grant, err := v.client.GetGrant(v.ctx, part.GetGrant(), v.read()...)
		if err != nil && !errors.Is(err, client.ErrUnknownGrant) { // an ended grant is forgotten after a while
			return 0, err
		}
		if !slices.Contains(live, grant.GetState()) {
			expiring += share
		}
	}
	return expiring, nil
}
