package money

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/server/access"
)

// Internals for tests that run the service on a whole member.
var (
	StatementFailure = statementFailure
	JournalFailure   = journalFailure
	PageToken        = pageToken
)

// WatchPlaceFree reports whether another watch may begin, and if so takes its place.
func (m *Service) WatchPlaceFree() bool {
	_, free := m.watches.TryTake(access.Caller(context.Background()), 1)
	return free
}

// Problem says what keeps a caller with these ledgers from making a request.
func Problem(ledgers []string, store Store, request proto.Message) string {
	if err := (&ledgerCheck{ctx: context.Background(), ledgers: ledgers, store: store}).request(request); err != nil {
		return err.Error()
	}
	return ""
}

// OwnsSimple reports whether a frame of a caller with these ledgers passes without being decoded.
func OwnsSimple(ledgers []string, store Store, frame []byte) bool {
	return (&ledgerCheck{ledgers: ledgers, store: store}).ownsSimple(frame)
}

// MayGet reports whether a caller with these ledgers may get an answer to its request.
func MayGet(ledgers []string, store Store, request, answer proto.Message) bool {
	c := &ledgerCheck{ctx: context.Background(), ledgers: ledgers, store: store}
	return c.request(request) == nil && c.answer(answer) == nil
}
