package servertest

import (
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/server/grpcserver"
	"github.com/ballastdb/ballast/server/money"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// Listen serves the member on loopback too, for the client library, and returns the address.
func (m *Member) Listen(t *testing.T, options ...grpc.ServerOption) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	cfg := grpcserver.Config{Logger: hclog.NewNullLogger()}
	s := grpc.NewServer(append(append(grpcserver.Options(cfg), money.Codec()), options...)...)
	m.register(s)
	var serving sync.WaitGroup
	serving.Go(func() { _ = s.Serve(listener) }) // ends with Stop
	t.Cleanup(func() {
		s.Stop()
		serving.Wait()
	})
	return listener.Addr().String()
}

// RaiseVersion raises the cluster version, and lets a second pass.
func (m *Member) RaiseVersion(t *testing.T, version uint32) {
	t.Helper()
	if err := m.proposer.RaiseVersion(fakes.Context(t), version); err != nil {
		t.Fatal(err)
	}
	m.Pass(t, time.Second)
}

// Pass lets log time pass.
func (m *Member) Pass(t *testing.T, d time.Duration) {
	t.Helper()
	m.Now = m.Now.Add(d)
	if err := m.proposer.Tick(fakes.Context(t)); err != nil {
		t.Fatal(err)
	}
}

// Expire drops the history that the settings do not keep. There must be some.
func (m *Member) Expire(t *testing.T) {
	t.Helper()
	to, ok, err := m.Fsm.Expirable(m.Now.UnixNano())
	if ok {
		err = m.proposer.Expire(fakes.Context(t), to)
	}
	if !ok || err != nil {
		t.Fatalf("no history has expired: %v", err)
	}
}
