package client_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// soon is how long after an election every caller must have its answer. Time is virtual here.
const soon = 300 * time.Millisecond

type clientCall func(context.Context, *client.Client) error

func creditAlice(ctx context.Context, c *client.Client) error {
	_, err := c.Credit(ctx, "alice", 1)
	return err
}

func readAlice(options ...client.ReadOption) clientCall {
	return func(ctx context.Context, c *client.Client) error {
		_, err := c.Account(ctx, "alice", options...)
		return err
	}
}

func lookUpOperation(ctx context.Context, c *client.Client) error {
	_, err := c.Operation(ctx, "id")
	return err
}

var callsToTheLeader = map[string]clientCall{"a write": creditAlice, "a balance": readAlice(), "another read": lookUpOperation}

func succeed(t *testing.T, timeout time.Duration, c *client.Client, call clientCall) {
	t.Helper()
	if err := call(within(t, timeout), c); err != nil {
		t.Fatal(err)
	}
}

func TestCallsReachTheNewLeaderAsSoonAsThereIsOne(t *testing.T) {
	for name, call := range callsToTheLeader {
		for _, isOpen := range []bool{true, false} {
			t.Run(name, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
					c := v.client()
					if isOpen {
						succeed(t, soon, c, call)
					}
					v.members[0].freeze()
					const election = 700 * time.Millisecond
					time.AfterFunc(election, func() { v.elect(2) })
					ctx := within(t, election+soon)
					together(t, 200, func() error { return call(ctx, c) })
					if probes := v.probes.Load(); probes > 30 {
						t.Errorf("200 calls caused %d probes", probes)
					}
					if n := v.members[1].writes.Load() + v.members[1].reads.Load(); n > 0 {
						t.Errorf("the follower has passed %d requests on to a frozen leader", n)
					}
				})
			})
		}
	}
}

func TestALateAnswerDoesNotDelayTheNextFailover(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.writeTakes = time.Millisecond
		c := v.client()
		succeed(t, soon, c, creditAlice)
		for round := range 4 {
			former := v.members[round%3]
			former.freeze()
			time.AfterFunc(500*time.Millisecond, func() { v.elect((round + 1) % 3) })
			succeed(t, 500*time.Millisecond+soon, c, creditAlice)
			former.frozen.Store(false)
			former.silent.Store(false)
			time.Sleep(time.Second)
		}
	})
}

func TestASilentFirstEndpointCostsNoCall(t *testing.T) {
	calls := map[string]clientCall{
		"a stale read": func(ctx context.Context, c *client.Client) error {
			return errors.Join(readAlice(client.Stale())(ctx, c), readAlice(client.Stale())(ctx, c), readAlice(client.Stale())(ctx, c))
		},
		"a change of the cluster": func(ctx context.Context, c *client.Client) error {
			_, err := c.Operator().PromoteMember(ctx, "n2", true)
			return err
		},
		"the leader's status": func(ctx context.Context, c *client.Client) error {
			_, err := c.Operator().LeaderStatus(ctx)
			return err
		},
		"a member to work with": func(ctx context.Context, c *client.Client) error {
			began := time.Now()
			if answers := c.Operator().StatusOfResponsive(context.WithoutCancel(ctx)); time.Since(began) > soon || answers[1].Status == nil {
				return errors.New("it has waited for the silent member, or lacks an answer")
			}
			return nil
		},
	}
	for _, group := range []map[string]clientCall{calls, callsToTheLeader} {
		for name, call := range group {
			t.Run(name, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
					v.elect(2)
					v.members[0].freeze()
					succeed(t, soon, v.client(), call)
				})
			})
		}
	}
}

func TestCallsLeaveASilentMemberBehindABalancer(t *testing.T) {
	for name, call := range callsToTheLeader {
		for _, isOpen := range []bool{true, false} {
			t.Run(name, func(t *testing.T) {
				inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
					v.balanced = []int{0, 0, 1}
					c := v.client(balancer)
					if isOpen {
						succeed(t, soon, c, call)
					}
					v.members[0].freeze()
					const election = 700 * time.Millisecond
					time.AfterFunc(election, func() { v.elect(1) })
					succeed(t, election+soon, c, call)
					succeed(t, time.Millisecond, c, call)
				})
			})
		}
	}
}

