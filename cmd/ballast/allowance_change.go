package main

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/callername"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file shows the credit and the money that an operation moved. Before cluster version 5 the
// answer about an allowance does not have that, only the entries that follow it.

// periodChange is the credit that was granted or revoked, with its money, in JSON. A downgrade has
// one for each currency that its grants were paid in.
type periodChange struct {
	Granted         string `json:"granted,omitempty"`
	GrantedUnits    string `json:"granted_units,omitempty"`
	Revoked         string `json:"revoked,omitempty"`
	RevokedUnits    string `json:"revoked_units,omitempty"`
	Charge          string `json:"charge,omitempty"`
	ChargeUnits     string `json:"charge_units,omitempty"`
	Refund          string `json:"refund,omitempty"`
	RefundUnits     string `json:"refund_units,omitempty"`
	Forfeited       string `json:"forfeited,omitempty"`
	ForfeitedUnits  string `json:"forfeited_units,omitempty"`
	Reinstated      string `json:"reinstated,omitempty"`
	ReinstatedUnits string `json:"reinstated_units,omitempty"`
	// Currency is that of the money. It is empty for the ledger's asset.
	Currency string `json:"currency,omitempty"`

	granted, revoked, charge, refund, forfeited, reinstated int64
}

func changesPeriod(op *ballastv1.Operation) bool {
	return op.GetSetAllowance().GetProrate() || op.GetSetAllowance().GetNow()
}

// readPeriodChanges adds up what the allowance's entry with a sequence number has caused. It
// returns an empty list if that is nothing, and nil if the entries cannot be read.
func readPeriodChanges(ctx context.Context, c *client.Client, sequence uint64, d denomination) []*periodChange {
	set, err := c.Entry(ctx, sequence)
	if err != nil {
		return nil
	}
	changes := []*periodChange{}
	for {
		sequence++
		e, err := c.Entry(ctx, sequence)
		if err != nil && !errors.Is(err, client.ErrUnknownEntry) {
			return nil
		}
		if !isCausedBy(e, set) {
			return changes
		}
		currency := e.GetGrant().GetValue().GetCurrency()
		i := slices.IndexFunc(changes, func(p *periodChange) bool { return p.Currency == currency })
		if i < 0 {
			i = len(changes)
			changes = append(changes, &periodChange{Currency: currency})
		}
		changes[i].add(e, d)
	}
}

// isCausedBy reports whether an entry right after that of an allowance belongs to it. A renewal has
// a later time, and a caller's revocation has that caller.
func isCausedBy(e, set *ballastv1.Entry) bool {
	revoked := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_GRANT_REVOKED && e.GetCaller() == callername.System
	granted := e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED
	return (revoked || granted) && activity.EffectiveTime(e) == set.GetLogTime() && activity.AccountOf(e) == activity.AccountOf(set) &&
		e.GetGrant().GetAllowance() == set.GetAllowance().GetName()
}

func (p *periodChange) add(e *ballastv1.Entry, d denomination) {
	value := e.GetGrant().GetValue()
	switch {
	case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ALLOWANCE_GRANTED:
		p.granted += e.GetAmount()
		p.charge += value.GetPrice()
	case value != nil && value.Returned != nil:
		p.revoked += e.GetAmount()
		p.refund += value.GetReturned()
	default: // the credit returns the value that it had
		p.revoked += e.GetAmount()
		p.refund -= value.GetChange()
	}
	p.format(d)
}

// viewChanges converts the changes of an answer's effect. It never returns nil.
func viewChanges(effect *ballastv1.Effect, d denomination) []*periodChange {
	changes := []*periodChange{}
	for _, c := range effect.GetChanges() {
		p := &periodChange{
			Currency: c.GetCurrency(), granted: c.GetGranted(), revoked: c.GetRevoked(), charge: c.GetCharge(), refund: c.GetRefund(),
			forfeited: c.GetForfeited(), reinstated: c.GetReinstated(),
		}
		p.format(d)
		changes = append(changes, p)
	}
	return changes
}

func (p *periodChange) format(d denomination) {
	p.Granted, p.GrantedUnits = d.unlessZero(p.granted)
	p.Revoked, p.RevokedUnits = d.unlessZero(p.revoked)
	d.scale = activity.ScaleOf(p.Currency, d.scale)
	p.Charge, p.ChargeUnits = d.unlessZero(p.charge)
	p.Refund, p.RefundUnits = d.unlessZero(p.refund)
	p.Forfeited, p.ForfeitedUnits = d.unlessZero(p.forfeited)
	p.Reinstated, p.ReinstatedUnits = d.unlessZero(p.reinstated)
}

