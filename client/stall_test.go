package client_test

import (
	"errors"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
)

func ignoreWrite(*exchange) error { return nil }

func TestAStalledWriteGetsItsLeadersAnswer(t *testing.T) {
	for _, endpoints := range [][]string{nil, {"alias-n0:1", "alias-n1:1", "alias-n2:1"}} {
		inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
			v.members[0].play(func(e *exchange) error {
				time.AfterFunc(time.Duration(e.request.GetTimeout()), func() { e.notDone(codes.DeadlineExceeded, time.Second) })
				return nil
			})
			err := creditAlice(within(t, 5*time.Second), v.client(endpoints...))
			if requests := v.members[0].requests.Load(); !errors.Is(err, client.ErrNotDone) || requests != 1 {
				t.Errorf("after %d requests: %v", requests, err)
			}
		})
	}
}

// The other members say "not done", and keep the caller away from the leader until its deadline.
func TestAStalledWriteDecidesTheOutcome(t *testing.T) {
	for takes, want := range map[time.Duration]error{2600 * time.Millisecond: nil, time.Hour: client.ErrUnknownOutcome} {
		inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
			v.members[0].play(func(e *exchange) error {
				time.AfterFunc(takes, e.serve)
				return nil
			})
			v.members[1].play(func(e *exchange) error {
				e.notDone(codes.ResourceExhausted, 0)
				return nil
			})
			if err := creditAlice(within(t, 5*time.Second), v.client()); !errors.Is(err, want) {
				t.Errorf("the leader answers after %v: got %v, want %v", takes, err, want)
			}
		})
	}
}

func TestAWriteThatItsLeaderLostIsSentAgain(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		leader := v.members[0]
		leader.play(ignoreWrite)
		time.AfterFunc(time.Second, func() { leader.play(leader.write) })
		began := time.Now()
		succeed(t, time.Minute, v.client(), creditAlice)
		if took := time.Since(began); took > 10*time.Second+soon {
			t.Errorf("the write took %v", took)
		}
	})
}

func TestOneSlowAnswerKeepsNoWriteAtItsLeader(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.writeTakes = 1100 * time.Millisecond
		c := v.client()
		succeed(t, time.Minute, c, creditAlice)
		v.members[0].play(ignoreWrite)
		v.members[1].play(func(e *exchange) error {
			e.serve()
			return nil
		})
		succeed(t, 5*time.Second, c, creditAlice)
	})
}
