package linearizability

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/model"
)

// kinds says how often each kind of operation is drawn, and with which fields. A new kind needs a
// row here and its rules in package model, whose comment says which values it understands.
var kinds = []struct {
	weight int
	draw   func(*drawer) proto.Message
}{
	{22, func(d *drawer) proto.Message {
		return &ballastv1.Credit{Account: d.payee(), Amount: 2 * d.amount(), AlreadyBooked: d.chance(10)}
	}},
	{22, func(d *drawer) proto.Message {
		return &ballastv1.Debit{Account: d.spender(), Amount: d.amount(), Overrun: d.chance(20)}
	}},
	{12, func(d *drawer) proto.Message {
		from := d.spender()
		return &ballastv1.Transfer{DebitAccount: from, CreditAccount: d.payeeOf(from), Amount: d.amount(), SpendGrants: d.chance(30)}
	}},
	{5, func(d *drawer) proto.Message {
		from := d.spender()
		to := sometimes(d, 50, d.payeeOf(from))
		return &ballastv1.TransferUpTo{DebitAccount: from, CreditAccount: to, Amount: 3 * d.amount(), SpendGrants: to != "" && d.chance(50)}
	}},
	{4, func(d *drawer) proto.Message {
		if d.chance(50) {
			return &ballastv1.BoundedChange{Account: d.payee(), Amount: d.amount(), Bound: 5 * d.amount(), Partial: d.chance(50)}
		}
		return &ballastv1.BoundedChange{Account: d.spender(), Amount: -d.amount(), Bound: d.amount(), Partial: d.chance(50)}
	}},
	{5, func(d *drawer) proto.Message {
		if len(d.charges) == 0 {
			return &ballastv1.Debit{Account: d.spender(), Amount: d.amount()}
		}
		refund := &ballastv1.Refund{Charge: recent(d, d.charges)}
		if d.groupIDs[refund.GetCharge()] || d.chance(60) { // the model does not know which charges were in one group
			refund.Amount = new(1 + d.amount()/2)
		}
		return refund
	}},
	{9, func(d *drawer) proto.Message {
		if len(d.entries) == 0 {
			return &ballastv1.Debit{Account: d.spender(), Amount: d.amount()}
		}
		e := recent(d, d.entries)
		return &ballastv1.Reverse{Sequence: e.sequence, MadeBy: e.id, Amount: sometimes(d, 70, new(1+d.amount()/4)), InParts: d.chance(70)}
	}},

	{20, func(d *drawer) proto.Message {
		return &ballastv1.Hold{Account: d.spender(), Amount: d.amount(), Timeout: d.seconds(), InParts: d.chance(30), NoGrants: d.chance(15)}
	}},
	{10, func(d *drawer) proto.Message {
		amount, to := sometimes(d, 70, new(d.amount())), sometimes(d, 25, d.payee())
		return &ballastv1.CaptureHold{
			Hold: recent(d, d.holds), Amount: amount, CreditAccount: to, Last: d.chance(10),
			Overrun: amount != nil && d.chance(50), SpendGrants: to != "" && d.chance(50),
		}
	}},
	{18, func(d *drawer) proto.Message {
		newest := d.holds[len(d.holds)-1]
		hold := pick(d.Rand, []string{newest, newest, newest, recent(d, d.holds), pick(d.Rand, d.holds), ""})
		account := cmp.Or(sometimes(d, 95, d.holders[hold]), d.spender())
		return &ballastv1.Charge{Account: account, Hold: hold, Amount: d.amount() * pick(d.Rand, []int64{0, 1, 1, 1, 1, 1, 4})}
	}},
	{3, func(d *drawer) proto.Message { return &ballastv1.VoidHold{Hold: recent(d, d.holds)} }},
	{3, func(d *drawer) proto.Message {
		return &ballastv1.ExtendHold{Hold: recent(d, d.holds), Timeout: d.seconds()}
	}},

	{9, func(d *drawer) proto.Message {
		g := &ballastv1.CreateGrant{Account: d.payee(), Amount: 2 * d.amount(), Priority: d.priority(), Free: d.chance(50)}
		g.ExpiresIn, g.ExpiresAt = d.end()
		g.Only, g.Warn = sometimes(d, 30, pick(d.Rand, [][]string{{"2"}, {"1", "2"}})), sometimes(d, 30, d.seconds())
		g.StartsAt = sometimes(d, 25, time.Now().UnixNano()+d.seconds()-int64(2*time.Second))
		if g.GetExpiresAt() != 0 {
			g.StartsAt = 0
		}
		if !g.GetFree() && d.chance(50) {
			g.Price, g.Currency = new(d.amount()), sometimes(d, 50, "EUR")
		}
		return g
	}},
	{3, func(d *drawer) proto.Message {
		g := &ballastv1.ExtendGrant{Grant: recent(d, d.grants)}
		g.ExpiresIn, g.ExpiresAt = d.end()
		return g
	}},
	{4, func(d *drawer) proto.Message {
		return &ballastv1.RevokeGrant{Grant: recent(d, d.grants), Amount: sometimes(d, 40, new(d.amount()))}
	}},
	{5, func(d *drawer) proto.Message {
		name := sometimes(d, 40, new("images"))
		if d.chance(15) {
			return &ballastv1.SetAllowance{Account: d.payee(), Name: name, Off: true, Prorate: sometimes(d, 40, new(true))}
		}
		a := &ballastv1.SetAllowance{
			Account: d.payee(), Amount: 5 * d.amount(), Every: "1h", From: d.periodBefore(time.Hour), Rollover: sometimes(d, 80, d.amount()),
			Priority: d.priority(), Free: d.chance(50), Name: name, Alerts: sometimes(d, 30, []uint32{20, 80}),
			Prorate: sometimes(d, 30, new(true)), Replace: d.replace(),
		}
		if a.Now = a.Prorate == nil && d.chance(60); name != nil {
			a.Only = []string{"2"}
		}
		return a
	}},

	{4, func(d *drawer) proto.Message {
		amount := sometimes(d, 80, d.amount())
		return &ballastv1.Payout{Account: d.payee(), Amount: amount, All: amount == 0}
	}},
	{12, (*drawer).ofBuyer},
	{4, func(d *drawer) proto.Message {
		if d.chance(50) {
			return &ballastv1.Debit{Account: d.debtor, Amount: d.amount()}
		}
		amount := sometimes(d, 70, d.amount())
		return &ballastv1.WriteOff{Account: d.debtor, Amount: amount, All: amount == 0}
	}},

	{2, func(d *drawer) proto.Message {
		if d.chance(15) {
			return &ballastv1.SetTopUpPolicy{Account: d.roots[2], Off: true}
		}
		if d.chance(20) {
			return &ballastv1.SetTopUpPolicy{Account: d.roots[2], Resume: true}
		}
		if d.chance(20) {
			return &ballastv1.SetTopUpPolicy{Account: d.roots[2], RetryCard: new(true), CollectDebt: sometimes(d, 50, new(true))}
		}
		p := &ballastv1.SetTopUpPolicy{
			Account: d.roots[2], Threshold: 30 * d.amount(), Amount: 30, BackOff: int64(time.Second), KeyLifetime: int64(time.Hour),
			Replace:  d.replace(),
			CountCap: &ballastv1.TopUpCount{Window: int64(time.Hour), Limit: 1 << 30},
		}
		if d.chance(60) { // the others differ only in their threshold
			p.Amount, p.IgnoreHolds, p.ExpiresIn, p.Resume = d.amount(), d.chance(30), sometimes(d, 70, d.seconds()), d.chance(30)
			p.PaymentReference = sometimes(d, 30, "another card")
			if d.chance(40) {
				p.Price, p.Currency = new(d.amount()), new("EUR")
			} else if d.chance(70) {
				p.Remove = []string{"price"}
			}
		}
		if d.chance(20) {
			p.SumCap = &ballastv1.VelocityCap{Window: int64(1+d.IntN(30)) * int64(24*time.Hour), Limit: 4 * p.GetAmount()}
		}
		return p
	}},
	{3, func(d *drawer) proto.Message {
		return &ballastv1.LeaseTopUp{TopUp: d.topUp.GetId(), Timeout: int64(time.Second), Priced: d.chance(70)}
	}},
	{4, func(d *drawer) proto.Message {
		outcome := ballastv1.TopUpOutcome(1 + d.IntN(len(ballastv1.TopUpOutcome_name)-1))
		settle := &ballastv1.SettleTopUp{TopUp: d.topUp.GetId(), Outcome: outcome, Lease: sometimes(d, 50, d.topUp.GetLease())}
		if outcome == ballastv1.TopUpOutcome_TOP_UP_OUTCOME_DECLINED && d.chance(20) {
			settle.Final, settle.Reason = new(true), new("stolen_card")
		}
		return settle
	}},

	{1, func(d *drawer) proto.Message {
		return &ballastv1.CreateLedger{Name: d.ledgerName(d.IntN(2)), Asset: "NEM", Scale: scale}
	}},
	{1, func(d *drawer) proto.Message { // the cells share the ledger of their accounts, so its limit stays
		if d.chance(50) {
			return &ballastv1.SetLedgerLimits{Ledger: d.ledgerName(0), NoDebtLimit: true}
		}
		return &ballastv1.SetLedgerLimits{Ledger: d.ledgerName(0), DebtLimit: new(d.amount())}
	}},
	{2, func(d *drawer) proto.Message {
		if d.chance(50) {
			return &ballastv1.CreateAccount{Account: d.guest(), Parent: d.team, Labels: sometimes(d, 50, d.labels())}
		}
		return &ballastv1.CreateAccount{Account: d.guest(), Ledger: d.ledger, Ceiling: new(d.amount())}
	}},
	{2, func(d *drawer) proto.Message {
		if d.chance(10) {
			return &ballastv1.CloseAccount{Account: d.team} // refused, because its key stays open
		}
		return &ballastv1.CloseAccount{Account: d.guest()}
	}},
	{3, func(d *drawer) proto.Message {
		return pick(d.Rand, []*ballastv1.SetLimits{
			{Account: d.payee(), Floor: new(-2 * d.amount())},
			{Account: d.payee(), DebtLimit: new(d.amount())},
			{Account: d.payee(), DebtLimit: new(int64(0))},
			{Account: d.payee(), NoDebtLimit: true},
			{Account: d.payee(), Ceiling: new(10 * d.amount())},
			{Account: d.payee(), NoCeiling: true},
		})
	}},
	{3, func(d *drawer) proto.Message {
		if d.chance(12) {
			return &ballastv1.SetFrozen{Account: d.spender(), Frozen: true, Suspended: true}
		}
		frozen := d.chance(10)
		return &ballastv1.SetFrozen{Account: d.spender(), Frozen: frozen, CreditsToo: frozen && d.chance(50)}
	}},
	{6, func(d *drawer) proto.Message {
		caps := &ballastv1.SetVelocity{Account: d.spender(), Replace: d.replace()}
		if caps.Only = d.cappedCodes(); caps.Only == nil && d.chance(25) {
			caps.Caps = []*ballastv1.VelocityCap{{Window: int64(24 * time.Hour), Limit: 10 * d.amount()}}
			caps.Caps[0].AlreadyUsed = sometimes(d, 25, new(d.amount()))
		}
		if d.chance(60) {
			caps.CalendarCaps = []*ballastv1.CalendarCap{
				{Period: "day", Limit: 15 * d.amount(), From: d.periodBefore(24 * time.Hour), AlertPercent: sometimes(d, 50, uint32(50))},
			}
			caps.CalendarCaps[0].AlreadyUsed = sometimes(d, 25, new(d.amount()))
			caps.CalendarCaps[0].Alerts = sometimes(d, 30, []uint32{20, 50, 100})
			if caps.CalendarCaps[0].Alerts == nil { // the model does not know which alerts would be dropped
				caps.Replace = new(true)
			}
			caps.CalendarCaps[0].Limit /= int64(1 + 4*len(caps.Only)) // few charges have the code
			if d.chance(30) {
				caps.CalendarCaps[0].Period, caps.CalendarCaps[0].From = "total", ""
			}
		}
		return caps
	}},
	{3, func(d *drawer) proto.Message {
		period := pick(d.Rand, []string{"day", "day", "total"})
		return &ballastv1.AddExtra{Account: d.spender(), Period: period, Amount: pick(d.Rand, []int64{40, 9, -20}), Only: d.cappedCodes()}
	}},
	{2, func(d *drawer) proto.Message {
		threshold := sometimes(d, 80, d.amount())
		return &ballastv1.SetLowBalance{Account: d.payee(), Threshold: threshold, IgnoreHolds: threshold != 0 && d.chance(30)}
	}},
	{4, func(d *drawer) proto.Message {
		if d.chance(30) {
			return &ballastv1.SetLabels{Account: d.spender(), Remove: []string{pick(d.Rand, labelKeys)}}
		}
		return &ballastv1.SetLabels{Account: d.spender(), Labels: d.labels()}
	}},
}

