package money

import (
	"context"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// remembered is what the state's memory has about an operation id.
type remembered struct {
	id     []byte
	result format.Result // the zero value if the id is not known
	// legacy means that it was refused before cluster version 3.
	legacy bool
}

// GetOperation implements ballastv1.MoneyServiceServer.
func (m *Service) GetOperation(ctx context.Context, r *ballastv1.GetOperationRequest) (*ballastv1.GetOperationResponse, error) {
	if n := len(r.GetId()); n < 1 || n > format.MaxIDLen {
		return nil, outcome.Invalid("id: want 1 to %d bytes, found %d", format.MaxIDLen, n)
	}
	response, known := &ballastv1.GetOperationResponse{}, remembered{id: []byte(r.GetId())}
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		response.Horizon, response.ClusterVersion = s.SureHorizon(), s.Version()
		if known.result, response.Known = s.Operation(known.id); !response.Known {
			return
		}
		response.InGroup, known.legacy = s.RefusalOf(known.id)
		response.Result = rememberedResult(s, &known.result)
	})
	if err != nil {
		return nil, err
	}
	if known.result.Code == format.CodeApplied {
		if e, err := m.cfg.Store.NamedEntry(known.result.Sequence); err == nil { // it may have expired or not have arrived yet
			response.Entry = m.shownEntries(e)[0]
			response.Result.Effect = effectOf(&e.Entry)
		}
		return response, nil
	}
	if err := m.answerFromHistory(ctx, response, &known); err != nil {
		return nil, notSearched(ctx, err)
	}
	return response, nil
}

// answerFromHistory completes the response for an id that the state does not remember as applied.
// History overrules a refusal, because the state may remember a refused call for longer than the
// one that took effect.
func (m *Service) answerFromHistory(ctx context.Context, response *ballastv1.GetOperationResponse, known *remembered) error {
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	found, ok, err := m.entryInHistory(ctx, known)
	if err != nil {
		return err
	}
	if !ok {
		if !response.GetKnown() { // read after the search, during which entries may have expired
			m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { response.HistoryBegins = s.Beginning().Time })
		}
		return nil
	}
	e, err := m.cfg.Store.NamedEntry(found.Sequence)
	if err != nil {
		return err
	}
	var answer format.Result
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { answer = s.AnswerOf(&found) })
	response.Known, response.InGroup = true, false
	response.Entry, response.Result = m.shownEntries(e)[0], &ballastv1.Result{}
	fillResult(response.Result, &answer)
	response.Result.Effect = effectOf(&found)
	return nil
}

// entryInHistory returns the entry that took effect under an id. If the id was refused before
// cluster version 3, that may be a later try of a watched transaction on the same account.
func (m *Service) entryInHistory(ctx context.Context, known *remembered) (format.Entry, bool, error) {
	if m.cfg.Store.RemembersSince() == 0 {
		return format.Entry{}, false, nil
	}
	e, ok, err := m.cfg.Store.Requested(ctx, known.id)
	if err != nil || ok || !known.legacy {
		return e, ok, err
	}
	e, ok, err = m.cfg.Store.LegacyTry(ctx, known.id)
	slot := known.result.Account - 1
	onEitherSide := e.HasDebit && e.DebitSlot == slot || e.HasCredit && e.CreditSlot == slot
	sameAccount := known.result.Account == 0 || onEitherSide
	return e, ok && sameAccount, err
}
