package redis

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"sync"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc/codes"

	"github.com/ballastdb/ballast/client"
	door "github.com/ballastdb/ballast/doors/redis"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/overload"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// fate is what happens to one write of a door. submit sends the write to the cluster.
type fate func(submit func() error) error

func served(submit func() error) error { return submit() }

func shed(func() error) error {
	return &client.NotDoneError{Cause: &client.StatusError{Code: codes.ResourceExhausted, Message: overload.Message}}
}

// overloadedDoor is a real door with TLS, whose next writes a test decides.
type overloadedDoor struct {
	access
	net.Listener

	mu    sync.Mutex
	fates []fate
	conns []net.Conn
}

func startOverloadedDoor(t *testing.T, endpoint string) *overloadedDoor {
	cluster, dir := uuid.New(), t.TempDir()
	authority, err := pki.NewAuthority(cluster, pki.DefaultAuthorityLife, time.Now())
	must(t, err)
	identity := tlsauth.Identity{Cluster: cluster, Role: tlsauth.Member, Name: "door"}
	pair, err := authority.Issue(pki.Request{Identity: identity, Hosts: []string{"127.0.0.1"}, Life: pki.DefaultLife}, time.Now())
	must(t, err)
	must(t, errors.Join(pki.Write(dir, "ca", authority.Pair()), pki.Write(dir, "door", pair)))
	certificate, err := tls.LoadX509KeyPair(pki.Paths(dir, "door"))
	must(t, err)
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	address := listener.Addr().String()
	d := &overloadedDoor{Listener: connlimit.New(listener, "redis", 100, hclog.NewNullLogger())}
	d.sentinels, d.token = []string{address, address, address}, "any"
	d.ca, _ = pki.Paths(dir, "ca")

	rules, err := keys.Parse("{account}")
	must(t, err)
	yes := func() bool { return true }
	server := door.New(door.Config{
		Connect:         func(string) (*client.Client, error) { return client.New([]string{endpoint}, client.WithHook(d.decide)) },
		ConnectAsMember: func() (*client.Client, error) { return nil, errors.New("there are no other Sentinels") },
		Name:            "door", Leader: func() string { return "door" }, Members: func() int { return 1 },
		Ready: yes, Keys: rules, AnswerTime: patience, Logger: hclog.NewNullLogger(),
	})
	ended := make(chan error, 1)
	go func() {
		ended <- server.Serve(tls.NewListener(d, &tls.Config{Certificates: []tls.Certificate{certificate}}))
	}()
	t.Cleanup(func() { must(t, errors.Join(server.Close(t.Context()), <-ended)) })
	return d
}

// plan sets the fates of the next writes, and returns how many of the former fates were not used.
func (d *overloadedDoor) plan(fates ...fate) (unused int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	unused, d.fates = len(d.fates), fates
	return unused
}

func (d *overloadedDoor) decide(ctx context.Context, call client.Call, next func(context.Context) error) error {
	decided := served
	d.mu.Lock()
	if len(call.Operations) > 0 && ctx.Err() == nil && len(d.fates) > 0 {
		decided, d.fates = d.fates[0], d.fates[1:]
	}
	d.mu.Unlock()
	return decided(func() error { return next(ctx) })
}

func (d *overloadedDoor) Accept() (net.Conn, error) {
	conn, err := d.Listener.Accept()
	if err == nil {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.conns = append(d.conns, conn)
	}
	return conn, err
}

// hangUp closes all connections.
func (d *overloadedDoor) hangUp() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, conn := range d.conns {
		conn.Close()
	}
	d.conns = nil
}

// unanswered is the fate of a write whose answer is lost.
func (d *overloadedDoor) unanswered(submit func() error) error {
	defer d.hangUp()
	return submit()
}