func TestCallsLeaveASilentMemberIfOnlyTheBalancerIsReachable(t *testing.T) {
	for name, call := range callsToTheLeader {
		for frozen, role := range []string{"leader", "follower"} {
			for _, drops := range []bool{false, true} {
				t.Run(fmt.Sprintf("%s, frozen %s, firewall drops: %v", name, role, drops), func(t *testing.T) {
					inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
						v.options = []client.Option{v.behindFirewall(drops)}
						v.balanced = slices.Repeat([]int{frozen}, 100)
						c := v.client(balancer)
						succeed(t, time.Minute, c, call)
						v.members[frozen].freeze()
						v.elect(1 - frozen)
						copy(v.balanced[v.dials.Load():], slices.Repeat([]int{2, frozen}, 40))
						succeed(t, 2*time.Second, c, call)
					})
				})
			}
		}
	}
}

func TestCallsWithShortDeadlinesLeaveASilentMember(t *testing.T) {
	for name, call := range callsToTheLeader {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
				c := v.client()
				succeed(t, soon, c, call)
				v.members[0].freeze()
				v.elect(1)
				for lost := 0; call(within(t, 10*time.Millisecond), c) != nil; lost++ {
					if lost == 8 {
						t.Fatal("the calls stay with the silent member")
					}
					time.Sleep(time.Second) // a caller with little traffic
				}
			})
		})
	}
}

func TestStaleReadsAvoidASilentMemberUntilItAnswers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		c := v.client()
		round := func(timeout time.Duration) {
			for range 3 {
				succeed(t, timeout, c, readAlice(client.Stale()))
			}
		}
		round(soon)
		v.members[1].freeze()
		round(soon)
		round(time.Millisecond)
		v.members[1].silent.Store(false)
		time.Sleep(soon)
		before := v.members[1].reads.Load()
		round(soon)
		if v.members[1].reads.Load() != before+1 {
			t.Error("the member gets no turn although it answers again")
		}
	})
}

func TestAWatchLeavesASilentMemberAndKeepsItsOwnHeartbeat(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		var first uint64
		var frozen time.Time
		began, parts := time.Now(), 0
		for part, err := range v.client().Watch(t.Context()) {
			parts++
			switch {
			case err != nil:
				t.Fatal(err)
			case parts == 3:
				if took := time.Since(began); took != 10*time.Second || v.probes.Load() > 1 { // one finds the members
					t.Fatalf("two heartbeats took %s and %d probes", took, v.probes.Load())
				}
				first, frozen = part.GetIndex(), time.Now()
				v.members[first].freeze()
			case parts == 4:
				if took := time.Since(frozen); took > 2*soon || part.GetIndex() == first {
					t.Fatalf("the next part came from n%d after %s", part.GetIndex(), took)
				}
				return
			}
		}
	})
}

func TestASlowLeaderGetsEachWriteOnce(t *testing.T) {
	for _, endpoints := range [][]string{nil, {"alias-n0:1", "alias-n1:1", "alias-n2:1"}} {
		inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
			v.writeTakes = 2500 * time.Millisecond
			c := v.client(endpoints...)
			for range 4 {
				succeed(t, time.Minute, c, creditAlice)
			}
			if writes, probes := v.members[0].requests.Load(), v.probes.Load(); writes != 4 || probes > 60 {
				t.Errorf("4 writes in 10 s caused %d requests and %d probes", writes, probes)
			}
		})
	}
}

// commitEverySecond raises the commit index, as other clients' writes do, until ctx ends.
func (v *virtualCluster) commitEverySecond(ctx context.Context) {
	for v.committed.Add(1); wait.For(ctx, time.Second) == nil; {
		v.committed.Add(1)
	}
}

func TestAWriteWaitsWhileItsLeaderCommits(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.writeTakes = 8 * time.Second
		go v.commitEverySecond(t.Context())
		c := v.client()
		succeed(t, 9*time.Second, c, creditAlice)

		began := time.Now()
		err := creditAlice(within(t, 5*time.Second), c)
		if !errors.Is(err, client.ErrUnknownOutcome) || time.Since(began) != 5*time.Second {
			t.Errorf("a call with a deadline of 5 s ended after %v: %v", time.Since(began), err)
		}
		if writes := v.members[0].writes.Load(); writes != 2 {
			t.Errorf("2 writes caused %d requests", writes)
		}
	})
}

