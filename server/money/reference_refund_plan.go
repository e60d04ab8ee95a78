package money

import (
	"context"
	"errors"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/opid"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// maxRefundedEntries bounds the memory of one refund, and the time of its check.
const maxRefundedEntries = 100_000

var errTooManyToRefund = errors.New("too many entries to refund")

// chargeEntry is an entry that counts as used in a reference's total.
type chargeEntry struct {
	sequence uint64
	// charge is the first entry of its charge. A charge above its hold has two.
	charge       uint64
	madeBy       string
	amount, left int64
}

// refundSums adds up entries of charges, or their refunds. The entries must be in order.
type refundSums struct {
	charges uint32
	amount  int64
	effect  *ballastv1.Effect
	last    uint64 // the charge that was counted last
	// isEstimate means that effect may differ from that of the real refund.
	isEstimate bool
}

func sumsOf(open []chargeEntry) (sum refundSums) {
	for _, c := range open {
		sum.add(c, c.left)
	}
	return sum
}

func (s *refundSums) add(c chargeEntry, amount int64) {
	s.amount += amount
	if c.charge != s.last {
		s.charges++
	}
	s.last = c.charge
}

// addEffect adds what a reversal has lost of the credit that it gave back.
func (s *refundSums) addEffect(effect *ballastv1.Effect) {
	if effect == nil {
		return
	}
	if s.effect == nil {
		s.effect = &ballastv1.Effect{}
	}
	s.effect.Expired = new(s.effect.GetExpired() + effect.GetExpired())
	s.effect.WriteOffCancelled = unlessZero(s.effect.GetWriteOffCancelled() + effect.GetWriteOffCancelled())
	for _, change := range effect.GetChanges() {
		sum := &ballastv1.CreditChange{Currency: change.Currency}
		same := func(c *ballastv1.CreditChange) bool { return c.GetCurrency() == change.GetCurrency() }
		if i := slices.IndexFunc(s.effect.GetChanges(), same); i >= 0 {
			sum = s.effect.GetChanges()[i]
		} else {
			s.effect.Changes = append(s.effect.Changes, sum)
		}
		sum.Revoked = unlessZero(sum.GetRevoked() + change.GetRevoked())
		sum.Refund = unlessZero(sum.GetRefund() + change.GetRefund())
	}
}

// refundPlan is what the entries of a reference say about one refund.
type refundPlan struct {
	head sums.Head
	// open has the entries that the refund must still reverse, and newer those that it must leave
	// alone. Both are newest first.
	open, newer []chargeEntry
	// hasBegun means that it is settled which charges belong to the refund.
	hasBegun bool
	// given is what the refund has given back, and sequence its newest reversal.
	given    refundSums
	sequence uint64
	// oldest is the reference's oldest entry. first is the entry that was reversed under the
	// refund's own id. Their sequence is 0 if there is none.
	oldest, first chargeEntry
}

// begin limits the refund to the entries up to a sequence number.
func (p *refundPlan) begin(through uint64) {
	i := 0
	for i < len(p.open) && p.open[i].sequence > through {
		i++
	}
	p.newer, p.open, p.hasBegun = p.open[:i], p.open[i:], true
}

// readPlan reads the reference's entries, as its total does.
func (f *referenceRefund) readPlan(ctx context.Context) error {
	var reader *planReader
	total := &ballastv1.GetReferenceTotalRequest{Account: f.request.GetAccount()}
	_, _, err := f.walk(ctx, total, func(ctx context.Context, _ sums.Period) (_ sums.Head, err error) {
		reader = &planReader{id: f.request.GetId(), refunds: map[uint64]refundsOfEntry{}}
		reader.plan.head, err = f.store.VisitReference(ctx, total.GetAccount(), f.request.GetReference(), reader.visit)
		return reader.plan.head, err
	})
	if reader != nil && len(reader.plan.open) > maxRefundedEntries {
		return outcome.Invalid("reference: more than %d of its entries are left to refund: refund each subaccount by itself, "+
			"or reverse the entries one by one", maxRefundedEntries)
	}
	if failure, is := errors.AsType[*outcome.Failure](err); is && failure.Reason == ballastv1.Reason_REASON_READ_TOO_LONG {
		failure.Message = "the time ran out while the account's charges were being read: allow more time, or refund each subaccount by itself"
	}
	if err != nil {
		return err
	}
	f.plan = &reader.plan
	if reader.through != 0 || f.hasFoundNothing() {
		f.plan.begin(reader.through)
	}
	return nil
}

// hasFoundNothing reports whether an earlier call with this id found nothing left to refund.
func (f *referenceRefund) hasFoundNothing() bool {
	id := f.request.GetId()
	return id != "" && f.isRemembered(opid.OfEmptyRefund(id, f.plan.oldest.sequence))
}

// planReader makes a plan from entries that come newest first, so each reversal comes before its
// charge.
type planReader struct {
	id      string
	plan    refundPlan
	refunds map[uint64]refundsOfEntry // by the charge's entry, until that is reached
	// through is the newest entry that the refund has reversed, or 0.
	through uint64
}

// refundsOfEntry has the sum of all reversals of an entry, and the part of it that is the refund's.
type refundsOfEntry struct {
	all, own int64
	isFirst  bool // the refund has used its own id for this entry
}

func (r *planReader) visit(e *format.Entry, isExcess bool) error {
	switch {
	case e.Kind == format.EntryReversal:
		r.visitReversal(e)
	case e.Kind.IsCharge():
		return r.visitCharge(e, isExcess)
	}
	return nil
}

func (r *planReader) visitReversal(e *format.Entry) {
	refunds := r.refunds[e.Original]
	refunds.all += e.Amount
	isFirst := r.id != "" && format.SameOperationID(e.OperationID, []byte(r.id))
	if isFirst || r.isDerived(string(e.OperationID)) {
		refunds.own += e.Amount
		refunds.isFirst = refunds.isFirst || isFirst
		r.through = max(r.through, e.Original)
		r.plan.sequence = max(r.plan.sequence, e.Sequence)
		r.plan.given.addEffect(effectOf(e))
	}
	r.refunds[e.Original] = refunds
}

// isDerived reports whether an operation's id was made from that of the refund.
func (r *planReader) isDerived(id string) bool {
	sequence, ok := opid.EntryInRefundID(id)
	return ok && r.id != "" && id == opid.OfRefund(r.id, sequence)
}

func (r *planReader) visitCharge(e *format.Entry, isExcess bool) error {
	refunds := r.refunds[e.Sequence]
	delete(r.refunds, e.Sequence)
	c := chargeEntry{sequence: e.Sequence, charge: e.Sequence, madeBy: string(e.OperationID), amount: e.Amount, left: e.Amount - refunds.all}
	if isExcess {
		c.charge = e.PrevDebit
	}
	r.plan.oldest = c
	if refunds.isFirst {
		r.plan.first = c
	}
	if refunds.own > 0 {
		r.plan.given.add(c, refunds.own)
	}
	if c.left > 0 {
		r.plan.open = append(r.plan.open, c)
	}
	if len(r.plan.open) > maxRefundedEntries {
		return errTooManyToRefund
	}
	return nil
}
