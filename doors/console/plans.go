package console

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// lifetime is how long goodwill credit lasts, in days. 0: it never ends.
type lifetime int

var lifetimes = []lifetime{0, 30, 90, 365}

// Value returns the lifetime as the form sends it.
func (l lifetime) Value() string { return strconv.Itoa(int(l)) }

// String returns when the credit ends.
func (l lifetime) String() string {
	if l == 0 {
		return "Never"
	}
	return "After " + plural(int(l), "day")
}

func planGoodwill(_ *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	account, units := f.Account, f.amount()
	days, err := strconv.Atoi(cmp.Or(f.Fields.Get("days"), "0"))
	if err != nil || !slices.Contains(lifetimes, lifetime(days)) {
		return nil, badForm()
	}
	lasts := time.Duration(days) * 24 * time.Hour
	ending := "It never expires."
	if lasts != 0 {
		ending = "What is left of it expires on " + f.Now.Add(lasts).Format("2 January 2006") + "."
	}
	f.Lifetimes, f.Button = lifetimes, "Give "+f.text(units)
	f.Facts = []fact{{Name: "Available", Value: f.text(account.GetAvailable())}}
	f.describe = func(preview *ballastv1.PreviewResponse) {
		f.Changes = []change{{"Balance of " + account.GetId(), account.GetPosted(), preview.GetResults()[0].GetCreditPosted()}}
	}
	f.Effects = []string{
		"The customer gets a grant of " + f.text(units) + ", which is spent before the plain balance.", ending,
		"The books show it as free credit, not as money paid in.",
	}
	if account.GetDebt() > 0 {
		f.Effects = append(f.Effects, "It first pays off what the customer owes. To forgive that debt, write it off instead.")
	}
	// Until there is an amount, the preview of the smallest one finds what is in the way.
	return one(client.NewCreateGrant(account.GetId(), max(units, 1), client.GrantTerms{Expires: client.Expiry{In: lasts}, Free: true})), nil
}

func planWriteOff(_ *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	account, units := f.Account, f.amount()
	if !f.filledIn() && f.Fields.Get("amount") == "" {
		f.Fields.Set("amount", amount.Format(account.GetDebt(), account.GetScale()))
	}
	f.Button, f.Danger = "Write off "+f.text(units), true
	f.Facts = []fact{{Name: "Owes", Value: f.text(account.GetDebt())}}
	f.describe = func(preview *ballastv1.PreviewResponse) {
		after := preview.GetResults()[0]
		f.Changes = []change{{"Balance of " + account.GetId(), account.GetPosted(), account.GetPosted() + units}}
		if after.GetAvailable() > 0 && !account.GetFrozen() {
			f.Effects = append(f.Effects, "The customer can still spend "+f.text(after.GetAvailable())+
				", because a write-off leaves the overdraft and the grants. To prevent that, suspend the account.")
		}
	}
	f.Effects = []string{
		"The customer no longer owes " + f.text(units) + ". The books show it as written off, not as a payment or a gift.",
		"If an earlier charge is refunded later, the refund cancels the write-off first.",
		"If the customer pays after all, an operator can reverse the write-off.",
	}
	// Until there is an amount, the preview of the smallest one finds what is in the way.
	return one(client.NewWriteOff(account.GetId(), max(units, 1))), nil
}

