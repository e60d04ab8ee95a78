package money

import (
	"cmp"
	"context"
	"slices"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/outcome"
)

// Limits of SupportService's answers.
const (
	maxRefusals  = 20
	maxFound     = 100
	maxFoundText = 255
)

// GetRefusals implements ballastv1.SupportServiceServer.
func (m *Service) GetRefusals(ctx context.Context, r *ballastv1.GetRefusalsRequest) (*ballastv1.GetRefusalsResponse, error) {
	if failure := checkRead("account", r.GetAccount(), format.MaxAccountLen); failure != nil {
		return nil, failure
	}
	response, known := &ballastv1.GetRefusalsResponse{}, false
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		if _, known = s.Account([]byte(r.GetAccount())); !known {
			return
		}
		for _, refusal := range s.Refusals([]byte(r.GetAccount()), maxRefusals) {
			response.Refusals = append(response.Refusals, refusalProto(s, &refusal))
		}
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
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	response := &ballastv1.FindEntriesResponse{}
	var err error
	if response.State, err = m.read(ctx, r.GetConsistency(), func(*ledger.State) {}); err != nil {
		return nil, err
	}
	var whole bool
	entries, err := inTurn(ctx, m.pageReads, func() (found []fsm.StatementEntry, err error) {
		found, whole, err = m.cfg.Store.Lookup(ctx, []byte(r.GetText()), access.Ledgers(ctx), maxFound)
		return found, err
	})
	if err != nil {
		return nil, journalFailure(ctx, err)
	}
	response.Incomplete = !whole
	for i := range entries[:min(len(entries), maxFound)] {
		response.Entries = append(response.Entries, EntryProto(&entries[i]))
	}
	response.Refusals = m.refusedFor([]byte(r.GetText()), access.Ledgers(ctx))
	return response, nil
}

// refusedFor returns the newest refusals with an operation id or a reference, on accounts of these
// ledgers. No ledgers: all.
func (m *Service) refusedFor(text []byte, ledgers []string) (refusals []*ballastv1.Refusal) {
	for bucket := range ledger.RefusalBuckets {
		m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
			for _, refusal := range s.RefusedFor(text, ledgers, bucket, maxRefusals) {
				refusals = append(refusals, refusalProto(s, &refusal))
			}
		})
	}
	slices.SortStableFunc(refusals, func(a, b *ballastv1.Refusal) int { return cmp.Compare(b.GetTime(), a.GetTime()) })
	return refusals[:min(len(refusals), maxRefusals)]
}
