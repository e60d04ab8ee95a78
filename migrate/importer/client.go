package importer

import (
	"context"
	"errors"
	"iter"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/refusal"
)

// ClassifyClientError is Options.Classify for a ClientStore.
func ClassifyClientError(err error) Failure {
	switch {
	case errors.Is(err, client.ErrUnknownOutcome):
		return Unknown
	case errors.Is(err, client.ErrInvalid), isDenied(err), needsOperator(err):
		return Permanent
	case errors.Is(err, client.ErrUnavailable), errors.Is(err, client.ErrNotDone), errors.Is(err, context.DeadlineExceeded):
		return Unavailable
	}
	return Permanent
}

func isDenied(err error) bool {
	status, is := errors.AsType[*client.StatusError](err)
	return is && status.Code == codes.PermissionDenied
}

// needsOperator reports whether waiting cannot help, as at a cluster version that is not served.
func needsOperator(err error) bool {
	status, is := errors.AsType[*client.StatusError](err)
	return is && status.Code == codes.FailedPrecondition && status.Reason == ballastv1.Reason_REASON_UNSPECIFIED
}

// ClientStore is the Store of a cluster.
type ClientStore struct{ *client.Client }

// Accounts implements Store.
func (s ClientStore) Accounts(ctx context.Context, ids []string) ([]*ballastv1.Account, int64, error) {
	answer, err := s.Client.Accounts(ctx, ids)
	return answer.GetAccounts(), answer.GetState().GetLogTime(), err
}

// statementPage is how many entries are requested at a time.
const statementPage = 1000

// Statement implements Store.
func (s ClientStore) Statement(ctx context.Context, account string, before uint64) ([]*ballastv1.Entry, uint64, error) {
	var page []*ballastv1.Entry
	for entry, err := range s.Client.Statement(ctx, account, before, client.WithPageSize(statementPage)) {
		if errors.Is(err, client.ErrExpired) {
			return page, 0, nil // see checkExpiredHistory
		}
		if err != nil {
			return nil, 0, err
		}
		page = append(page, entry)
		if len(page) == statementPage {
			return page, entry.GetSequence(), nil // another page follows
		}
	}
	return page, 0, nil
}

// HistoryBegins implements Store. The answer about an unknown id has that time.
func (s ClientStore) HistoryBegins(ctx context.Context) (time.Time, error) {
	answer, err := s.Operation(ctx, s.NewID())
	if err != nil || answer.GetHistoryBegins() == 0 {
		return time.Time{}, err
	}
	return time.Unix(0, answer.GetHistoryBegins()), nil
}

// AccountIDs implements Store.
func (s ClientStore) AccountIDs(ctx context.Context, ledger string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for account, err := range s.ListAccounts(ctx, client.Filter{Ledger: ledger}, client.WithPageSize(statementPage), client.Stale()) {
			if !yield(account.GetId(), err) {
				return
			}
		}
	}
}

// Time implements Store.
func (s ClientStore) Time(ctx context.Context) (time.Time, error) {
	now, _, err := s.Clock(ctx)
	return now, err
}

// AppliedElsewhere implements Store.
func (s ClientStore) AppliedElsewhere(ctx context.Context, op *ballastv1.Operation, conflict *ballastv1.Result) bool {
	isRepeat, _ := (&refusal.Refused{Op: op, Result: conflict}).LookUpRepeat(ctx, s.Client) // the row is refused anyway
	return isRepeat
}

// Codes implements Store.
func (s ClientStore) Codes(ctx context.Context, ledger string) ([]*ballastv1.NamedCode, error) {
	return s.Client.Codes(ctx, ledger)
}

// Ledgers implements Store.
func (s ClientStore) Ledgers(ctx context.Context) ([]*ballastv1.Ledger, error) {
	return s.Client.Ledgers(ctx)
}
