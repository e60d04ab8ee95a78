package money

import (
	"context"
	"encoding/base64"
	"encoding/binary"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// GetHold implements ballastv1.MoneyServiceServer.
func (m *Service) GetHold(ctx context.Context, r *ballastv1.GetHoldRequest) (*ballastv1.GetHoldResponse, error) {
	if n := len(r.GetId()); n < 1 || n > format.MaxIDLen {
		return nil, outcome.Invalid("id: want 1 to %d bytes, found %d", format.MaxIDLen, n)
	}
	response := &ballastv1.GetHoldResponse{}
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		if h, ok := s.Hold([]byte(r.GetId())); ok {
			response.Hold = holdProto(&h)
		}
	})
	if err == nil && response.Hold == nil {
		response.Hold, err = m.holdInHistory(ctx, r.GetId())
	}
	return answerRead(response, err)
}

// holdInHistory reads a hold that the state does not have.
func (m *Service) holdInHistory(ctx context.Context, id string) (*ballastv1.HoldRecord, error) {
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	var found bool
	hold, err := inTurn(ctx, m.pageReads.short, func() (hold ledger.Hold, err error) {
		hold, found, err = m.cfg.Store.Hold(ctx, []byte(id))
		return hold, err
	})
	switch {
	case err != nil:
		return nil, notSearched(ctx, err)
	case !found:
		return nil, outcome.NotFound("id: there is no hold %q, or its history has expired", outcome.Clip(id))
	}
	return holdProto(&hold), nil
}

// ListHolds implements ballastv1.MoneyServiceServer.
func (m *Service) ListHolds(ctx context.Context, r *ballastv1.ListHoldsRequest) (*ballastv1.ListHoldsResponse, error) {
	if n := len(r.GetAccount()); n < 1 || n > format.MaxAccountLen {
		return nil, outcome.Invalid("account: want 1 to %d bytes, found %d", format.MaxAccountLen, n)
	}
	limit, failure := pageSize(r.GetPageSize())
	if failure != nil {
		return nil, failure
	}
	from, ok := holdCursor(r.GetPageToken())
	if !ok {
		return nil, outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(r.GetPageToken()))
	}
	response, known := &ballastv1.ListHoldsResponse{}, false
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		var holds []ledger.Hold
		var next ledger.HoldCursor
		holds, next, known = s.Holds([]byte(r.GetAccount()), from, limit)
		for i := range holds {
			response.Holds = append(response.Holds, holdProto(&holds[i]))
		}
		response.NextPageToken = holdToken(next)
	})
	if err == nil && !known {
		err = outcome.UnknownAccount(r.GetAccount())
	}
	return answerRead(response, err)
}

// A page token for holds is a version and the position where the list continues.
const (
	holdTokenVersion = 'h'
	holdTokenBytes   = 1 + 8 + 4
)

func holdToken(c ledger.HoldCursor) string {
	if c == (ledger.HoldCursor{}) {
		return ""
	}
	b := binary.LittleEndian.AppendUint64([]byte{holdTokenVersion}, c.Before)
	return base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint32(b, c.Slot))
}

func holdCursor(token string) (c ledger.HoldCursor, ok bool) {
	if token == "" {
		return c, true
	}
	if len(token) != base64.RawURLEncoding.EncodedLen(holdTokenBytes) {
		return c, false
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) != holdTokenBytes || b[0] != holdTokenVersion {
		return c, false
	}
	return ledger.HoldCursor{Before: binary.LittleEndian.Uint64(b[1:]), Slot: binary.LittleEndian.Uint32(b[9:])}, true
}
