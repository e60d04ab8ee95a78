package client_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/ballasttest"
)

// switchboard leads one address of a client to any cluster.
type switchboard struct {
	mu    sync.Mutex
	to    string
	conns []net.Conn
}

// The client has the addresses of ballast dev, of which only the first leads anywhere.
const (
	switched     = "127.0.0.1:7401"
	devEndpoints = switched + ",127.0.0.1:7402,127.0.0.1:7403"
)

func (s *switchboard) leadTo(cluster *ballasttest.Cluster) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.to = cluster.Endpoints
	for _, conn := range s.conns {
		conn.Close()
	}
}

func (s *switchboard) dial(ctx context.Context, address string) (net.Conn, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if address != switched {
		return nil, errors.New("the host is out of reach")
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", s.to)
	if err == nil {
		s.conns = append(s.conns, conn)
	}
	return conn, err
}

func TestWorkStaysInItsCluster(t *testing.T) {
	old, next := startReal(t), startReal(t)
	for _, cluster := range []*ballasttest.Cluster{old, next} {
		_, err := cluster.Client.Atomic(t.Context(), client.NewCreateAccount("ann", "usd", client.Limits{}), client.NewCredit("ann", 100))
		wantErr(t, err, nil)
	}
	u := &customer{T: t, cluster: next, account: "ann"}
	board, dir := &switchboard{}, t.TempDir()
	board.leadTo(old)
	c, err := client.New([]string{devEndpoints}, client.WithChargesDir(dir), client.WithDialOptions(grpc.WithContextDialer(board.dial)))
	wantErr(t, err, nil)
	defer c.Close()
	hold, meter := u.hold(c, 10, client.ID("job")), u.meter(c, 10)
	wantErr(t, meter.Add(t.Context(), 10), nil)

	board.leadTo(next)
	u.until("the address leads to the next cluster", func(ctx context.Context) error {
		_, err := c.Operator().Status(ctx, switched)
		return err
	})
	_, err = c.Operator().Audit(t.Context(), switched, 1)
	wantErr(t, err, nil) // a call to a named member names no cluster
	u.until("the client has moved", func(ctx context.Context) error {
		_, err := c.Account(ctx, "ann")
		return err
	})
	if charge := u.charge(hold, 7); !charge.Pending {
		t.Errorf("the old hold's charge is %+v", charge)
	}
	for range 2 {
		if err := meter.Add(t.Context(), 1); err == nil {
			t.Error("the old meter goes on")
		}
	}
	u.settles(c, 0, 0)
	u.charge(u.hold(c, 10, client.ID("job")), 3)
	u.settles(c, 3, 0)
	files, _ := filepath.Glob(filepath.Join(dir, "*.gocharge"))
	if len(files) != 2 {
		t.Fatalf("the directory has %q, want the old hold's charge and the old meter's", files)
	}
	for _, file := range files {
		request, err := os.ReadFile(file)
		wantErr(t, err, nil)
		_, err = old.Client.RepeatCharge(t.Context(), string(request))
		wantErr(t, err, nil)
	}
	(&customer{T: t, cluster: old, account: "ann"}).settles(old.Client, 17, 0)
}

func TestAClientFromAsStaysInItsParentsCluster(t *testing.T) {
	own, other := startReal(t), startReal(t)
	board := &switchboard{}
	board.leadTo(own)
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if address == own.Endpoints {
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
		return board.dial(ctx, address)
	}
	parent, err := client.New([]string{switched, own.Endpoints}, client.WithDialOptions(grpc.WithContextDialer(dial)))
	wantErr(t, err, nil)
	defer parent.Close()
	_, err = parent.Atomic(t.Context(), client.NewCreateAccount("ann", "usd", client.Limits{}), client.NewCredit("ann", 100))
	wantErr(t, err, nil)

	board.leadTo(other)
	child := parent.As(nil)
	defer child.Close()
	_, err = child.Debit(t.Context(), "ann", 7)
	wantErr(t, err, nil)
}
