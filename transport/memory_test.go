package transport

import (
	"context"
	"net"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"google.golang.org/grpc/test/bufconn"

	raftv1 "github.com/ballastdb/ballast/proto/raft/v1"
)

// network connects members in memory.
type network struct {
	mu        sync.Mutex
	listeners map[string]*bufconn.Listener
}

// inOwnTime runs a test in simulated time, which advances only while all goroutines wait. Timeouts
// then cost no time, and a busy machine cannot miss them. Members must use the in-memory network,
// because time stands still while a goroutine reads from a socket.
func inOwnTime(test func(t *testing.T, in *network)) func(*testing.T) {
	return func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) { test(t, &network{listeners: map[string]*bufconn.Listener{}}) })
	}
}

type memoryAddress string

func (memoryAddress) Network() string  { return "memory" }
func (a memoryAddress) String() string { return string(a) }

func (n *network) listen(name string) (net.Listener, memoryAddress) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[name+":1"] = bufconn.Listen(64 << 10)
	return n.listeners[name+":1"], memoryAddress(name + ":1")
}

func (n *network) dial(ctx context.Context, address string) (net.Conn, error) {
	n.mu.Lock()
	l := n.listeners[address]
	n.mu.Unlock()
	return l.DialContext(ctx)
}

// startMember is like the function for tests with sockets.
func (n *network) startMember(t *testing.T, name string, set func(*Config)) *member {
	t.Helper()
	l, address := n.listen(name)
	config := testConfig(t, name, address)
	config.Dial = n.dial
	if set != nil {
		set(&config)
	}
	return start(t, l, config)
}

// scripted is like the function for tests with sockets.
func (n *network) scripted(t *testing.T, name string, service raftv1.RaftServiceServer) (raft.ServerID, raft.ServerAddress) {
	t.Helper()
	l, address := n.listen(name)
	serveScript(t, l, service)
	return ServerID(name, [16]byte{name[0]}), raft.ServerAddress(address)
}

// serveScript serves the test's own service until the test ends.
func serveScript(t *testing.T, l net.Listener, service raftv1.RaftServiceServer) {
	t.Helper()
	server := grpc.NewServer()
	raftv1.RegisterRaftServiceServer(server, service)
	served := make(chan struct{})
	go func() {
		defer close(served)
		_ = server.Serve(l)
	}()
	t.Cleanup(func() { server.Stop(); <-served })
}