var labelKeys = []string{"plan", "tier"}

// labels returns one of so few labels that a condition on it often holds.
func (d *drawer) labels() map[string]string {
	return map[string]string{pick(d.Rand, labelKeys): pick(d.Rand, []string{"free", "pro"})}
}

// drawer draws the operations of a cell. Its caller has the cell's lock.
type drawer struct {
	*cell
	*rand.Rand
}

// ofBuyer returns an operation of the account that buys packs and disputes them.
func (d *drawer) ofBuyer() proto.Message {
	switch n := d.IntN(100); {
	case n < 25 || len(d.packs) == 0:
		return &ballastv1.CreateGrant{
			Account: d.buyer, Amount: 2 * d.amount(), Price: new(d.amount()), ExpiresIn: d.seconds(), OpeningBalance: n%5 == 0,
		}
	case n < 45:
		return &ballastv1.Debit{Account: d.buyer, Amount: d.amount()}
	case n < 55:
		return &ballastv1.Credit{Account: d.buyer, Amount: d.amount()}
	case n < 62:
		amount := sometimes(d, 50, 1+d.amount()/4)
		return &ballastv1.WriteOff{Account: d.buyer, Amount: amount, All: amount == 0}
	case n < 75 && len(d.chargebacks) > 0:
		e := recent(d, d.chargebacks)
		return &ballastv1.Reverse{Sequence: e.sequence, MadeBy: e.id}
	}
	pack := recent(d, d.packs)
	k := &ballastv1.Chargeback{Of: &ballastv1.Chargeback_Payment{Payment: pack.id}, Amount: sometimes(d, 70, new(1+d.amount()/3))}
	if d.chance(50) {
		k.Of, k.MadeBy = &ballastv1.Chargeback_Sequence{Sequence: pack.sequence}, pack.id
	}
	return k
}

