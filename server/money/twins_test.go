package money_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/internal/testing/long"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

var twinSeeds = flag.Uint64("twins.seeds", 2, "how many histories TestTwins plays")

const day = 24 * time.Hour

// Two members get the same calls. One has the least memory for applied ids, and one the most.
func TestTwins(t *testing.T) {
	long.Test(t)
	seen := map[string]int{}
	for seed := range *twinSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			if difference := playTwins(t, seed, seen); difference != "" {
				t.Error(difference)
			}
		})
	}
	wanted := []string{"HOLD_CAPTURED", "HOLD_VOIDED", "HOLD_EXPIRED", "UNKNOWN_HOLD", "CONFLICT", "TOO_OLD", "replayed", "denied"}
	for i := range opinfo.Kinds().Len() {
		wanted = append(wanted, string(opinfo.Kinds().Get(i).Name()))
	}
	for _, what := range wanted {
		if seen[what] == 0 && !t.Failed() {
			t.Errorf("no history has %s: %v", what, seen)
		}
	}
	t.Logf("%d calls were compared", seen["calls"])
}

type twins struct {
	*twinCalls
	t          *testing.T
	members    [2]*servertest.Member
	seen       map[string]int
	difference string // the first one
}

// playTwins returns the first difference between the twins, or "".
func playTwins(t *testing.T, seed uint64, seen map[string]int) string {
	const version = fsm.SupportedVersion
	w := &twins{t: t, seen: seen, members: [2]*servertest.Member{forgetful(t, version), forgetful(t, version)}}
	most := &ballastv1.Settings{IdBudgetBytes: new(uint64(format.MaxIDBudgetBytes))}
	most.AppliedIdBytes = most.IdBudgetBytes
	changeSettings(t, w.members[1], most)
	w.twinCalls = &twinCalls{Rand: rand.New(rand.NewPCG(seed, 0)), now: w.members[0].Now, names: map[string][]string{}}
	w.submit(w.opening())
	for round := range 10 {
		for range 120 {
			w.submit(w.request())
			w.read()
			if w.difference != "" {
				return fmt.Sprintf("round %d: %s", round, w.difference)
			}
		}
		pause, restarts := oneOf(w.Rand, time.Second, time.Hour, time.Hour, 2*day, 2*day, 6*day, 200*day), w.IntN(4)
		for i, m := range w.members {
			m.Pass(t, pause)
			otherTraffic(t, m, "busy")
			w.now = m.Now
			if i == restarts {
				w.members[i] = m.RestartOn(t, m.Dir)
			}
		}
	}
	return ""
}

// forgetful returns a member with the least memory for applied ids, and the account busy.
func forgetful(t *testing.T, version uint32) *servertest.Member {
	m := servertest.NewForOldData(t, version)
	m.Pass(t, time.Second)
	changeSettings(t, m, &ballastv1.Settings{
		IdBudgetBytes: new(uint64(format.MinIDBudgetBytes)), RefusedSharePercent: new(uint32(format.MaxRefusedShare)),
	})
	m.Open(t, "busy")
	return m
}

func changeSettings(t *testing.T, m *servertest.Member, settings *ballastv1.Settings) {
	t.Helper()
	if _, err := m.Operator.SetSettings(t.Context(), &ballastv1.SetSettingsRequest{Settings: settings}); err != nil {
		t.Fatal(err)
	}
}

// otherTraffic pushes all earlier ids out of a forgetful member's memory.
func otherTraffic(t *testing.T, m *servertest.Member, account string) {
	t.Helper()
	for _, count := range []int{1, 6600} {
		m.Pass(t, time.Minute)
		var request ballastv1.SubmitRequest
		for i := range count {
			request.Operations = append(request.Operations, m.Stamped(fakes.Credit(fmt.Sprint(m.Now.Unix(), "-", i), account, 1)))
		}
		if _, err := m.Money.Submit(t.Context(), &request); err != nil {
			t.Fatal(err)
		}
	}
	m.Pass(t, time.Second)
}

// call makes a call on both twins, and compares the answers and the journals.
func (w *twins) call(method string, request, response proto.Message) {
	var told [2]string
	ledgers := []string{oneOf(w.Rand, "usd", "eur")}
	for i, m := range w.members {
		denial := money.Problem(ledgers, m.Fsm, request)
		proto.Reset(response)
		err := m.Conn.Invoke(w.t.Context(), method, request, response)
		leaveOutWhatMayDiffer(response)
		told[i] = fmt.Sprintf("%v, error %v, journal %x; a token for %s: %q, may see the answer: %t",
			response, err, m.Fsm.Head().Link, ledgers, denial, money.MayGet(ledgers, m.Fsm, request, proto.Clone(response)))
		w.seen["denied"] += min(1, len(denial))
	}
	w.seen["calls"]++
	if told[0] != told[1] && w.difference == "" {
		w.difference = fmt.Sprintf("%s %v\nleast memory: %s\nmost memory:  %s", method, request, told[0], told[1])
		w.logFirstUnequalEntry()
	}
}

