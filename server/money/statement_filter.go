package money

import (
	"context"
	"time"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// A page of a filtered statement is read in steps of filterStep entries. It ends after
// MaxFiltered entries, or after filterTime, so that a slow disk gives short pages and no timeouts.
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
		matches, err := m.statementFilter(r, reader)
		if err != nil {
			return fsm.Statement{}, err
		}
		return m.filteredStatement(ctx, q, matches)
	})
	return answerRead(&ballastv1.FilterStatementResponse{Page: page}, err)
}

// entryFilter reports whether an entry is wanted.
type entryFilter func(*format.Entry) (bool, error)

// statementFilter returns the filter of a request. A capture matches the code of its hold, and a
// refund that of its charge, as in usage. The filter looks those up with reader.
func (m *Service) statementFilter(r *ballastv1.FilterStatementRequest, reader *fsm.Reader) (entryFilter, error) {
	kinds, failure := kindsOf("kinds", r.GetKinds())
	if failure != nil {
		return nil, failure
	}
	passes := func(e *format.Entry) bool { // all but the code
		return (len(kinds) == 0 || kinds[e.Kind]) && (r.GetReference() == "" || string(e.Reference) == r.GetReference())
	}
	if r.GetCode() == "" {
		return func(e *format.Entry) (bool, error) { return passes(e), nil }, nil
	}
	var account ledger.Account
	var known bool
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		account, known = s.Account([]byte(r.GetStatement().GetAccount()))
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
		if !passes(e) {
			return false, nil
		}
		code, _, err := codes.Of(e)
		return code == wanted, err
	}, nil
}

// filteredStatement reads a page of the entries that match. Its Next is the last entry that was
// looked at, whether that matched or not.
func (m *Service) filteredStatement(ctx context.Context, q fsm.StatementQuery, matches entryFilter) (fsm.Statement, error) {
	limit, began := q.Limit, time.Now()
	q.Limit = filterStep
	var page fsm.Statement
	for steps := range MaxFiltered / filterStep {
		step, err := m.cfg.Store.Statement(ctx, q)
		if err != nil && steps > 0 {
			break // return what is here; the next page reports the error
		}
		if err != nil {
			return fsm.Statement{}, err
		}
		if steps == 0 {
			page.Account, page.Index, page.LogTime = step.Account, step.Index, step.LogTime
		}
		page.Next = step.Next
		for i := range step.Entries {
			e := &step.Entries[i]
			wanted, err := matches(&e.Entry)
			if err != nil {
				return fsm.Statement{}, err
			}
			if !wanted {
				continue
			}
			if page.Entries = append(page.Entries, *e); len(page.Entries) == limit {
				if i < len(step.Entries)-1 {
					page.Next = e.Sequence
				}
				return page, nil
			}
		}
		if step.Next == 0 || time.Since(began) > filterTime {
			break
		}
		if q.Forward {
			q.After = step.Next
		} else {
			q.Before = step.Next
		}
	}
	return page, nil
}