func TestASlowLeaderMayTakeSeveralSyncsForOneCommit(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		c := v.client()
		for _, syncs := range []time.Duration{1, 4} {
			v.writeTakes = syncs * 1200 * time.Millisecond
			succeed(t, time.Minute, c, creditAlice)
		}
		if writes := v.members[0].writes.Load(); writes != 2 {
			t.Errorf("2 writes caused %d requests", writes)
		}
	})
}

func TestALeaderThatStopsCommittingIsLeft(t *testing.T) {
	for _, commitsFor := range []time.Duration{0, 5500 * time.Millisecond} {
		inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
			go v.commitEverySecond(within(t, commitsFor))
			v.members[0].play(func(*exchange) error { return nil }) // it answers only probes
			v.members[1].play(func(e *exchange) error {
				e.serve()
				return nil
			})
			began := time.Now()
			succeed(t, time.Minute, v.client(), creditAlice)
			if took := time.Since(began); took < commitsFor || took > commitsFor+3*time.Second+soon {
				t.Errorf("the leader committed for %v, and was left after %v", commitsFor, took)
			}
		})
	}
}

func TestALeaderThatPausesGetsEachWriteOnce(t *testing.T) {
	for _, endpoints := range [][]string{nil, {"alias-n0:1", "alias-n1:1", "alias-n2:1"}} {
		inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
			c := v.client(endpoints...)
			v.writeTakes = 200 * time.Millisecond // so the client learns who is behind the alias
			succeed(t, soon, c, creditAlice)
			v.members[0].silent.Store(true)
			time.AfterFunc(900*time.Millisecond, func() { v.members[0].silent.Store(false) })
			succeed(t, time.Minute, c, creditAlice)
			if n := v.members[0].requests.Load() + v.members[1].requests.Load() + v.members[2].requests.Load(); n != 2 {
				t.Errorf("2 writes caused %d requests", n)
			}
		})
	}
}

func TestAPausedLeaderIsNotTakenForAnotherMemberAtItsOtherAddress(t *testing.T) {
	for _, endpoints := range [][]string{{balancer}, {"alias-n0:1", "alias-n1:1"}} {
		inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
			v.balanced = []int{0, 1}
			c := v.client(endpoints...)
			succeed(t, soon, c, creditAlice)
			v.members[0].freeze()
			time.AfterFunc(400*time.Millisecond, func() {
				v.members[0].frozen.Store(false)
				v.members[0].silent.Store(false)
			})
			succeed(t, time.Minute, c, creditAlice)
			if writes := v.members[0].writes.Load() + v.members[1].writes.Load(); writes != 2 {
				t.Errorf("2 writes caused %d requests", writes)
			}
		})
	}
}

func TestManySlowReadsLeaveAStreamForProbes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		c := v.client()
		v.members[0].read = func(ctx context.Context) error { return wait.For(ctx, 1800*time.Millisecond) }
		together(t, 1100, func() error { return lookUpOperation(t.Context(), c) })
		if reads := v.members[0].reads.Load() + v.members[1].reads.Load() + v.members[2].reads.Load(); reads != 1100 {
			t.Errorf("1100 reads were served %d times", reads)
		}
	})
}

func TestTheHigherTermDecidesWhoLeads(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		c := v.client()
		succeed(t, soon, c, creditAlice)
		v.members[0].outdated.Store(true)
		v.members[0].play(func(*exchange) error { return nil }) // it answers only probes
		v.elect(1)
		succeed(t, 2*soon, c, creditAlice)

		v.writeTakes = 2 * time.Second
		succeed(t, time.Minute, c, creditAlice)
		if v.members[0].requests.Load() != 2 {
			t.Error("the client has left a slow leader for a former one")
		}
	})
}

func TestAReadGetsANewConnectionIfAllOpenOnesAreDead(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		c := v.client()
		for range 3 {
			succeed(t, soon, c, readAlice(client.Stale()))
		}
		v.forgotten.Add(1)
		succeed(t, 5*time.Second, c, lookUpOperation)
	})
}

