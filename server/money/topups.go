package money

import (
	"context"
	"encoding/base64"
	"encoding/binary"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/cluster"
	"github.com/ballastdb/ballast/server/outcome"
)

// MaxLeases is how many top-ups one call may lease.
const MaxLeases = 100

// LeaseTopUps implements ballastv1.MoneyServiceServer. This member's state only suggests which
// top-ups are due. The replicated state decides about each lease, so a lease needs a majority.
func (m *Service) LeaseTopUps(ctx context.Context, r *ballastv1.LeaseTopUpsRequest) (*ballastv1.LeaseTopUpsResponse, error) {
	if n := r.GetLimit(); n < 1 || n > MaxLeases {
		return nil, outcome.Invalid("limit: want 1 to %d, found %d", MaxLeases, n)
	}
	if d := r.GetTimeout(); d < format.MinLease || d > format.MaxLease {
		return nil, outcome.Invalid("timeout: want %s to %s, found %s",
			time.Duration(format.MinLease), time.Duration(format.MaxLease), time.Duration(d))
	}
	if !format.ValidReference([]byte(r.GetWorker())) || len(r.GetWorker()) > format.MaxHolderLen {
		return nil, outcome.Invalid("worker: want at most %d bytes of UTF-8 without control characters, found %q",
			format.MaxHolderLen, outcome.Clip(r.GetWorker()))
	}
	if _, ok := cluster.Leads(m.cfg.Raft); !ok {
		return nil, m.hinted(outcome.NotLeader(nil))
	}
	ctx, cancel := m.withTimeout(ctx, 0)
	defer cancel()
	now := m.cfg.Coalescer.Stamp()
	due, priced := m.dueTopUps(r, now)
	if len(due) > 0 { // only a leader that is ready knows the precautions for certain
		if failure := m.mayWrite(ctx); failure != nil {
			return nil, failure
		}
	}
	if p := m.cfg.Store.Precautions(); p.WorkersWait() {
		return nil, outcome.WorkersWait(p.MayBeCopy)
	}
	if len(due) == 0 {
		return &ballastv1.LeaseTopUpsResponse{}, nil
	}
	operations := make([]*ballastv1.Operation, len(due))
	for i, id := range due {
		operations[i] = &ballastv1.Operation{
			Id: uuid.New().String(), IssuedAt: now, Reference: r.GetWorker(),
			Kind: &ballastv1.Operation_LeaseTopUp{LeaseTopUp: &ballastv1.LeaseTopUp{TopUp: id, Timeout: r.GetTimeout(), Priced: priced}},
		}
	}
	answer, failure := m.submit(ctx, operations)
	if failure != nil {
		return nil, failure
	}
	return &ballastv1.LeaseTopUpsResponse{TopUps: m.leased(due, answer.GetResults())}, nil
}

// dueTopUps returns the ids of the top-ups that a request may lease. priced is false unless one of
// them may have a price.
func (m *Service) dueTopUps(r *ballastv1.LeaseTopUpsRequest, now int64) (due []string, priced bool) {
	if r.GetPriced() {
		m.askedForPriced.Store(new(time.Now()))
	}
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		at, limit := max(now, s.LogTime()), int(r.GetLimit())
		if priced = r.GetPriced() && s.HasDuePricedTopUp(at); priced {
			due = s.DueTopUps(at, limit)
		} else {
			due = s.DueTopUpsWithoutPrice(at, limit)
		}
	})
	return due, priced
}

// pricedLeaseGap is how long a worker that takes prices may go without asking for a lease. A busy
// worker asks only when one of its charges has ended.
const pricedLeaseGap = time.Minute

// PricedTopUpsWait reports, on a leader, whether a top-up with a price is due that no worker asks
// for.
func (m *Service) PricedTopUpsWait() (waits bool) {
	if asked := m.askedForPriced.Load(); asked != nil && time.Since(*asked) < pricedLeaseGap {
		return false
	}
	now := m.cfg.Coalescer.Stamp()
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) { waits = s.HasDuePricedTopUp(max(now, s.LogTime())) })
	return waits
}

// leased returns the records of the top-ups that were leased, unless something has happened to them
// since.
func (m *Service) leased(ids []string, results []*ballastv1.Result) (leased []*ballastv1.TopUpRecord) {
	m.cfg.Store.ReadIndexed(func(s *ledger.State, _ uint64) {
		for i, result := range results {
			if !opinfo.Applied(result) {
				continue
			}
			if t, ok := s.TopUp([]byte(ids[i])); ok && t.LastSequence == result.GetSequence() {
				leased = append(leased, topUpProto(&t))
			}
		}
	})
	return leased
}

