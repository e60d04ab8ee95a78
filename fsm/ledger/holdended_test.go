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

// timedID returns a UUIDv7 of the present. Such an id needs no search.
func (s *forgetfulState) timedID() string {
	return fmt.Sprintf("%08x-%04x-7000-8000-000000000000", s.time/1e6>>16, s.time/1e6&0xffff)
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

	id := s.timedID()
	capture := format.Operation{Kind: format.KindCapture, Hold: []byte("job")}
	s.want(format.CodeNotSearched, id, capture)
	capture.Searched, capture.HoldEnd = before, &format.HoldEnd{}
	s.want(format.CodeNotSearched, id, capture)
	capture.Searched, capture.HoldEnd = 0, end
	s.want(format.CodeHoldExpired, id, capture)
}

func TestEndOfAHoldWithAnUnknownMakerIsIgnored(t *testing.T) {
	s := newForgetfulState(t, format.Version8)
	end := &format.HoldEnd{Kind: format.EntryHoldExpired, Time: s.time, Maker: 1 << 20}
	s.want(format.CodeUnknownHold, "capture", format.Operation{Kind: format.KindCapture, Hold: []byte("job"), HoldEnd: end})
}

// The holds end in the unit that ends the grant, and not through the heap of holds.
func TestHoldsThatEndWithAGrantExpireOldestFirst(t *testing.T) {
	s := newForgetfulState(t, format.Version8)
	terms := &format.Terms{Lifetime: int64(9 * time.Second), Free: true}
	s.want(format.CodeApplied, "grant", format.Operation{Kind: format.KindGrant, Credit: annID, Amount: 100, Terms: terms})
	s.holdFor("forgotten", time.Second)
	s.holdFor("older", 7*time.Second)
	s.otherTraffic(5)
	s.holdFor("younger", time.Second)
	s.otherTraffic(1)
	older, _ := s.Hold([]byte("older"))
	younger, _ := s.Hold([]byte("younger"))
	if older.Ended == 0 || older.Ended != younger.Ended || older.LastSequence > younger.LastSequence {
		t.Errorf("\n%+v\n%+v", older, younger)
	}
}

// Until the raise, a member must answer and free records exactly as a member of 0.7.0 does.
func TestEndedHoldsFollowTheOldRulesUntilTheRaise(t *testing.T) {
	for version, code := range map[uint32]format.Code{format.Version7: format.CodeUnknownHold, format.Version8: format.CodeNotSearched} {
		s := newForgetfulState(t, version)
		s.holdFor("job", time.Second)
		for known := true; known; _, known = s.Hold([]byte("job")) {
			s.otherTraffic(1)
		}
		if freed := len(s.holds.ended[0]) == 0; freed != (version == format.Version8) {
			t.Errorf("version %d: the call that forgot the hold has freed its record: %t", version, freed)
		}
		s.want(code, s.timedID(), format.Operation{Kind: format.KindCapture, Hold: []byte("job")})
	}
}
