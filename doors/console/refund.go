package console

import (
	"cmp"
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
	op := client.NewReversePart(c.GetSequence(), units, client.WithMadeBy(c.GetOperationId()))
	op.GetReverse().InParts = c.refunded != 0
	return op
}

// takenFrom says who pays for the refund, if that is another customer.
func (c charge) takenFrom() []string {
	if activity.IsSystem(c.GetCreditAccount()) {
		return nil
	}
	return []string{"It is taken from " + c.GetCreditAccount() + ", which received it."}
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
func planRefundOfCharge(_ *pageRequest, f *form, parts []charge) (ops []*ballastv1.Operation, _ error) {
	first, last := parts[0], parts[len(parts)-1]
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
	var planned int64
	for _, part := range slices.Backward(parts) {
		if share := min(units-planned, part.rest()); share != 0 {
			planned, ops = planned+share, append(ops, part.refund(share))
		}
	}
	f.Button = f.refundButton(units, 0)
	f.Effects = append([]string{"The refund of " + f.text(units) + " goes" + whereRefundsGo}, last.takenFrom()...)
	f.describe = func(preview *ballastv1.PreviewResponse) {
		f.Effects = append(f.Effects, describeReturn(f.text, first.GetScale(), preview.GetResults()...)...)
		f.Button = f.refundButton(units, expiredOf(preview.GetResults()))
		outcomes := preview.GetOutcomes()
		before, after := outcomes[0].GetBefore().GetAccount(), outcomes[0].GetAfter().GetAccount()
		f.Changes = []change{{"Balance of " + before.GetId(), before.GetPosted(), after.GetPosted()}}
	}
	return ops, nil
}

// refundButton names the part that has expired, because the customer does not gain that part.
func (f *form) refundButton(units, expired int64) string {
	if expired == 0 {
		return "Refund " + f.text(units)
	}
	return "Refund " + f.text(units) + " (" + f.text(expired) + " lost at once)"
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
	var open []charge // in the order of ops
	for _, c := range slices.Backward(charges) {
		if c.rest() > 0 {
			open, ops = append(open, c), append(ops, c.refund(c.rest()))
		}
	}
	note := func(c charge, effects []string) {
		for _, effect := range effects {
			f.Effects = append(f.Effects, fmt.Sprintf("Entry #%d: %s", c.GetSequence(), effect))
		}
	}
	f.describe = func(preview *ballastv1.PreviewResponse) {
		for i, c := range slices.Backward(open) {
			note(c, describeReturn(v.moneyOf(c.Entry), c.GetScale(), preview.GetResults()[i]))
		}
	}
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
		if c.rest() > 0 {
			note(c, c.takenFrom())
			totals.add(c.GetDebitAccount(), c.rest(), text)
		}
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

// readRefunded reads how much of each entry is refunded.
func (v *pageRequest) readRefunded(f *form, entries []*ballastv1.Entry) (charges []charge, _ error) {
	var sums []string
	for _, e := range entries {
		request, answer := &ballastv1.GetEntryRequest{Sequence: e.GetSequence()}, &ballastv1.GetEntryResponse{}
		if err := v.client.Read(v.ctx, ballastv1.EntryService_GetEntry_FullMethodName, request, answer); err != nil {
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