// operation returns one that has no id yet.
func (d *drawer) operation() *ballastv1.Operation {
	total := 0
	for _, k := range kinds {
		total += k.weight
	}
	i := 0
	for n := d.IntN(total); n >= kinds[i].weight; i++ {
		n -= kinds[i].weight
	}
	op := operationOf(kinds[i].draw(d))
	op.Code = sometimes(d, 40, pick(d.Rand, []uint32{model.CappedCode, model.CappedCode, 2}))
	if op.GetSetLabels() != nil {
		op.IfLabels = sometimes(d, 40, d.labels())
	}
	return op
}

func (d *drawer) cappedCodes() []string {
	return sometimes(d, 40, []string{fmt.Sprint(model.CappedCode)})
}

// operationOf wraps the message of a kind.
func operationOf(kind proto.Message) *ballastv1.Operation {
	op, m := &ballastv1.Operation{}, kind.ProtoReflect()
	for i := range opinfo.Kinds().Len() {
		if field := opinfo.Kinds().Get(i); field.Message() == m.Descriptor() {
			op.ProtoReflect().Set(field, protoreflect.ValueOfMessage(m))
		}
	}
	return op
}

// kindOf returns the field of an operation that has its kind.
func kindOf(op *ballastv1.Operation) protoreflect.FieldDescriptor {
	return op.ProtoReflect().WhichOneof(opinfo.Kinds().Get(0).ContainingOneof())
}

