package sums

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/pace"
)

// MaxSpenders is the most accounts in a ranking.
const MaxSpenders = 1 << 20

// Errors of rankings.
var (
	// ErrPage: the page does not belong to this account, or this member lacks its entries.
	ErrPage = errors.New("the requested page belongs to another list, or this member lacks the journal entries for that page")
	// ErrTooManySpenders: the ranking has more than MaxSpenders accounts.
	ErrTooManySpenders = fmt.Errorf("more than %d accounts have spending to rank", MaxSpenders)
)

// Spender is an account with a parent, and what it was charged, less refunds.
type Spender struct {
	Account, Parent string
	Spent           int64
}

// Page is a place in a ranking. All pages of a ranking count the entries up to the same one, so no
// account is left out or comes twice while money is spent. The zero value is the first page.
type Page struct {
	Newest uint64 // an entry of the account above all others
	Skip   int
}

// Spenders ranks the accounts at any depth below one by what they spent in a period, the most first
// and then the oldest. It returns up to limit of them, and the next page or the zero value. The
// first page walks the account's entries once, as Usage does, and fails for the same reasons.
func (s *Store) Spenders(ctx context.Context, id string, p Period, page Page, limit int) (_ Head, _ []Spender, next Page, err error) {
	v := s.openView(s.machine.OpenReader, walkHolds)
	defer func() { err = errors.Join(err, v.close()) }()
	cuts := s.machine.JournalCuts()
	a, err := v.seeCustomer(ctx, id)
	if err == nil && page.Newest != 0 {
		err = v.goBack(&a, page.Newest)
	}
	if err != nil {
		return Head{}, nil, Page{}, err
	}
	key := rankingKey{
		slot: a.slot, newest: a.newest, from: p.From, until: p.Until, byEvent: p.ByEvent, beginning: v.Beginning.Sequence, cuts: cuts,
	}
	all, isKept := s.rankings.take(key)
	if !isKept {
		v.goOn = pace.Checkpoint(ctx)
		if all, err = v.rank(&a, p); err != nil {
			return Head{}, nil, Page{}, err
		}
	}
	shown := all[min(page.Skip, len(all)):]
	if len(shown) > limit {
		shown, next = shown[:limit], Page{a.newest, page.Skip + limit}
		s.rankings.keep(key, all)
	}
	spenders := make([]Spender, len(shown))
	s.machine.Read(func(state *ledger.State) {
		for i, one := range shown {
			id, parent := state.NamesInFamily(one.slot)
			spenders[i] = Spender{id, parent, one.spent}
		}
	})
	return v.Head, spenders, next, nil
}

func (v *view) rank(a *account, p Period) ([]ranked, error) {
	t := newTally(p, false)
	t.spent = map[uint32]int64{}
	if _, err := v.walk(a, t, true); err != nil {
		return nil, err
	}
	all := make([]ranked, 0, len(t.spent))
	for slot, spent := range t.spent {
		all = append(all, ranked{slot, spent})
	}
	slices.SortFunc(all, func(a, b ranked) int { return cmp.Or(cmp.Compare(b.spent, a.spent), cmp.Compare(a.slot, b.slot)) })
	return all, nil
}

// goBack makes a walk begin at an earlier entry of the account.
func (v *view) goBack(a *account, sequence uint64) error {
	if sequence > a.newest {
		return ErrPage
	}
	var e format.Entry
	if err := v.reader.Read(sequence, &e); err != nil {
		return err
	}
	if _, isOwn := e.Previous(a.slot); !isOwn {
		return ErrPage
	}
	a.newest = sequence
	return nil
}

func (t *tally) addSpent(p *posting) {
	if p.spender == 0 || p.column == Uncharged {
		return
	}
	spent := t.spent[p.spender]
	t.subtract(&spent, p.column.change(p.amount))
	if t.spent[p.spender] = spent; len(t.spent) > MaxSpenders {
		t.err = ErrTooManySpenders
	}
}
