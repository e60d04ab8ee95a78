package transport

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/test/bufconn"

	"github.com/ballastdb/ballast/internal/wait"
)

const leaderTimeout = 500 * time.Millisecond

// virtualMember is a voter whose network and disk are in memory, for tests in virtual time.
type virtualMember struct {
	*member
	*raft.InmemStore
	raft     *raft.Raft
	listener *bufconn.Listener
	// Until these times, the network holds back its traffic, and its disk holds back its writes.
	unplugged, stalled atomic.Int64
	writing            atomic.Bool
	barred             atomic.Bool
	// deaf holds back only its traffic with the first member.
	deaf atomic.Int64
}

func after(d time.Duration) int64 { return time.Now().Add(d).UnixNano() }

func (m *virtualMember) StoreLogs(logs []*raft.Log) error {
	m.writing.Store(true)
	defer m.writing.Store(false)
	time.Sleep(time.Until(time.Unix(0, m.stalled.Load())))
	return m.InmemStore.StoreLogs(logs)
}

// heldConn delivers nothing until the time that held returns.
type heldConn struct {
	net.Conn
	held   func() int64
	closed context.Context
	close  context.CancelFunc
}

func (c *heldConn) await() { _ = wait.For(c.closed, time.Until(time.Unix(0, c.held()))) }

func (c *heldConn) Read(b []byte) (int, error) {
	defer c.await()
	return c.Conn.Read(b)
}

func (c *heldConn) Write(b []byte) (int, error) {
	c.await()
	return c.Conn.Write(b)
}

func (c *heldConn) Close() error {
	defer c.close()
	return c.Conn.Close()
}

type virtualCluster []*virtualMember

func (c *virtualCluster) Deposes(raft.ServerID, uint64) bool { return false }

func (c *virtualCluster) Bars(id raft.ServerID) bool {
	return slices.ContainsFunc(*c, func(m *virtualMember) bool { return m.id == id && m.barred.Load() })
}

func (c *virtualCluster) dialer(from *virtualMember) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, address string) (net.Conn, error) {
		first, to := (*c)[0], (*c)[address[0]-'a']
		conn, err := to.listener.DialContext(ctx)
		if err != nil {
			return nil, cmp.Or[error](ctx.Err(), syscall.ECONNREFUSED)
		}
		held := &heldConn{Conn: conn, held: func() int64 {
			until := max(from.unplugged.Load(), to.unplugged.Load())
			if from == first || to == first {
				return max(until, from.deaf.Load(), to.deaf.Load())
			}
			return until
		}}
		held.closed, held.close = context.WithCancel(context.Background())
		return held, nil
	}
}

// startVirtual starts the voters a, b and so on, of which a leads. raftTimeout is for raft's own
// timers.
func startVirtual(t *testing.T, voters int, raftTimeout time.Duration) virtualCluster {
	var c virtualCluster
	var servers []raft.Server
	for i := range voters {
		m := &virtualMember{InmemStore: raft.NewInmemStore(), listener: bufconn.Listen(1 << 16)}
		name := string(rune('a' + i))
		config := testConfig(t, name, &net.UnixAddr{Name: name + ":1"})
		config.Timeouts, config.LeaderTimeout = Timeouts{}, leaderTimeout
		config.Dial = c.dialer(m)
		config.Fitness = &c
		config.Writing = m.writing.Load
		config.Position = func() Position { return PositionOf(m.raft) }
		config.CurrentTerm = func() uint64 { return m.raft.CurrentTerm() }
		m.member = start(t, m.listener, config)
		rc := raftConfig(m.id, raftTimeout)
		rc.CommitTimeout = 100 * time.Millisecond // often enough to stand in for heartbeats, if raftTimeout is long
		var err error
		m.raft, err = raft.NewRaft(rc, &counter{}, m, m, raft.NewInmemSnapshotStore(), m.member)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			m.StopCalls()
			_ = m.raft.Shutdown().Error()
		})
		c, servers = append(c, m), append(servers, raft.Server{ID: m.id, Address: m.address})
	}
	for _, m := range c {
		if err := m.raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c[0].ask(t.Context(), &raft.TimeoutNowRequest{RPCHeader: c[0].raftHeader()}); err != nil {
		t.Fatal(err)
	}
	time.Sleep(3 * leaderTimeout)
	c.write(t)
	return c
}

// write commits an entry through a.
func (c virtualCluster) write(t *testing.T) {
	t.Helper()
	if err := c[0].raft.Apply(make([]byte, 8), patience).Error(); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
}

