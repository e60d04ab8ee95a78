package client_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
)

// loseFirst silences the first member, and lets the second lead. It returns the error of a write
// that may take so long.
func loseFirst(v *virtualCluster, c *client.Client, limit time.Duration) error {
	v.members[0].freeze()
	v.elect(1)
	ctx, cancel := context.WithTimeout(v.t.Context(), limit)
	defer cancel()
	_, err := c.Credit(ctx, "alice", 1)
	return err
}

func TestAnIdleClientLearnsThatItsClusterHasGrown(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.voters.Store(1)
		c := v.client("n0:1")
		succeed(t, time.Minute, c, readAlice())
		time.Sleep(time.Minute)
		v.voters.Store(3)
		time.Sleep(4 * time.Second)
		if err := loseFirst(v, c, time.Second); err != nil {
			t.Fatal(err)
		}
	})
}

func TestFallbacksGetCallsOnlyWhileNoEndpointAnswers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.voters.Store(3)
		c := v.client("n0:1")
		readsElsewhere := func() int64 {
			before := v.members[1].reads.Load() + v.members[2].reads.Load()
			for range 6 {
				succeed(t, time.Second, c, readAlice(client.Stale()))
				time.Sleep(time.Second)
			}
			return v.members[1].reads.Load() + v.members[2].reads.Load() - before
		}
		if n := readsElsewhere(); n != 0 {
			t.Errorf("%d reads went elsewhere, although the endpoint answers", n)
		}
		v.members[0].silent.Store(true)
		if n := readsElsewhere(); n != 6 {
			t.Errorf("%d of 6 reads went elsewhere while the endpoint was silent", n)
		}
		v.members[0].silent.Store(false)
		time.Sleep(6 * time.Second)
		if n := readsElsewhere(); n != 0 {
			t.Errorf("%d reads went elsewhere, although the endpoint answers again", n)
		}
	})
}

func TestAClientDoesNotFallBack(t *testing.T) {
	for name, prepare := range map[string]func(*virtualCluster) *client.Client{
		"past a balancer": func(v *virtualCluster) *client.Client {
			v.balanced = []int{0}
			return v.client(balancer)
		},
		"past a tunnel": func(v *virtualCluster) *client.Client { return v.client("alias-n0:1") },
		"to another cluster": func(v *virtualCluster) *client.Client {
			v.members[1].clusterID, v.members[2].clusterID = "other", "other"
			return v.client("n0:1")
		},
		"to members from before a restore": func(v *virtualCluster) *client.Client {
			v.members[0].epoch = 1
			return v.client("n0:1")
		},
		"if it is told so": func(v *virtualCluster) *client.Client {
			v.options = append(v.options, client.WithoutFallbacks())
			return v.client("n0:1")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
				v.voters.Store(3)
				c := prepare(v)
				succeed(t, time.Minute, c, readAlice())
				time.Sleep(time.Second)
				if err := loseFirst(v, c, 20*time.Second); err == nil || v.members[1].writes.Load() > 0 {
					t.Errorf("the write reached another member: %v", err)
				}
			})
		})
	}
}

func TestAFallbackThatIsOutOfReachDelaysNoCall(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.voters.Store(3)
		v.members[1].silent.Store(true)
		c := v.client("n0:1")
		succeed(t, time.Minute, c, readAlice())
		time.Sleep(time.Second)
		v.members[0].freeze()
		v.elect(2)
		succeed(t, time.Second, c, readAlice())
	})
}

func TestAWatchOutlivesItsOnlyEndpoint(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.voters.Store(3)
		var killed time.Time
		for part, err := range v.client("n0:1").Watch(t.Context(), client.WithHeartbeat(time.Second)) {
			switch {
			case err != nil:
				t.Fatal(err)
			case part.GetIndex() != 0:
				if took := time.Since(killed); took > time.Second {
					t.Errorf("the watch went on after %s", took)
				}
				return
			case killed.IsZero():
				time.Sleep(time.Second)
				v.members[0].kill()
				killed = time.Now()
			}
		}
	})
}

func TestAClientFallsBackAfterItsTokenWasRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		var expired atomic.Bool
		var refusals atomic.Int64
		check := func(
			ctx context.Context, method string, request, answer any, conn *grpc.ClientConn, call grpc.UnaryInvoker, options ...grpc.CallOption,
		) error {
			if expired.Load() {
				refusals.Add(1)
				return status.Error(codes.Unauthenticated, "the token has expired")
			}
			return call(ctx, method, request, answer, conn, options...)
		}
		v.voters.Store(3)
		v.options = append(v.options, client.WithDialOptions(grpc.WithChainUnaryInterceptor(check)))
		c := v.client("n0:1")
		succeed(t, time.Minute, c, readAlice())
		time.Sleep(time.Second)
		expired.Store(true)
		time.Sleep(time.Hour)
		if n := refusals.Load(); n > 3 { // once by each member
			t.Errorf("an idle client was refused %d times", n)
		}
		expired.Store(false)
		if err := loseFirst(v, c, time.Second); err != nil {
			t.Fatal(err)
		}
	})
}

func TestAClientLearnsFromTheLeaderIfItsEndpointDiesFirst(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, v *virtualCluster) {
		v.voters.Store(3)
		v.elect(1)
		v.writeTakes = 20 * time.Millisecond
		time.AfterFunc(v.writeTakes/2, v.members[0].kill) // it has named the leader
		c := v.client("n0:1")
		if _, err := c.Credit(t.Context(), "alice", 1); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		v.members[1].kill()
		v.elect(2)
		succeed(t, time.Second, c, readAlice())
	})
}
