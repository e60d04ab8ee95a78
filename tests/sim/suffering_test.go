package sim

import (
	"io"
	"testing"

	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestSufferingMustBeReported(t *testing.T) {
	for _, test := range []struct {
		reported *conditions.Kind
		every    int // the observer suffers once in so many seconds
		broken   bool
	}{
		{conditions.CallsWait, 3, false},
		{conditions.Drift, 3, true},
		{conditions.Drift, 10, false},
	} {
		status := &ballastv1.StatusResponse{RaftState: ballastv1.RaftState_RAFT_STATE_LEADER, Activity: "leads"}
		conditions.Report(status, []conditions.Condition{test.reported.New("it is so")})
		s := suffering{timeline: newTimeline(io.Discard)}
		for i := range 5 * quarter {
			s.begin(view{nil: status}).served.Store(i%test.every != 0)
		}
		if broken := s.report().Broken; len(broken) > 0 != test.broken {
			t.Errorf("with %s, and suffering every %d s: %q", test.reported.Name, test.every, broken)
		}
	}
}
