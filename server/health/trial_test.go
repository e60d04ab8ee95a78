package health

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// stuckMember is a leader of which one part hangs until it is freed.
type stuckMember struct {
	*fakes.Raft
	part  string
	freed context.Context
}

func (s stuckMember) pass(part string) error {
	if part == s.part {
		<-s.freed.Done()
	}
	return nil
}

func (s stuckMember) VerifyLeader() raft.Future             { return fakes.Answered(s.pass("raft")) }
func (s stuckMember) Wait(context.Context) (uint64, error)  { return 0, s.pass("reads") }
func (s stuckMember) WaitFor(context.Context, uint64) error { return s.pass("apply") }
func (s stuckMember) Member(string) (roster.Member, bool) {
	return roster.Member{}, s.pass("lock") == nil
}
func (s stuckMember) queued() bool { return s.part == "queue" && s.freed.Err() == nil }

func TestAPartThatHangsShowsInTheReport(t *testing.T) {
	for _, part := range []string{"raft", "reads", "apply", "lock", "queue"} {
		synctest.Test(t, func(t *testing.T) {
			freed, free := context.WithCancel(t.Context())
			defer free()
			s := stuckMember{fakes.NewRaft(), part, freed}
			m := NewMonitor("a", 0, hclog.NewNullLogger())
			go m.runTrials(t.Context(), Member{
				Raft: s, Roster: s, Reads: s, Queued: s.queued, Standing: func() Standing { return Standing{} }, ProcessorTime: ProcessorTime,
			})
			for _, hangs := range []bool{true, false} {
				time.Sleep(5 * time.Second)
				report, err := m.CheckFitness(t.Context(), nil)
				if err != nil || (time.Duration(report.GetWork()) > 4*time.Second) != hangs || (m.Stall() != "") != hangs {
					t.Errorf("%s hangs: %v, but the report is %v, %v, %q", part, hangs, report, err, m.Stall())
				}
				free()
			}
		})
	}
}
