package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// isCharge reports whether an entry took money from an account in a way that can be refunded.
func isCharge(e *ballastv1.Entry, account string) bool {
	paid := activity.SideOf(e, account).Units < 0 && !activity.IsSystem(account)
	return paid && opinfo.OfEntry(e.GetKind()).Charge && e.GetGrant() == nil && !e.GetOpeningBalance()
}

// charge is an entry that can be refunded, with the sum of its refunds so far.
type charge struct {
	*ballastv1.Entry
	refunded int64
}

func (c charge) rest() int64 { return c.GetAmount() - c.refunded }

func (c charge) refund(units int64) *ballastv1.Operation {
	op := client.NewReverse(c.GetSequence(), units, client.WithMadeBy(c.GetOperationId()))
	op.GetReverse().InParts = c.refunded != 0
	return op
}

// planRefund refunds a charge with its overrun. If other charges took effect with it, it refunds
// them all, unless the user has asked for this one alone.
func planRefund(v *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	entries, err := v.readOperation(f)
	if err != nil {
		return nil, err
	}
	var group []*ballastv1.Entry
	var staying string
	if !f.Fields.Has("alone") {
		if group, err = v.readGroup(entries[0]); err != nil {
			return nil, err
		}
		if group == nil {
			f.Caution = "This charge took effect together with others that cannot be shown here. They are not refunded with it."
		}
		staying = v.whatStays(group)
		group = slices.DeleteFunc(group, func(e *ballastv1.Entry) bool { return !isCharge(e, e.GetDebitAccount()) })
	}
	plan := planRefundOfCharge
	if len(group) > len(entries) {
		entries, plan = group, planRefundOfGroup
	}
	charges, err := v.readRefunded(f, entries)
	if err != nil {
		return nil, err
	}
	ops, err := plan(v, f, charges)
	f.Caution = strings.TrimSpace(f.Caution + " " + staying)
	f.Effects = append(f.Effects, "A refund cannot be undone.")
	return ops, err
}

// whatStays names the credits and grants of a group, which its refund does not take back.
func (v *pageRequest) whatStays(group []*ballastv1.Entry) string {
	var given []string
	for _, e := range group {
		if to := e.GetCreditAccount(); activity.IsSystem(e.GetDebitAccount()) && !activity.IsSystem(to) && e.GetAmount() > 0 {
			given = append(given, fmt.Sprintf("%s to %s (entry #%d)", v.moneyOf(e)(e.GetAmount()), to, e.GetSequence()))
		}
	}
	if len(given) == 0 {
		return ""
	}
	return "The same group gave " + strings.Join(given, ", ") + ". The refund does not take that back."
}

// planRefundOfCharge refunds the amount in the form. The part above a hold goes back first.
func planRefundOfCharge(v *pageRequest, f *form, parts []charge) (ops []*ballastv1.Operation, _ error) {
	first, last := parts[0], parts[len(parts)-1]
	payer, err := v.client.Account(v.ctx, first.GetDebitAccount(), v.read()...)
	if err != nil {
		return nil, err
	}
	whole, rest, numbers := first.GetAmount(), first.rest(), fmt.Sprintf("entry #%d", first.GetSequence())
	if len(parts) > 1 {
		whole, rest = whole+last.GetAmount(), rest+last.rest()
		numbers += fmt.Sprintf(", with %s above its hold in entry #%d", f.text(last.GetAmount()), last.GetSequence())
	}
	f.Facts = []fact{
		{Name: "Charge", Value: f.text(whole) + ", " + numbers},
		{Name: "Time", At: activity.EffectiveTime(first.Entry)},
		{Name: "Reference", Value: first.GetReference()},
	}
	if rest != whole {
		f.Facts = append(f.Facts, fact{Name: "Refunded before", Value: f.text(whole - rest)})
	}
	if !f.posted && !f.Fields.Has("amount") {
		f.Fields.Set("amount", amountText(rest, first.GetScale()))
	}
	units := f.amount()
	if units > rest {
		f.Problems["amount"] = "At most " + f.text(rest) + " can be refunded."
	}
	var planned, expiring int64
	for _, part := range slices.Backward(parts) {
		share := min(units-planned, part.rest())
		if share == 0 {
			continue
		}
		lost, err := v.expiringPart(part, share)
		if err != nil {
			return nil, err
		}
		planned, expiring, ops = planned+share, expiring+lost, append(ops, part.refund(share))
	}
	f.Button = "Refund " + f.text(units)
	f.Changes = []change{{"Balance of " + payer.GetId(), payer.GetPosted(), payer.GetPosted() + units - expiring}}
	f.Effects = append([]string{f.text(units) + " goes" + whereRefundsGo}, sideEffects(last, f.text(expiring), expiring)...)
	return ops, nil
}

const whereRefundsGo = " back to where the charge took it from. No money is paid out to a card or a bank."

