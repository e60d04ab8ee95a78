package money

import (
	"context"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/pace"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// A page of a filtered statement ends when MaxFiltered entries were read, or after filterTime, so
// that a slow disk gives short pages and no timeouts. The clock is read every filterStep entries.
const (
	MaxFiltered = 10_000
	filterStep  = 500
	filterTime  = 500 * time.Millisecond
)

// FilterStatement implements ballastv1.StatementServiceServer.
func (m *Service) FilterStatement(
	ctx context.Context, r *ballastv1.FilterStatementRequest,
) (*ballastv1.FilterStatementResponse, error) {
	if n := len(r.GetReference()); n > limits.Reference {
		return nil, outcome.Invalid("reference: want at most %d bytes, found %d", limits.Reference, n)
	}
	page, err := m.statement(ctx, r.GetStatement(), func(ctx context.Context, q fsm.StatementQuery) (fsm.Statement, error) {
		reader := m.cfg.Store.OpenReader()
		defer reader.Close()
		var failure *outcome.Failure
		q.Kinds, failure = kindsOf("kinds", r.GetKinds())
		if failure != nil {
			return fsm.Statement{}, failure
		}
		if r.GetIncoming() {
			q.Kinds |= fsm.Incoming
		}
		var err error
		if q.Match, err = m.statementFilter(ctx, r, reader); err != nil {
			return fsm.Statement{}, err
		}
		read, began := 0, time.Now()
		q.Exhausted = func() bool {
			read++
			return read == MaxFiltered || read%filterStep == 0 && time.Since(began) > filterTime
		}
		return m.cfg.Store.Statement(ctx, q)
	})
	return answerRead(&ballastv1.FilterStatementResponse{Page: page}, err)
}

// entryFilter reports whether an entry is wanted.
type entryFilter func(*format.Entry) (bool, error)

// statementFilter returns the filter for a request's reference and code. A capture matches the code
// of its hold, and a refund that of its charge, as in usage. The filter looks those up with reader.
func (m *Service) statementFilter(ctx context.Context, r *ballastv1.FilterStatementRequest, reader *fsm.Reader) (entryFilter, error) {
	hasReference := m.referenceFilter(ctx, r, reader)
	if r.GetCode() == "" {
		return hasReference, nil
	}
	var account ledger.Account
	var known bool
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		account, known = s.AsWritten().Account([]byte(r.GetStatement().GetAccount()))
	})
	if !known {
		return nil, fsm.ErrUnknownAccount
	}
	wanted, failure := m.codeNumber("code", account.Ledger, r.GetCode())
	if failure != nil {
		return nil, failure
	}
	codes := codesIn(m.cfg.Store, reader)
	return func(e *format.Entry) (bool, error) {
		if passes, err := hasReference(e); !passes {
			return false, err
		}
		code, _, err := codes.Of(e)
		return code == wanted, err
	}, nil
}

func (m *Service) referenceFilter(ctx context.Context, r *ballastv1.FilterStatementRequest, reader *fsm.Reader) entryFilter {
	var expired uint64
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { expired = s.Beginning().Sequence })
	references := sums.ReferencesIn(reader, expired, pace.Checkpoint(ctx))
	return func(e *format.Entry) (bool, error) {
		passes := r.GetReference() == "" || string(e.Reference) == r.GetReference()
		if passes || !r.GetInheritedReference() {
			return passes, nil
		}
		reference, err := references.Of(e)
		return reference == r.GetReference(), err
	}
}