func (d *drawer) chance(percent int) bool { return d.IntN(100) < percent }

// sometimes returns the value in so many cases of 100, and otherwise zero.
func sometimes[T any](d *drawer, percent int, value T) (zero T) {
	if d.chance(percent) {
		return value
	}
	return zero
}

// recent returns one of the newest.
func recent[T any](d *drawer, all []T) T { return pick(d.Rand, all[max(0, len(all)-4):]) }

func (d *drawer) amount() int64 { return 1 + d.Int64N(60) }

// seconds returns a lifetime that ends within a round.
func (d *drawer) seconds() int64 { return (1 + d.Int64N(4)) * int64(time.Second) }

func (d *drawer) priority() *uint32 { return sometimes(d, 50, new(pick(d.Rand, []uint32{10, 50, 90}))) }

// end returns the end of a grant, as a lifetime or as an instant. Many end at the boundary.
func (d *drawer) end() (in, at int64) {
	if d.chance(15) {
		return 0, d.boundary.UnixNano()
	}
	return d.seconds(), 0
}

// periodBefore returns the start of the period that ends at the boundary.
func (d *drawer) periodBefore(length time.Duration) string {
	return d.boundary.Add(-length).UTC().Format("2006-01-02T15:04:05")
}

// spender returns any account of the cell.
func (d *drawer) spender() string {
	if d.chance(3) {
		return d.guest()
	}
	return pick(d.Rand, []string{d.roots[0], d.roots[1], d.roots[1], d.roots[2], d.roots[2], d.team, d.key})
}

// payee returns an account with money of its own, except for a few that must be refused.
func (d *drawer) payee() string {
	if d.chance(2) {
		return d.key
	}
	return pick(d.Rand, d.roots)
}

func (d *drawer) payeeOf(from string) string {
	for {
		if to := d.payee(); to != from {
			return to
		}
	}
}

// replace returns the field that lets new terms leave out present ones.
func (d *drawer) replace() *bool {
	if d.chance(70) {
		return new(true)
	}
	return nil
}