// planRefundOfGroup refunds all that is left of a group's charges, the last one first. They may be
// of several accounts and ledgers, so the form has no amount.
func planRefundOfGroup(v *pageRequest, f *form, charges []charge) (ops []*ballastv1.Operation, _ error) {
	f.Title, f.HasAmount = "Refund a group of charges", false
	f.Caution = "These charges took effect as one, and are refunded as one."
	f.Instead = otherForm{
		"Refund only entry #" + f.Fields.Get("entry"),
		address(Path+f.Name, "account", f.Account.GetId(), "entry", f.Fields.Get("entry"), "alone", "yes"),
	}
	f.Facts = []fact{{Name: "Time", At: activity.EffectiveTime(charges[0].Entry)}}
	f.Effects = []string{"What is left of each charge goes" + whereRefundsGo}
	var totals totals
	for i, code := range v.codesOf(charges) {
		c := charges[i]
		text := v.moneyOf(c.Entry)
		value := text(c.GetAmount()) + " from " + activity.AccountOf(c.Entry)
		if code != "" {
			value += " for " + code
		}
		if c.refunded != 0 {
			value += ", of which " + text(c.refunded) + " was refunded before"
		}
		if c.GetReference() != "" {
			value += " (" + c.GetReference() + ")"
		}
		f.Facts = append(f.Facts, fact{Name: fmt.Sprint("Entry #", c.GetSequence()), Value: value})
		if c.rest() == 0 {
			continue
		}
		expiring, err := v.expiringPart(c, c.rest())
		if err != nil {
			return nil, err
		}
		for _, effect := range sideEffects(c, text(expiring), expiring) {
			f.Effects = append(f.Effects, fmt.Sprintf("Entry #%d: %s", c.GetSequence(), effect))
		}
		ops = slices.Insert(ops, 0, c.refund(c.rest()))
		totals.add(c.GetDebitAccount(), c.rest(), text)
	}
	f.Facts = append(f.Facts, fact{Name: "Total to refund", Value: totals.join("%s to %s", ", ")})
	f.Button = "Refund " + plural(len(ops), "charge")
	return ops, nil
}

// codesOf returns the code of each charge. A capture without one has its hold's, and so has the
// amount above the hold.
func (v *pageRequest) codesOf(charges []charge) (codes []string) {
	for i, c := range charges {
		code := codeOf(c.Entry)
		switch {
		case code != "":
		case c.GetHold() != nil:
			code = codeOf(v.holdBefore(c.Entry))
		case i > 0 && charges[i-1].GetExcess() != 0:
			code = codes[i-1]
		}
		codes = append(codes, code)
	}
	return codes
}

// total is the sum of the refunds to one account.
type total struct {
	account string
	units   int64
	text    func(int64) string
}

// totals are in the order in which their accounts first appear.
type totals []total

func (all *totals) add(account string, units int64, text func(int64) string) {
	if i := slices.IndexFunc(*all, func(t total) bool { return t.account == account }); i >= 0 {
		(*all)[i].units += units
	} else {
		*all = append(*all, total{account, units, text})
	}
}

// join writes each total by a format that takes its money and its account.
func (all *totals) join(format, separator string) string {
	var texts []string
	for _, t := range *all {
		texts = append(texts, fmt.Sprintf(format, t.text(t.units), t.account))
	}
	return strings.Join(texts, separator)
}

// sideEffects says what else the refund of a charge does. expiring goes back to ended grants.
func sideEffects(c charge, expiringText string, expiring int64) (effects []string) {
	if receiver := c.GetCreditAccount(); !activity.IsSystem(receiver) {
		effects = append(effects, "It is taken from "+receiver+", which received it.")
	}
	if expiring != 0 {
		effects = append(effects, expiringText+" of it came from grants that have ended, and expires at once. "+
			"To give the customer that part too, give goodwill credit.")
	}
	if c.GetDebitPosted() < 0 {
		effects = append(effects, "This charge left the balance below zero. If a grant has paid off that debt, the money goes back to "+
			"that grant. If the grant has ended, the money expires at once, and the balance rises by less.")
	}
	return effects
}

// readRefunded reads how much of each entry is refunded.
func (v *pageRequest) readRefunded(f *form, entries []*ballastv1.Entry) (charges []charge, _ error) {
	var sums []string
	for _, e := range entries {
		// An older leader does not tell the sum. Its cluster refuses any second refund.
		request, answer := &ballastv1.GetEntryRequest{Sequence: e.GetSequence()}, &ballastv1.GetEntryResponse{}
		if err := v.client.Read(v.ctx, ballastv1.EntryService_GetEntry_FullMethodName, request, answer); err != nil && !unimplemented(err) {
			return nil, err
		}
		charges, sums = append(charges, charge{e, answer.GetReversed()}), append(sums, strconv.FormatInt(answer.GetReversed(), 10))
	}
	// The form carries the sums that its user has seen. If a colleague was faster, it is outdated.
	seen, present := f.Fields.Get("refunded"), strings.Join(sums, ",")
	if f.posted {
		seen = cmp.Or(seen, "0")
	}
	if seen != "" && seen != present {
		f.Outdated = "Nothing was done, because somebody has refunded a part of this charge in the meantime. Check whether more is due."
	}
	f.Fields.Set("refunded", present)
	if !slices.ContainsFunc(charges, func(c charge) bool { return c.rest() > 0 }) {
		f.Obstacle = "All of this charge has been refunded."
	}
	return charges, nil
}

// expiringPart returns how much of a refund goes back to grants that have ended. Refunds begin with
// what the charge drew last, so this one covers the range from rest-units to rest of the charge.
func (v *pageRequest) expiringPart(c charge, units int64) (expiring int64, _ error) {
	live := []ballastv1.GrantState{ballastv1.GrantState_GRANT_STATE_OPEN, ballastv1.GrantState_GRANT_STATE_SPENT}
	rest, drawn := c.rest(), int64(0)
	for _, part := range c.GetParts() {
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
