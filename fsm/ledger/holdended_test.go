package ledger

import (
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

var annID = []byte("ann")

// forgetfulState keeps only two applied ids. Each of its operations takes a second.
type forgetfulState struct {
	*State
	t     *testing.T
	calls uint64
	time  int64
}

func newForgetfulState(t *testing.T, version uint32) *forgetfulState {
	s := &forgetfulState{State: New(), t: t, time: int64(1_800_000_000 * time.Second)}
	s.raise(version)
	s.ids.SetLimits(ids.Limits{Done: 2, Bucket: 100})
	usd := []byte("usd")
	s.want(format.CodeApplied, "usd", format.Operation{Kind: format.KindCreateLedger, Ledger: usd, Asset: []byte("USD")})
	s.want(format.CodeApplied, "ann", format.Operation{Kind: format.KindCreateAccount, Ledger: usd, Credit: annID, HasFloor: true, Floor: -99})
	return s
}

func (s *forgetfulState) raise(version uint32) {
	s.calls++
	s.RaiseVersion(s.calls, s.time, version)
}

func (s *forgetfulState) want(code format.Code, id string, op format.Operation) {
	s.t.Helper()
	op.ID = []byte(id)
	op.Attempt = 1
	op.IssuedAt = s.time
	if op.Searched == 0 {
		op.Searched = s.time
	}
	s.calls++
	s.time += int64(time.Second)
	var out Output
	s.Apply(s.calls, s.time, []format.Operation{op}, &out)
	if out.Results[0].Code != code {
		s.t.Fatalf("%s: %+v, want code %d", id, out.Results[0], code)
	}
}

func (s *forgetfulState) holdFor(id string, timeout time.Duration) {
	s.want(format.CodeApplied, id, format.Operation{Kind: format.KindHold, Debit: annID, Amount: 5, Timeout: int64(timeout)})
}

func (s *forgetfulState) otherTraffic(operations int) {
	for range operations {
		s.want(format.CodeApplied, fmt.Sprint(s.calls), format.Operation{Kind: format.KindCredit, Credit: annID, Amount: 1})
	}
}

// The younger hold gets the lower slot, which other traffic has freed.
func TestHoldsOfOneInstantExpireOldestFirst(t *testing.T) {
	for _, versions := range [][2]uint32{{7, 7}, {7, 8}, {8, 8}} {
		for _, restarts := range []bool{false, true} {
			s := newForgetfulState(t, versions[0])
			s.holdFor("forgotten", time.Second)
			s.holdFor("older", 7*time.Second)
			s.otherTraffic(5)
			s.holdFor("younger", time.Second)
			s.raise(versions[1])
			if restarts {
				s.State = reload(t, s.State)
			}
			s.otherTraffic(1)
			older, _ := s.Hold([]byte("older"))
			younger, _ := s.Hold([]byte("younger"))
			if older.Ended == 0 || older.Ended != younger.Ended || (older.LastSequence < younger.LastSequence) != (versions[1] == 8) {
				t.Errorf("versions %d, restart %t:\n%+v\n%+v", versions, restarts, older, younger)
			}
		}
	}
}

// A hold may leave the state while a capture is on its way. That must never be a final refusal.
func TestHoldThatIsFreedAfterTheSearch(t *testing.T) {
	s := newForgetfulState(t, format.Version8)
	before := s.time
	s.holdFor("job", time.Second)
	end := &format.HoldEnd{Kind: format.EntryHoldExpired, Time: s.time + int64(time.Second), Maker: 2, Previous: 3}
	s.otherTraffic(5)

	id := fmt.Sprintf("%08x-%04x-7000-8000-000000000000", s.time/1e6>>16, s.time/1e6&0xffff) // needs no search itself
	capture := format.Operation{Kind: format.KindCapture, Hold: []byte("job")}
	s.want(format.CodeNotSearched, id, capture)
	capture.Searched, capture.HoldEnd = before, &format.HoldEnd{}
	s.want(format.CodeNotSearched, id, capture)
	capture.Searched, capture.HoldEnd = 0, end
	s.want(format.CodeHoldExpired, id, capture)
}