func TestANarrowLinkIsNotTakenForASilentOne(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.perByte = 8 * time.Microsecond // 1 Mbit/s
		c := v.client()
		succeed(t, soon, c, creditAlice)
		var credits []*ballastv1.Operation
		for range 4000 {
			credits = append(credits, client.NewCredit("alice", 1))
		}
		if _, err := c.Submit(t.Context(), credits...); err != nil || v.members[0].writes.Load() != 2 || v.members[1].requests.Load() > 0 {
			t.Errorf("a large request was sent more than once: %v", err)
		}

		for _, m := range v.members {
			m.cargo = strings.Repeat("x", 500_000)
		}
		succeed(t, time.Minute, c, lookUpOperation)
		if reads := v.members[0].reads.Load() + v.members[1].reads.Load() + v.members[2].reads.Load(); reads != 1 {
			t.Errorf("a large answer was asked for %d times", reads)
		}
	})
}

func TestAReportDoesNotWaitForASilentFollower(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.members[1].freeze()
		report, err := v.client().ExportReport(within(t, soon), "", &ballastv1.ExportReportRequest{})
		if err != nil {
			t.Fatal(err)
		}
		defer report.Close()
		if member := report.Head.GetMember(); !strings.HasPrefix(member, "member 2") {
			t.Errorf("the report is from %s", member)
		}
	})
}

func TestAHealthyCallerSendsNoProbes(t *testing.T) {
	for _, oneWay := range []time.Duration{0, 40 * time.Millisecond, 150 * time.Millisecond} {
		inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
			v.oneWay, v.writeTakes = oneWay, 30*time.Millisecond
			v.elect(1)
			v.options = []client.Option{client.WithoutFallbacks()} // learning the members is no probe
			c := v.client()
			for range 10 {
				for _, call := range callsToTheLeader {
					succeed(t, time.Minute, c, call)
				}
				succeed(t, time.Minute, c, readAlice(client.Stale()))
				time.Sleep(time.Second)
			}
			for range 20 {
				report, err := c.ExportReport(t.Context(), "", &ballastv1.ExportReportRequest{})
				if err != nil {
					t.Fatal(err)
				}
				report.Close()
			}
			if writes, probes := v.members[1].writes.Load(), v.probes.Load(); writes != 10 || probes > 0 {
				t.Errorf("with %s each way, 10 writes caused %d requests and %d probes", oneWay, writes, probes)
			}
		})
	}
}

func TestALongReadIsNotCutOffWhileItsMemberAnswers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.members[0].read = func(ctx context.Context) error { return wait.For(ctx, 20*time.Second) }
		succeed(t, time.Minute, v.client(), lookUpOperation)
		if tries := v.members[0].reads.Load(); tries != 1 {
			t.Errorf("the read was sent %d times", tries)
		}
	})
}

func TestAFollowerPassesCallsOnToALeaderThatOnlyTheCallerCannotReach(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		open, fresh := v.client(), v.client()
		succeed(t, soon, open, creditAlice)
		v.members[0].silent.Store(true)
		succeed(t, soon, fresh, creditAlice)
		succeed(t, time.Second+soon, open, creditAlice)

		v.members[0].freeze() // the calls now wait at a follower that answers probes
		time.AfterFunc(time.Second, func() { v.elect(2) })
		succeed(t, time.Second+2*soon, open, creditAlice)
	})
}

func TestAMovedWriteIsNeverReportedAsNotDone(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		c := v.client()
		succeed(t, soon, c, creditAlice)
		v.members[0].freeze()
		v.elect(1)
		v.members[1].play(func(e *exchange) error {
			e.notDone(codes.ResourceExhausted, 0)
			return nil
		})
		if err := creditAlice(within(t, time.Second), c); !errors.Is(err, client.ErrUnknownOutcome) || v.members[1].requests.Load() == 0 {
			t.Errorf("after %d tries at the new leader: %v", v.members[1].requests.Load(), err)
		}
	})
}

// The client closes a connection that stays silent. That cancels the tries of other calls too.
func TestATryThatTheClientCancelsLooksLikeAnOutage(t *testing.T) {
	for name, call := range callsToTheLeader {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
				c := v.client("n0:1")
				succeed(t, soon, c, call)
				v.members[0].freeze()
				go creditAlice(within(t, 3*time.Second), c) //nolint:errcheck // it only makes the client close the connection
				time.Sleep(1900 * time.Millisecond)
				if err := call(within(t, 1500*time.Millisecond), c); !errors.Is(err, client.ErrUnavailable) {
					t.Errorf("the error is %v", err)
				}
			})
		})
	}
}
