package money

import (
	"context"
	"errors"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opinfo"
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
	if known.result.Code != format.CodeApplied {
		if err := m.answerFromHistory(ctx, response, &known); err != nil {
			return nil, notSearched(ctx, err)
		}
	}
	if opinfo.Applied(response.GetResult()) {
		err = m.addEntry(ctx, response)
	}
	return answerRead(response, err)
}

// addEntry adds the entry of an applied operation to its answer, unless the entry has expired.
func (m *Service) addEntry(ctx context.Context, response *ballastv1.GetOperationResponse) error {
	e, err := m.cfg.Store.NamedEntry(response.GetResult().GetSequence())
	switch {
	case errors.Is(err, fsm.ErrExpired):
		return nil
	case err != nil:
		return journalFailure(ctx, err)
	}
	shown, err := m.shownEntries(ctx, e)
	if err == nil {
		response.Entry = shown[0]
		addEffect(response.GetResult(), &e.Entry)
		response.Result.AnsweredAt = e.Time
		response.Result.Uncharged = unlessZero(e.More().Uncharged)
	}
	return err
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
	var answer format.Result
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		if found.Sequence <= s.Sequence() {
			answer = s.AnswerOf(&found)
		}
	})
	if answer.Sequence == 0 { // a member that is ahead has found the entry
		return fsm.ErrUnknownEntry
	}
	response.Known = true
	response.InGroup = false
	response.Result = &ballastv1.Result{}
	fillResult(response.Result, &answer)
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
