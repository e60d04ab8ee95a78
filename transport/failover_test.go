package transport

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// wiring is one member's connections to the others. It can reset them, and refuse new ones.
type wiring struct {
	mu      sync.Mutex
	open    map[string][]net.Conn
	refused []string
	// refusals counts the connections that were refused.
	refusals int
}

func (n *wiring) dial(ctx context.Context, address string) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if slices.Contains(n.refused, address) {
		n.refusals++
		return nil, syscall.ECONNREFUSED
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err == nil {
		n.open[address] = append(n.open[address], conn)
	}
	return conn, err
}

func (n *wiring) refuse(addresses ...string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.refused = addresses
}

func (n *wiring) reset(address string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.open[address] {
		_ = conn.Close()
	}
	delete(n.open, address)
}

// patientCluster starts voters whose timeouts never pass, so that every election is an early one.
// The first of them leads, and has a pipeline to each of the others.
func patientCluster(t *testing.T, names ...string) (nodes []*node, networks []*wiring) {
	var servers []raft.Server
	for _, name := range names {
		wires, started := &wiring{open: map[string][]net.Conn{}}, make(chan *raft.Raft, 1)
		running := sync.OnceValue(func() *raft.Raft { return <-started })
		n := &node{t: t, name: name, dir: t.TempDir(), address: "127.0.0.1:0", timeout: time.Hour, adjust: func(c *Config) {
			c.Dial, c.Position = wires.dial, func() Position { return PositionOf(running()) }
		}}
		n.start()
		started <- n.raft
		t.Cleanup(n.stop)
		nodes, networks = append(nodes, n), append(networks, wires)
		servers = append(servers, raft.Server{ID: n.id, Address: n.member.address})
	}
	for _, n := range nodes {
		if err := n.raft.BootstrapCluster(raft.Configuration{Servers: servers}).Error(); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := nodes[0].ask(t.Context(), &raft.TimeoutNowRequest{RPCHeader: nodes[0].raftHeader()}); err != nil {
		t.Fatal(err)
	}
	eventually(t, "a leader", func() bool { return nodes[0].raft.State() == raft.Leader })
	replicate(t, nodes[0], nodes)
	return nodes, networks
}

// kill closes the node's port with its connections, as the end of its process would.
func (n *node) kill() {
	n.server.Stop()
	n.stop()
}

// replicate commits commands until all these nodes get them through a pipeline.
func replicate(t *testing.T, leader *node, nodes []*node) {
	t.Helper()
	for range 3 {
		if err := leader.raft.Apply(make([]byte, 8), patience).Error(); err != nil {
			t.Fatal(err)
		}
		for _, n := range nodes {
			eventually(t, n.name+" has the command", func() bool { return n.fsm.len() == leader.fsm.len() })
		}
	}
}

// The test runs in virtual time, because a voter that answers late may cause a second election.
func TestADeadLeaderIsReplacedAtOnce(t *testing.T) {
	for _, voters := range []int{3, 5} {
		synctest.Test(t, func(t *testing.T) {
			c := startVirtual(t, voters, time.Hour)
			term := c[0].raft.CurrentTerm()
			c[0].server.Stop()
			c[0].StopCalls()
			if err := errors.Join(c[0].raft.Shutdown().Error(), c[0].Close()); err != nil {
				t.Fatal(err)
			}
			if next, took := c.awaitSuccessor(t); next.raft.CurrentTerm() != term+1 || took > longestPause {
				t.Errorf("%d voters: %s leads after %v in term %d, after term %d", voters, next.id, took, next.raft.CurrentTerm(), term)
			}
		})
	}
}

// A follower that is behind has no pipeline that could break, but its vote is needed.
func TestTheLongerLogWinsAnEarlyElection(t *testing.T) {
	nodes, networks := patientCluster(t, "a", "b", "c")
	a, b, c := nodes[0], nodes[1], nodes[2]
	networks[0].refuse(b.address)
	networks[0].reset(b.address)
	replicate(t, a, []*node{c})
	a.kill()
	if next := leader(t, nodes); next != c {
		t.Errorf("%s leads, although c has the longer log", next.name)
	}
}

func TestAFollowerThatIsRefusedDoesNotUnseatTheLeader(t *testing.T) {
	nodes, networks := patientCluster(t, "a", "b", "c")
	a, b := nodes[0], nodes[1]
	term := a.raft.CurrentTerm()
	networks[1].refuse(a.address)
	networks[0].refuse(b.address)
	networks[0].reset(b.address)
	eventually(t, "b takes the leader for dead", func() bool { return b.failover.current.Load() != nil })
	b.AwaitElection(t.Context())
	networks[0].refuse()
	replicate(t, a, nodes)
	for _, n := range nodes {
		if n.raft.CurrentTerm() != term {
			t.Errorf("%s is in term %d, after term %d", n.name, n.raft.CurrentTerm(), term)
		}
	}
}

// A firewall refuses all new connections to the leader, and one follower loses its pipeline.
func TestAFollowerWithAPipelineKeepsItsLeader(t *testing.T) {
	nodes, networks := patientCluster(t, "a", "b", "c")
	a, b := nodes[0], nodes[1]
	term := a.raft.CurrentTerm()
	networks[1].refuse(a.address)
	networks[2].refuse(a.address)
	networks[0].refuse(b.address)
	networks[0].reset(b.address)
	eventually(t, "b takes the leader for dead", func() bool { return b.failover.current.Load() != nil })
	b.AwaitElection(t.Context())
	if a.raft.State() != raft.Leader || a.raft.CurrentTerm() != term {
		t.Errorf("a is %v in term %d, after it led in term %d", a.raft.State(), a.raft.CurrentTerm(), term)
	}
}

// A member that grants a pre-vote must not stand against that candidate: the votes would be split.
func TestAGrantedPreVoteStartsNoEarlyElection(t *testing.T) {
	nodes, networks := patientCluster(t, "a", "b", "c")
	a, b, c := nodes[0], nodes[1], nodes[2]
	networks[0].refuse(b.address)
	networks[0].reset(b.address)
	replicate(t, a, []*node{c})
	eventually(t, "b has no pipeline", func() bool { return b.failover.pipelines.Load() == 0 })
	b.checkLeaderInTurn() // waits for the check that b has begun
	networks[1].refuse(a.address)

	at := PositionOf(c.raft)
	request := &raft.RequestPreVoteRequest{RPCHeader: c.raftHeader(), Term: at.Term + 1, LastLogIndex: at.LastIndex, LastLogTerm: at.LastTerm}
	request.Addr = []byte(a.address) // raft grants it then, as if a were silent
	var answer raft.RequestPreVoteResponse
	if err := c.RequestPreVote(b.id, b.member.address, request, &answer); err != nil || !answer.Granted {
		t.Fatalf("the pre-vote: %+v, %v", answer, err)
	}
	b.stop() // waits for b's checks
	if networks[1].refusals > 0 {
		t.Error("b checked the leader after it had granted a pre-vote")
	}
}

func TestALeaderIsReplacedTwice(t *testing.T) {
	nodes, _ := patientCluster(t, "a", "b", "c", "d", "e")
	for first := nodes[0]; len(nodes) > 3; {
		first.kill()
		nodes = slices.DeleteFunc(nodes, func(n *node) bool { return n == first })
		first = leader(t, nodes)
		replicate(t, first, nodes)
	}
}

func TestResetConnectionsCauseNoElection(t *testing.T) {
	nodes, networks := patientCluster(t, "a", "b", "c")
	term := nodes[0].raft.CurrentTerm()
	for range 3 {
		for _, follower := range nodes[1:] {
			networks[0].reset(follower.address)
		}
		replicate(t, nodes[0], nodes)
	}
	for _, follower := range nodes[1:] {
		if follower.refusesConnections(nodes[0].member.address) || follower.raft.CurrentTerm() != term {
			t.Errorf("%s takes the leader for dead, in term %d after term %d", follower.name, follower.raft.CurrentTerm(), term)
		}
	}
}