// GetTopUp implements ballastv1.MoneyServiceServer.
func (m *Service) GetTopUp(ctx context.Context, r *ballastv1.GetTopUpRequest) (*ballastv1.GetTopUpResponse, error) {
	if n := len(r.GetId()); n < 1 || n > format.MaxHolderLen {
		return nil, outcome.Invalid("id: want 1 to %d bytes, found %d", format.MaxHolderLen, n)
	}
	response := &ballastv1.GetTopUpResponse{}
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		if t, ok := s.TopUp([]byte(r.GetId())); ok {
			response.TopUp = topUpProto(&t)
		}
	})
	m.warnIfOutlived(func(s *ledger.State) string { return s.OutlivedTopUp([]byte(r.GetId())) })
	if err == nil && response.TopUp == nil {
		err = noTopUp(r.GetId())
	}
	return answerRead(response, err)
}

func noTopUp(id string) *outcome.Failure {
	return outcome.NotFound("id: no top-up %q is remembered", outcome.Clip(id))
}

// ListTopUps implements ballastv1.MoneyServiceServer.
func (m *Service) ListTopUps(ctx context.Context, r *ballastv1.ListTopUpsRequest) (*ballastv1.ListTopUpsResponse, error) {
	limit, failure := pageSize(r.GetPageSize())
	if failure != nil {
		return nil, failure
	}
	from, ok := topUpPlace(r.GetPageToken())
	if !ok {
		return nil, outcome.Invalid("page_token: want the next_page_token of the previous page, found %q", outcome.Clip(r.GetPageToken()))
	}
	response := &ballastv1.ListTopUpsResponse{}
	var since int64
	var err error
	response.State, err = m.read(ctx, r.GetConsistency(), func(s *ledger.State) {
		topUps, next, more := s.TopUps(from, r.GetIncludeEnded(), limit)
		for i := range topUps {
			response.TopUps = append(response.TopUps, topUpProto(&topUps[i]))
		}
		if more {
			response.NextPageToken = topUpToken(next)
		}
		since = s.EndedSince()
	})
	if err == nil && r.GetIncludeEnded() {
		response.State.EndedSince = unlessZero(since)
		warnOfOutlivedRow(m, response.GetTopUps(), (*ledger.State).OutlivedInList)
	}
	return answerRead(response, err)
}

// GetTopUpPolicy implements ballastv1.MoneyServiceServer.
func (m *Service) GetTopUpPolicy(ctx context.Context, r *ballastv1.GetTopUpPolicyRequest) (*ballastv1.GetTopUpPolicyResponse, error) {
	if n := len(r.GetAccount()); n < 1 || n > format.MaxAccountLen {
		return nil, outcome.Invalid("account: want 1 to %d bytes, found %d", format.MaxAccountLen, n)
	}
	var response *ballastv1.GetTopUpPolicyResponse
	known := false
	seen, err := m.readMoney(ctx, r.GetConsistency(), func(s *ledger.State) bool {
		p, found, ok := s.TopUpPolicy([]byte(r.GetAccount()))
		if known = found; ok {
			response = policyResponse(&p)
		}
		if p.Price != 0 {
			response.Policy.AsRead = &ballastv1.TopUpOffer{Amount: p.Amount, Price: p.Price, Currency: unlessZero(p.Currency)}
		}
		return true
	})
	switch {
	case err != nil:
	case !known:
		err = outcome.UnknownAccount(r.GetAccount())
	case response == nil:
		err = outcome.NotFound("account: %q has no top-up policy", outcome.Clip(r.GetAccount()))
	default:
		response.State = seen
	}
	return answerRead(response, err)
}

// A page token for top-ups is a version and the position where the list continues.
const (
	topUpTokenVersion = 't'
	topUpTokenBytes   = 1 + 8
)

func topUpToken(place uint64) string {
	return base64.RawURLEncoding.EncodeToString(binary.LittleEndian.AppendUint64([]byte{topUpTokenVersion}, place))
}

func topUpPlace(token string) (place uint64, ok bool) {
	if token == "" {
		return 0, true
	}
	if len(token) != base64.RawURLEncoding.EncodedLen(topUpTokenBytes) {
		return 0, false
	}
	b, err := base64.RawURLEncoding.DecodeString(token)
	if err != nil || len(b) != topUpTokenBytes || b[0] != topUpTokenVersion {
		return 0, false
	}
	return binary.LittleEndian.Uint64(b[1:]), true
}