func (p *periodChange) inWords() string {
	text := ""
	switch {
	case p.Granted != "":
		text = "It granted " + p.Granted + " for the present period. "
	case p.Revoked != "":
		text = "It revoked " + p.Revoked + " of the present period's credit. "
	}
	return strings.TrimSpace(text + p.moneyInWords())
}

// inSums names the amounts for any kind of operation, such as "granted 5.00, charge 4.00 EUR".
func (p *periodChange) inSums() string {
	var parts []string
	for pair := range slices.Chunk(appendUsed(nil, "granted", p.Granted, "revoked", p.Revoked, "charge", p.Charge, "refund", p.Refund), 2) {
		parts = append(parts, strings.Join(pair, " "))
	}
	return p.withCurrency(strings.Join(parts, ", "))
}

func (p *periodChange) withCurrency(money string) string {
	return strings.TrimSpace(money + " " + p.Currency)
}

func (p *periodChange) moneyInWords() string {
	money := p.withCurrency(cmp.Or(p.Charge, p.Refund))
	switch {
	case p.Charge != "":
		return "The price to charge is " + money + "."
	case p.Refund != "":
		return "The money to refund is " + money + "."
	}
	return ""
}

// tellEffect says what an operation did, as far as its row does not show that.
func tellEffect(a *cli.App, op *ballastv1.Operation, view *operationView) {
	switch {
	case op.GetSetLabels() != nil:
		tellLabels(a, op.GetSetLabels(), view)
	case view.Unchanged && op.GetSetAllowance().GetOff():
		a.Note("Nothing ended: the account has no such active allowance.")
	case op.GetSetAllowance().GetOpeningBalance():
		a.Note("The present period is an opening balance. It is no new sale, so there is nothing to charge.")
	case changesPeriod(op):
		tellPeriodChanges(a, op, view.Changes)
	case view.Unchanged && op.GetSetAllowance() == nil:
		a.Note("Nothing changed: the account has these terms already.")
	case view.Unchanged:
		a.Note("Nothing changed: the allowance has these terms already.")
	case op.GetSetAllowance() != nil && len(view.Changes) > 0:
		if change := view.Changes[0]; view.replaced != "" || change.granted != op.GetSetAllowance().GetAmount() {
			a.Note("%s", change.inWords())
		} else if change.Charge != "" {
			a.Note("%s", change.moneyInWords())
		}
	case op.GetSetAllowance() != nil && view.NextGrantAt != "":
		a.Note("It granted no credit for the present period. The next grant comes with the next period.")
	case op.GetRevokeGrant() != nil && len(view.Changes) > 0:
		tellRevocation(a, view)
	case op.GetChargeback() == nil:
		view.tellLostCredit(a)
	}
}

func tellRevocation(a *cli.App, view *operationView) {
	change := view.Changes[0]
	if change.Revoked != "" && change.Revoked != cmp.Or(view.Revoked, view.Amount) {
		a.Note("It revoked %s, including its share of the rollover and credit that had not started.", change.Revoked)
	}
	if change.Refund != "" {
		a.Note("%s", change.moneyInWords())
	}
	if change.Forfeited != "" {
		a.Note("A refund ends the whole grant, so the customer has forfeited credit worth %s more. "+
			"To return that money too, revoke the grant again with --refund. To give credit instead: ballast grant create --free",
			change.withCurrency(change.Forfeited))
	}
	if view.OwedAgain != "" {
		a.Note("The grant had paid debt. Of that debt, %s is owed again.", view.OwedAgain)
	}
}

// tellReturnedCredit names the credit that a void, a capture, a refund or a reversal has revoked,
// and the money that it has booked. Unlike expired credit, revoked credit may have been paid back.
func tellReturnedCredit(a *cli.App, changes []*periodChange) {
	for _, change := range changes {
		if change.Reinstated != "" {
			a.Note("The payment of %s is reinstated.", change.withCurrency(change.Reinstated))
		}
		if money := change.moneyInWords(); change.Revoked != "" {
			a.Note("%s of the credit was revoked at once, because its plan was reduced or its grant revoked. %s", change.Revoked,
				cmp.Or(money, "If you have refunded the payment for that credit, the customer has that money already."))
		} else if money != "" {
			a.Note("%s", money)
		}
	}
}

func tellPeriodChanges(a *cli.App, op *ballastv1.Operation, changes []*periodChange) {
	switch {
	case changes == nil:
		a.Note("The effect on the present period could not be read. Run the same command with %s, or see: ballast statement %s",
			retryFlags(op), cli.ShellWord(subject(op)))
	case len(changes) == 0:
		a.Note("It moved no credit, so there is nothing to charge or refund at present.")
	}
	for _, change := range changes {
		a.Note("%s", change.inWords())
	}
}
