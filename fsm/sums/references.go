package sums

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/pace"
)

// MaxReferences is the most references in a list of totals.
const MaxReferences = 100_000

// ErrTooManyReferences: the period has more than MaxReferences references.
var ErrTooManyReferences = fmt.Errorf("the charges have more than %d different references", MaxReferences)

// ReferenceTotal adds up the charges with one reference, in minor units.
type ReferenceTotal struct {
	Reference                 string
	Charges                   uint64
	Used, Refunded, Uncharged int64
	// First and Last are the instants from which the charges count, in Unix nanoseconds. They are 0
	// if there is no charge.
	First, Last int64
}

func (t *ReferenceTotal) countCharge(at int64) {
	if t.Charges == 0 {
		t.First, t.Last = at, at
	}
	t.Charges++
	t.First, t.Last = min(t.First, at), max(t.Last, at)
}

// ReferenceTotal returns the total of one reference on a customer's account. It fails like Usage,
// except that a period without a start covers the entries that are kept.
func (s *Store) ReferenceTotal(ctx context.Context, id, reference string, p Period) (Head, ReferenceTotal, error) {
	return s.walkReference(ctx, id, reference, p, nil)
}

// Visitor gets an entry. isExcess means that the entry books what the capture before it took above
// its hold.
type Visitor func(e *format.Entry, isExcess bool) error

// VisitReference calls visit for each entry that counts in a reference's total over all time,
// newest first. It fails like ReferenceTotal, or with the error of visit.
func (s *Store) VisitReference(ctx context.Context, id, reference string, visit Visitor) (Head, error) {
	head, _, err := s.walkReference(ctx, id, reference, Period{}, visit)
	return head, err
}

func (s *Store) walkReference(ctx context.Context, id, reference string, p Period, visit Visitor) (_ Head, _ ReferenceTotal, err error) {
	v := s.openView(s.machine.OpenReader, walkHolds)
	defer func() { err = errors.Join(err, v.close()) }()
	a, err := v.seeCustomer(ctx, id)
	if err != nil {
		return Head{}, ReferenceTotal{}, err
	}
	t := v.newReferenceTally(ctx, p, reference)
	t.references.visit = visit
	if v.checkKept(&p) == nil || p.From == 0 { // otherwise the walk must reach the expired entries, and fail
		before, err := v.beforeReference(ctx, reference)
		if err != nil {
			return Head{}, ReferenceTotal{}, err
		}
		t.floor = max(t.floor, before)
	}
	if _, err := v.walk(&a, t, true); err != nil {
		return Head{}, ReferenceTotal{}, err
	}
	return v.Head, *t.references.totalOf(reference), nil
}

// beforeReference returns an entry up to which no entry has a reference, or 0. The index has the
// oldest entries of each reference.
func (v *view) beforeReference(ctx context.Context, reference string) (uint64, error) {
	found, err := v.store.machine.FindReference(ctx, []byte(reference), nil, 0, 1)
	before := found.Through
	if len(found.Entries) > 0 {
		before = found.Entries[0].Sequence - 1
	}
	for _, unknown := range found.Unknown {
		before = min(before, unknown.After)
	}
	return before, err
}

// ReferenceTotals ranks the references on a customer's account by what was used less refunds, the
// most first. It returns up to limit of them, and the next page or the zero value. It fails like
// ReferenceTotal, and with ErrPage or ErrTooManyReferences.
func (s *Store) ReferenceTotals(
	ctx context.Context, id string, p Period, page Page, limit int,
) (_ Head, _ []*ReferenceTotal, next Page, err error) {
	v := s.openView(s.machine.OpenReader, walkHolds)
	defer func() { err = errors.Join(err, v.close()) }()
	a, err := v.seeCustomer(ctx, id)
	if err == nil && page.Newest != 0 {
		err = v.goBack(&a, page.Newest)
	}
	if err != nil {
		return Head{}, nil, Page{}, err
	}
	t := v.newReferenceTally(ctx, p, "")
	if _, err := v.walk(&a, t, true); err != nil {
		return Head{}, nil, Page{}, err
	}
	totals := slices.SortedFunc(maps.Values(t.references.totals), func(a, b *ReferenceTotal) int {
		return cmp.Or(cmp.Compare(b.Used-b.Refunded, a.Used-a.Refunded), cmp.Compare(a.Reference, b.Reference))
	})
	if totals = totals[min(page.Skip, len(totals)):]; len(totals) > limit {
		totals, next = totals[:limit], Page{a.newest, page.Skip + limit}
	}
	return v.Head, totals, next, nil
}

// referenceTally adds up records by reference. Summaries have no references, so it reads the entry
// of each charge and refund.
type referenceTally struct {
	view   *view
	finder *References
	only   string // empty: all references
	totals map[string]*ReferenceTotal
	entry  format.Entry
	visit  Visitor // may be nil
	// counted is the entry that was last counted as a charge. An entry may have several records.
	counted uint64
}

// newReferenceTally returns a tally for one reference, or for all if only is empty.
func (v *view) newReferenceTally(ctx context.Context, p Period, only string) *tally {
	v.goOn = pace.Checkpoint(ctx)
	t := newTally(p, false)
	t.references = &referenceTally{
		view: v, only: only, totals: map[string]*ReferenceTotal{},
		finder: ReferencesIn(v.codes.reader, v.Beginning.Sequence, func() error { return v.step(journalCost) }),
	}
	if p.From == 0 {
		t.floor = v.Beginning.Sequence
	}
	return t
}

func (t *referenceTally) totalOf(reference string) *ReferenceTotal {
	total := t.totals[reference]
	if total == nil {
		total = &ReferenceTotal{Reference: reference}
		t.totals[reference] = total
	}
	return total
}

// add counts a record of the period, which counts from an instant.
func (t *referenceTally) add(r *record, at int64) error {
	if r.amount == 0 || !slices.Contains([]Column{Used, Refunded, Uncharged}, r.column) {
		return nil
	}
	if err := cmp.Or(t.view.step(journalCost), t.view.reader.Read(r.sequence, &t.entry)); err != nil {
		return err
	}
	reference, err := t.finder.Of(&t.entry)
	wanted := t.only == "" || reference == t.only
	if err != nil || !wanted {
		return err
	}
	total := t.totalOf(reference)
	if len(t.totals) > MaxReferences {
		return ErrTooManyReferences
	}
	var sum checked
	switch r.column {
	case Refunded:
		sum.add(&total.Refunded, r.amount)
		return cmp.Or(sum.err, t.visitEntry(false))
	case Uncharged: // it saturates, as in tally.addTo
		total.Uncharged += min(r.amount, math.MaxInt64-total.Uncharged)
	default:
		sum.add(&total.Used, r.amount)
	}
	isExcess, err := t.finder.isExcess(&t.entry)
	if !isExcess && r.sequence != t.counted {
		total.countCharge(at)
		t.counted = r.sequence
	}
	if err := cmp.Or(err, sum.err); err != nil || r.column == Uncharged && t.entry.Amount != 0 {
		return err
	}
	return t.visitEntry(isExcess)
}

func (t *referenceTally) visitEntry(isExcess bool) error {
	if t.visit == nil {
		return nil
	}
	e, err := t.view.reader.ReadWhole(t.entry.Sequence) // a skimmed entry lacks the text of a UUID
	if err != nil {
		return err
	}
	return t.visit(&e, isExcess)
}
