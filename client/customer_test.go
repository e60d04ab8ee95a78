package client_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/ballasttest"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// startReal starts a real cluster with the ledger usd.
func startReal(t *testing.T, options ...ballasttest.Option) *ballasttest.Cluster {
	t.Helper()
	cluster := ballasttest.Start(t, append(options, ballasttest.WithPrograms(testbuild.Programs(t, "ballast", "ballastd")))...)
	_, err := cluster.Client.CreateLedger(t.Context(), "usd", "USD", 2)
	wantErr(t, err, nil)
	return cluster
}

func wantErr(t *testing.T, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("got the error %v, want %v", got, want)
	}
}

// customer is an account with 100 and a debt limit of 50, and the network of its clients.
type customer struct {
	*testing.T
	cluster   *ballasttest.Cluster
	account   string
	uncharged atomic.Int64
	unsaved   atomic.Int64 // what was reported while it was pending

	mu    sync.Mutex
	down  bool
	conns []net.Conn
}

func newCustomer(t *testing.T, cluster *ballasttest.Cluster) *customer {
	t.Helper()
	u := &customer{T: t, cluster: cluster, account: client.NewID()}
	_, err := cluster.Client.Atomic(t.Context(),
		client.NewCreateAccount(u.account, "usd", client.Limits{}, client.WithDebtLimit(50)), client.NewCredit(u.account, 100))
	wantErr(t, err, nil)
	return u
}

// connect returns a client that is patient while the network is up, and gives up soon otherwise.
// By default it has a directory of its own.
func (u *customer) connect(options ...client.Option) *client.Client {
	hook := func(ctx context.Context, _ client.Call, next func(context.Context) error) error {
		u.mu.Lock()
		timeout := map[bool]time.Duration{false: time.Minute, true: 20 * time.Millisecond}[u.down]
		u.mu.Unlock()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
		defer cancel()
		return next(ctx)
	}
	options = append([]client.Option{client.WithChargesDir(u.TempDir())}, options...)
	c := u.cluster.Connect(append(options, client.WithHook(hook), client.WithDialOptions(grpc.WithContextDialer(u.dial)),
		client.WithSlog(slog.New(slog.NewTextHandler(u.Output(), nil))),
		client.WithOnUncharged(u.noteLoss))...)
	u.Cleanup(func() { c.Close() })
	return c
}

func (u *customer) noteLoss(c client.Charge) {
	if c.Pending {
		u.unsaved.Add(c.Uncharged)
	} else {
		u.uncharged.Add(c.Uncharged)
	}
}

func (u *customer) dial(ctx context.Context, address string) (net.Conn, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.down {
		return nil, errors.New("the network is down")
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err == nil {
		u.conns = append(u.conns, conn)
	}
	return conn, err
}

func (u *customer) setDown(down bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.down = down
	for _, conn := range u.conns {
		conn.Close()
	}
}

func (u *customer) id(job string) client.OpOption { return client.ID(u.account + job) }

func (u *customer) hold(c *client.Client, estimate int64, options ...client.OpOption) *client.OpenHold {
	u.Helper()
	hold, err := c.OpenHold(u.Context(), u.account, estimate, options...)
	wantErr(u.T, err, nil)
	return hold
}

func (u *customer) meter(c *client.Client, step int64, options ...client.OpOption) *client.Meter {
	u.Helper()
	meter, err := c.OpenMeter(u.Context(), u.account, step, options...)
	wantErr(u.T, err, nil)
	return meter
}

// charge ends a hold for a caller that has hung up.
func (u *customer) charge(hold *client.OpenHold, cost int64) client.Charge {
	u.Helper()
	defer hold.Close()
	ctx, cancel := context.WithCancel(u.Context())
	cancel()
	charge, err := hold.Charge(ctx, cost)
	wantErr(u.T, err, nil)
	return charge
}

func (u *customer) until(what string, check func(context.Context) error) {
	u.Helper()
	ctx, cancel := context.WithTimeout(u.Context(), time.Minute)
	defer cancel()
	wantErr(u.T, testcluster.Until(ctx, what, check), nil)
}

// settles waits until nothing is pending or held, and this much is paid and reported.
func (u *customer) settles(c *client.Client, paid, uncharged int64) {
	u.Helper()
	u.until("the books are right", func(ctx context.Context) error {
		pending := int64(c.ChargeStats().Pending)
		account, err := u.cluster.Client.Account(ctx, u.account)
		got := [4]int64{100 - account.GetPosted(), u.uncharged.Load(), account.GetHeld(), pending}
		if want := [4]int64{paid, uncharged}; err == nil && got != want {
			return fmt.Errorf("paid, uncharged, held and pending are %v, want %v", got, want)
		}
		return err
	})
}