// replaceLeader silences a, and returns the next leader and how long its election took to end.
func (c virtualCluster) replaceLeader(t *testing.T) (*virtualMember, time.Duration) {
	t.Helper()
	c[0].unplugged.Store(after(time.Minute))
	return c.awaitSuccessor(t)
}

// awaitSuccessor returns the member that leads after a, and how long the wait was.
func (c virtualCluster) awaitSuccessor(t *testing.T) (*virtualMember, time.Duration) {
	t.Helper()
	for began := time.Now(); time.Since(began) < patience; time.Sleep(time.Millisecond) {
		if i := slices.IndexFunc(c[1:], func(m *virtualMember) bool { return m.raft.State() == raft.Leader }); i >= 0 {
			return c[1+i], time.Since(began)
		}
	}
	t.Fatal("no member has replaced the leader")
	return nil, 0
}

// All followers hear the last write at the same instant, so all their timeouts pass together.
func TestASilentLeaderIsReplacedInOneElection(t *testing.T) {
	for _, voters := range []int{3, 5} {
		for range 6 {
			synctest.Test(t, func(t *testing.T) {
				c := startVirtual(t, voters, time.Hour)
				term := c[0].raft.CurrentTerm()
				next, took := c.replaceLeader(t)
				if next != c[1] || next.raft.CurrentTerm() != term+1 || took < leaderTimeout || took > leaderTimeout+2*longestPause {
					t.Errorf("%d voters: %s leads after %v in term %d, after term %d", voters, next.id, took, next.raft.CurrentTerm(), term)
				}
			})
		}
	}
}

// Raft's own timers run too, and now and then one of them ends a campaign.
func TestTheElectionBeginsWhenTheTimeoutHasPassed(t *testing.T) {
	var times []time.Duration
	for i := range 24 {
		synctest.Test(t, func(t *testing.T) {
			c := startVirtual(t, 3, leaderTimeout)
			time.Sleep(time.Second + time.Duration(i)*7*time.Millisecond) // idle followers hear their last heartbeats at different times
			_, took := c.replaceLeader(t)
			times = append(times, took)
		})
	}
	slices.Sort(times)
	if times[len(times)/2] > leaderTimeout+longestPause {
		t.Errorf("the elections ended after %v", times)
	}
}

func TestAnUnwellVoterIsNotInTheWayOfAnEarlyElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startVirtual(t, 3, time.Hour)
		c[1].barred.Store(true)
		if next, _ := c.replaceLeader(t); next != c[2] {
			t.Errorf("%s leads", next.id)
		}
	})
}

func TestLesserFaultsCauseNoElection(t *testing.T) {
	stall := func(members ...*virtualMember) {
		for _, m := range members {
			m.stalled.Store(after(2 * time.Second))
		}
	}
	for name, fault := range map[string]func(virtualCluster){
		"the leader pauses":          func(c virtualCluster) { c[0].unplugged.Store(after(300 * time.Millisecond)) },
		"a follower pauses":          func(c virtualCluster) { c[1].unplugged.Store(after(700 * time.Millisecond)) },
		"a follower is cut off":      func(c virtualCluster) { c[1].unplugged.Store(after(3 * time.Second)) },
		"a follower hears no leader": func(c virtualCluster) { c[1].deaf.Store(after(3 * time.Second)) },
		"the leader's disk stalls":   func(c virtualCluster) { stall(c[0]) },
		"the followers' disks stall": func(c virtualCluster) { stall(c[1:]...) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := startVirtual(t, 3, leaderTimeout)
				term := c[0].raft.CurrentTerm()
				for i := range 6 {
					fault(c)
					if i%2 == 0 { // without a write, the logs stay equal, so they do not decide a vote
						c.write(t)
					}
					time.Sleep(6 * time.Second)
				}
				for _, m := range c {
					if at := PositionOf(m.raft); at.Term != term || at.Leader.ID != c[0].id {
						t.Errorf("%s follows %q in term %d, after term %d", m.id, at.Leader.ID, at.Term, term)
					}
				}
			})
		})
	}
}

// Raft has handled nothing for a long time, but the leader's heartbeats arrive.
func TestAFollowerThatWaitsForItsDiskKeepsItsLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startVirtual(t, 3, leaderTimeout)
		c[1].stalled.Store(after(2 * time.Second))
		c.write(t)
		for range 200 {
			time.Sleep(10 * time.Millisecond)
			if c[1].silent(PositionOf(c[1].raft)) {
				t.Fatal("b finds the leader silent")
			}
		}
	})
}
