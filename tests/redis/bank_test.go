package redis

import (
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// patience bounds each part of the test.
const patience = 2 * time.Minute

// A patient client never times out. A hasty one is for replies that are held back.
var patient, hasty = settings{Seconds: int(patience / time.Second)}, settings{Seconds: 1}

// startCluster starts members that know the keys, scripts and ledgers of the cases.
func startCluster(t *testing.T, settings ...string) (*testcluster.Cluster, *client.Client) {
	declared, err := filepath.Abs("testdata/scripts.toml")
	must(t, err)
	config := map[string]string{
		"redis_keys":   "balance:{account}, credits:{account}, user:{account} quota, wallet:{account} as decimals",
		"redis_ledger": "usd", "redis_scripts": declared, "redis_plain_writes": "all", "redis_ttl": "1h",
	}
	for _, setting := range settings {
		key, value, _ := strings.Cut(setting, "=")
		config[key] = value
	}
	cluster := testcluster.Start(t, testcluster.Options{Redis: true, Config: config})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	direct := fixture.Connect(t, cluster)
	must(t, testcluster.Until(ctx, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := direct.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	for ledger, scale := range map[string]uint32{"usd": 4, "cents": 2} {
		_, err = direct.CreateLedger(ctx, ledger, "USD", scale)
		must(t, err)
	}
	return cluster, direct
}

// bank is the cluster and its clients during one part of the test.
type bank struct {
	t         *testing.T
	cluster   *testcluster.Cluster
	direct    *client.Client
	libraries []library
	summary   map[string]string // by library

	ctx              context.Context // ends at the first failure
	cancel           context.CancelFunc
	running          sync.WaitGroup
	leader, follower *testcluster.Member // when the part began
}

// begin starts the members that an earlier part killed, and waits until all have caught up.
func (b *bank) begin() {
	b.ctx, b.cancel = context.WithTimeout(b.t.Context(), patience)
	b.t.Cleanup(func() {
		b.cancel()
		b.running.Wait()
	})
	must(b.t, b.cluster.StartAll())
	must(b.t, b.cluster.WaitEqual(b.ctx))
	b.leader = b.waitLeader()
	b.follower = b.cluster.Members[b.leader.Number%len(b.cluster.Members)]
}

func (b *bank) waitLeader() *testcluster.Member {
	leader, err := b.cluster.WaitLeader(b.ctx)
	must(b.t, err)
	return leader
}

// killLeader kills the leader and waits for the next one. On a busy machine another member may have
// taken over. It kills the former leader then too, because clients wait for that.
func (b *bank) killLeader() {
	leader := b.waitLeader()
	must(b.t, leader.Kill())
	if leader != b.leader {
		must(b.t, b.leader.Kill())
		must(b.t, b.leader.Start())
	}
	b.waitLeader()
}

// start runs work in the background. An error fails the part and stops all other work.
func (b *bank) start(work func() error) {
	b.running.Go(func() {
		if err := work(); err != nil && b.ctx.Err() != context.Canceled {
			b.t.Error(err)
			b.cancel()
		}
	})
}

// finish waits for all work, and ends the part if some failed.
func (b *bank) finish() {
	if b.running.Wait(); b.t.Failed() {
		b.t.FailNow()
	}
}

func (b *bank) await(what string, holds func(context.Context) error) {
	b.t.Helper()
	must(b.t, testcluster.Until(b.ctx, what, holds))
}

// note adds a line to the summary of a library.
func (b *bank) note(l library, format string, args ...any) {
	b.summary[l.name] += fmt.Sprintf("\n%-12s ", filepath.Base(b.t.Name())) + fmt.Sprintf(format, args...)
}

// caller is a client with a way of its own.
type caller struct {
	*way
	library    library
	send       sender
	sawLoading atomic.Int64 // calls that the library gave up with LOADING
}

// connect makes a client that uses this member while it runs, and another one otherwise.
func (b *bank) connect(l library, s settings, member *testcluster.Member) *caller {
	members := []string{member.RedisAddress}
	for _, other := range b.cluster.Members {
		members = append(members, other.RedisAddress)
	}
	w := newWay(b.t, members)
	s.Host, s.Port = w.address.IP.String(), w.address.Port
	return &caller{way: w, library: l, send: l.connect(b.t, s)}
}

// roundNumbers makes the names of rounds unique.
var roundNumbers atomic.Int64

func (b *bank) newRound(name string, in surroundings, c *caller) *round {
	name = fmt.Sprintf("%s-%s-%d", c.library.name, name, roundNumbers.Add(1))
	return &round{bank: b, in: in, name: name, caller: c}
}

var must = testcheck.Must