func (w *twins) logFirstUnequalEntry() {
	for sequence := uint64(1); ; sequence++ {
		var entries [2]ballastv1.GetEntryResponse
		for i, m := range w.members {
			request := &ballastv1.GetEntryRequest{Sequence: sequence}
			if m.Conn.Invoke(w.t.Context(), ballastv1.EntryService_GetEntry_FullMethodName, request, &entries[i]) != nil {
				return
			}
		}
		if least, most := entries[0].GetEntry(), entries[1].GetEntry(); !proto.Equal(least, most) {
			w.t.Logf("the first entry that differs:\nleast memory: %v\nmost memory:  %v", least, most)
			return
		}
	}
}

func leaveOutWhatMayDiffer(response proto.Message) {
	_ = protorange.Range(response.ProtoReflect(), func(path protopath.Values) error {
		part, isMessage := path.Index(-1).Value.Interface().(protoreflect.Message)
		if !isMessage {
			return nil
		}
		switch part := part.Interface().(type) {
		case *ballastv1.ReadState:
			part.Index = 0 // the twins restart at different times
		case *ballastv1.Result:
			if part.GetReplayed() && opinfo.Applied(part) {
				part.Available, part.Restricted = 0, nil
			}
		}
		return nil
	})
}

func (w *twins) submit(operations []*ballastv1.Operation) {
	if w.IntN(4) == 0 {
		w.call(ballastv1.PreviewService_Preview_FullMethodName, &ballastv1.PreviewRequest{Operations: operations}, &ballastv1.PreviewResponse{})
	}
	var response ballastv1.SubmitResponse
	w.call(ballastv1.MoneyService_Submit_FullMethodName, &ballastv1.SubmitRequest{Operations: operations}, &response)
	for i, result := range response.GetResults() {
		w.seen[fakes.CodesOf(response.GetResults()[i:i+1])]++
		if result.GetReplayed() {
			w.seen["replayed"]++
		} else if opinfo.Applied(result) {
			w.seen[w.noteApplied(operations[i], result.GetSequence())]++
		}
	}
}

func (w *twins) read() {
	switch w.IntN(8) {
	case 0:
		w.call(ballastv1.MoneyService_GetHold_FullMethodName, &ballastv1.GetHoldRequest{Id: w.name("hold")}, &ballastv1.GetHoldResponse{})
	case 1:
		w.call(ballastv1.CreditService_GetGrant_FullMethodName, &ballastv1.GetGrantRequest{Id: w.name("create_grant")},
			&ballastv1.GetGrantResponse{})
	case 2:
		w.call(ballastv1.MoneyService_GetTopUp_FullMethodName, &ballastv1.GetTopUpRequest{Id: w.name("top-up")}, &ballastv1.GetTopUpResponse{})
	case 3:
		w.call(ballastv1.MoneyService_GetOperation_FullMethodName, &ballastv1.GetOperationRequest{Id: oneOf(w.Rand, w.sent...)[0].GetId()},
			&ballastv1.GetOperationResponse{})
	case 4:
		w.call(ballastv1.SupportService_FindEntries_FullMethodName, &ballastv1.FindEntriesRequest{Text: w.name("hold")},
			&ballastv1.FindEntriesResponse{})
	case 5:
		w.call(ballastv1.SupportService_GetRefusals_FullMethodName, &ballastv1.GetRefusalsRequest{Account: w.spender()},
			&ballastv1.GetRefusalsResponse{})
	case 6:
		w.call(ballastv1.CreditService_ListGrants_FullMethodName, &ballastv1.ListGrantsRequest{Account: w.customer(), All: true},
			&ballastv1.ListGrantsResponse{})
	default:
		var list ballastv1.ListTopUpsResponse
		w.call(ballastv1.MoneyService_ListTopUps_FullMethodName, &ballastv1.ListTopUpsRequest{IncludeEnded: true}, &list)
		for _, topUp := range list.GetTopUps() {
			if topUp.GetEnded() == 0 {
				w.names["top-up"] = append(w.names["top-up"], topUp.GetId())
			}
		}
	}
}