func planRelease(v *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	hold, err := v.client.GetHold(v.ctx, f.Fields.Get("hold"), v.read()...)
	if err != nil {
		return nil, err
	}
	if id := f.Account.GetId(); id != hold.GetAccount() && id != hold.GetSpender() {
		return nil, client.ErrUnknownHold
	}
	spender, err := v.client.Account(v.ctx, cmp.Or(hold.GetSpender(), hold.GetAccount()), v.read()...)
	if err != nil {
		return nil, err
	}
	held := f.text(hold.GetRemaining())
	f.Button = "Release " + held
	f.Facts = []fact{
		{Name: "Hold", Value: held + ", entry #" + strconv.FormatUint(hold.GetFirstSequence(), 10)},
		{Name: "Reference", Value: v.referenceOf(hold)},
		{Name: "Made", At: hold.GetCreated()},
		{Name: "Expires", At: hold.GetExpires()},
	}
	f.Effects = []string{
		"The hold of " + held + " ends.",
		"If its work is still running, the customer can still be charged. To make the work free, refund that charge.",
	}
	f.describe = func(preview *ballastv1.PreviewResponse) {
		f.Effects = append(f.Effects, describeReturn(f.text, hold.GetScale(), preview.GetResults()...)...)
		f.Changes = []change{{"Available to " + spender.GetId(), spender.GetAvailable(), preview.GetResults()[0].GetAvailable()}}
	}
	return one(client.NewVoidHold(hold.GetId())), nil
}

const chargeMayFinish = "If a worker is charging the card for a top-up right now, that charge may finish."

func planSuspend(_ *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	if f.Account.GetSuspended() {
		f.Obstacle = "This account is suspended already."
	} else if f.Account.GetFrozen() {
		f.Obstacle = "This account is frozen, which stops new work already."
	}
	f.Button, f.Danger = "Suspend "+f.Account.GetId(), true
	f.Facts = []fact{{Name: "Available", Value: f.text(f.Account.GetAvailable())}}
	f.Effects = []string{
		"New work, transfers out and payouts are refused, also for the accounts below this one.",
		"Work that is running still pays, even if it has no hold.",
		"Money can still come in, but no automatic top-up starts for this account.", chargeMayFinish,
		"You can end the suspension at any time. The account's caps stay as they are.",
	}
	return one(client.NewSetFrozen(f.Account.GetId(), client.Suspended)), nil
}

// planEndSuspension does not end a freeze that has replaced the suspension meanwhile.
func planEndSuspension(_ *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	if !f.Account.GetFrozen() {
		f.Obstacle = "This account is not suspended."
	} else if !f.Account.GetSuspended() {
		f.Obstacle = "This account is frozen, which has replaced its suspension."
	}
	f.Button = "End the suspension of " + f.Account.GetId()
	f.Effects = []string{suspensionEnds}
	return one(client.NewSetFrozen(f.Account.GetId(), client.Thawed)), nil
}

const suspensionEnds = "The suspension ends. New work is accepted again, unless an account above this one is suspended or frozen."

func planFreeze(_ *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	if f.Account.GetFrozen() && !f.Account.GetSuspended() {
		f.Obstacle = "This account is frozen already."
	}
	f.Button, f.Danger = "Freeze "+f.Account.GetId(), true
	f.Facts = []fact{{Name: "Available", Value: f.text(f.Account.GetAvailable())}}
	f.Effects = []string{
		"New work and captures are refused, also for the accounts below this one.",
		"Running work is charged only if it has a hold. To let all running work pay, suspend the account instead.",
		"Money can still come in, but no automatic top-up starts.", chargeMayFinish,
		"You can unfreeze the account at any time.",
	}
	return one(client.NewSetFrozen(f.Account.GetId(), client.DebitsFrozen)), nil
}

func planUnfreeze(_ *pageRequest, f *form) ([]*ballastv1.Operation, error) {
	if !f.Account.GetFrozen() {
		f.Obstacle = "This account is neither suspended nor frozen."
	}
	f.Button = "Unfreeze " + f.Account.GetId()
	f.Effects = []string{"Charges, holds and captures are accepted again, unless an account above this one is suspended or frozen."}
	if f.Account.GetSuspended() {
		f.Effects = []string{suspensionEnds}
	}
	if f.Account.GetFrozenCredits() {
		f.Effects = append(f.Effects, "Money can come in again. The current freeze refuses that too.")
	}
	return one(client.NewSetFrozen(f.Account.GetId(), client.Thawed)), nil
}

func one(op *ballastv1.Operation) []*ballastv1.Operation { return []*ballastv1.Operation{op} }
