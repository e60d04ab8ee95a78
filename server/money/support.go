package money

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

const maxFoundText = 255

// GetRefusals implements ballastv1.SupportServiceServer.
func (m *Service) GetRefusals(ctx context.Context, r *ballastv1.GetRefusalsRequest) (*ballastv1.GetRefusalsResponse, error) {
	if failure := checkRead("account", r.GetAccount(), format.MaxAccountLen); failure != nil {
		return nil, failure
	}
	page, failure := supportPageOf(r.GetPageSize(), r.GetPageToken())
	if failure != nil {
		return nil, failure
	}
	response, known := &ballastv1.GetRefusalsResponse{}, false
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		if _, known = s.AsWritten().Account([]byte(r.GetAccount())); !known {
			return
		}
		found := s.Refusals([]byte(r.GetAccount()), page.below[0], page.refusals+1)
		for _, refusal := range found[:min(len(found), page.refusals)] {
			response.Refusals = append(response.Refusals, refusalProto(s, &refusal))
			page.below[0] = refusal.Place
		}
		response.NextPageToken = page.nextToken(len(found) > page.refusals)
	})
	if err == nil && !known {
		return nil, outcome.UnknownAccount(r.GetAccount())
	}
	return answerRead(response, err)
}

func refusalProto(s *ledger.State, r *ledger.Refusal) *ballastv1.Refusal {
	p := &ballastv1.Refusal{
		OperationId: r.ID, Reference: r.Reference, Time: r.Time, Kind: ballastv1.EntryKind(r.Kind.Entry()),
		Result: rememberedResult(s, &r.Result),
	}
	if r.Kind == format.KindCharge {
		p.Charge = new(true)
	}
	if r.Level > 0 {
		p.Spender, _, _, _ = s.AccountNames(r.Account - 1)
	}
	return p
}

// FindEntries implements ballastv1.SupportServiceServer.
func (m *Service) FindEntries(ctx context.Context, r *ballastv1.FindEntriesRequest) (*ballastv1.FindEntriesResponse, error) {
	if failure := checkRead("text", r.GetText(), maxFoundText); failure != nil {
		return nil, failure
	}
	page, failure := supportPageOf(r.GetPageSize(), r.GetPageToken())
	if failure != nil {
		return nil, failure
	}
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	response := &ballastv1.FindEntriesResponse{}
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) { response.HistoryBegins = s.Beginning().Time })
	if err != nil {
		return nil, err
	}
	var whole bool
	entries, err := inTurn(ctx, m.pageReads.short, func() (found []fsm.StatementEntry, err error) {
		found, whole, err = m.cfg.Store.Lookup(ctx, []byte(r.GetText()), access.Ledgers(ctx), page.after, page.entries+1)
		return found, err
	})
	if err != nil {
		return nil, journalFailure(ctx, err)
	}
	response.Entries, err = m.shownEntries(ctx, entries[:min(len(entries), page.entries)]...)
	if err != nil {
		return nil, err
	}
	if n := len(response.GetEntries()); n > 0 {
		page.after = response.GetEntries()[n-1].GetSequence()
	}
	var more bool
	response.Refusals, more = m.refusedFor([]byte(r.GetText()), access.Ledgers(ctx), page)
	more = more || len(entries) > page.entries
	response.NextPageToken = page.nextToken(more)
	// A caller that knows no pages must not take the first one for everything.
	response.Incomplete = !whole || more && r.GetPageSize() == 0 && r.GetPageToken() == ""
	return response, nil
}

// refusedFor returns a page's refusals with an operation id or a reference, on accounts of these
// ledgers. No ledgers: all. It moves the page past them, and reports whether there are more.
func (m *Service) refusedFor(text []byte, ledgers []string, page *supportPage) (refusals []*ballastv1.Refusal, more bool) {
	type candidate struct {
		ledger.Refusal
		bucket int
		// order never rises within a bucket, as Time may. So a page takes the newest records
		// of a bucket.
		order int64
	}
	var found []candidate
	for bucket := range ledger.RefusalBuckets {
		m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
			order := int64(math.MaxInt64)
			for _, refusal := range s.RefusedFor(text, ledgers, bucket, page.below[bucket], page.refusals+1) {
				order = min(order, refusal.Time)
				found = append(found, candidate{refusal, bucket, order})
			}
		})
	}
	slices.SortStableFunc(found, func(a, b candidate) int { return cmp.Compare(b.order, a.order) })
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		for _, c := range found[:min(len(found), page.refusals)] {
			refusals = append(refusals, refusalProto(s, &c.Refusal))
			page.below[c.bucket] = c.Place
		}
	})
	slices.SortStableFunc(refusals, func(a, b *ballastv1.Refusal) int { return cmp.Compare(b.GetTime(), a.GetTime()) })
	return refusals, len(found) > page.refusals
}
