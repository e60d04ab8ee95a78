package client_test

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestPendingChargesOutlastTheirClient(t *testing.T) {
	cluster := startReal(t)
	for name, test := range map[string]func(*customer){
		"a waiting refund's file gets the cluster's id": refundNamesItsCluster,
		"a restarted worker does not repeat the job":    jobAfterARestart,
		"a restarted worker leaves the hold alone":      zeroCostAfterARestart,
		"a member without a leader claims no client":    leftOverMember,
	} {
		t.Run(name, func(t *testing.T) { test(newCustomer(t, cluster)) })
	}
}

// leaveCharge returns the directory of a worker that has ended with a pending charge of 7 for
// "job". The network is down afterwards.
func (u *customer) leaveCharge() (dir string) {
	dir = u.TempDir()
	dead := u.connect(client.WithChargesDir(dir))
	hold := u.hold(dead, 10, u.id("job"))
	u.setDown(true)
	u.charge(hold, 7)
	wantErr(u.T, dead.Close(), nil)
	wantErr(u.T, os.Chtimes(u.onlyFile(dir), time.Time{}, time.Now().Add(-time.Minute)), nil)
	return dir
}

func (u *customer) onlyFile(dir string) string {
	files, err := filepath.Glob(filepath.Join(dir, "*.gocharge"))
	if len(files) != 1 {
		u.Fatalf("the directory has %q: %v", files, err)
	}
	return files[0]
}

// The refund is the client's first call. Without the id, the next cluster at these addresses would
// get it.
func refundNamesItsCluster(u *customer) {
	dir := u.TempDir()
	c := u.connect(client.WithChargesDir(dir))
	refund, _ := c.QueueRefund(u.Context(), u.account+"job", 5)
	wantErr(u.T, refund.Err, client.ErrUnknownEntry)
	leader, err := c.Operator().LeaderStatus(u.Context())
	wantErr(u.T, err, nil)
	if text, err := os.ReadFile(u.onlyFile(dir)); !strings.Contains(string(text), `"cluster":"`+leader.GetClusterId()) {
		u.Errorf("the file has %s: %v", text, err)
	}
}

func jobAfterARestart(u *customer) {
	c := u.connect(client.WithChargesDir(u.leaveCharge()), client.WithBillLater(100))
	defer u.setDown(false)
	ctx, cancel := context.WithTimeout(u.Context(), time.Second)
	defer cancel()
	_, err := c.OpenHold(ctx, u.account, 10, u.id("job"))
	wantErr(u.T, err, client.ErrNotDone)
	wantErr(u.T, err, client.ErrUnavailable)
	u.setDown(false)
	_, err = c.OpenHold(u.Context(), u.account, 10, u.id("job"))
	wantErr(u.T, err, client.ErrHoldCaptured)
	u.settles(c, 7, 0)
}

// The cost of 0 comes before the client has found out whose file that is.
func zeroCostAfterARestart(u *customer) {
	dir := u.leaveCharge()
	u.setDown(false)
	charged := make(chan struct{})
	delay := func(ctx context.Context, method string, in, out any, conn *grpc.ClientConn, next grpc.UnaryInvoker, o ...grpc.CallOption) error {
		if method == ballastv1.OperatorService_Status_FullMethodName {
			select {
			case <-charged:
			case <-ctx.Done():
			}
		}
		return next(ctx, method, in, out, conn, o...)
	}
	c := u.connect(client.WithChargesDir(dir), client.WithDialOptions(grpc.WithChainUnaryInterceptor(delay)))
	_, err := c.Charge(u.Context(), u.account, 0, client.WithHold(u.account+"job"))
	close(charged)
	wantErr(u.T, err, nil)
	u.settles(c, 7, 0)
	if hold, err := c.GetHold(u.Context(), u.account+"job"); hold.GetState() != ballastv1.HoldState_HOLD_STATE_CAPTURED {
		u.Errorf("the hold is %v: %v", hold, err)
	}
}

// The first address has a member that a restore under a new id has left behind.
func leftOverMember(u *customer) {
	const stray = "127.0.0.1:1"
	dir := u.leaveCharge()
	u.setDown(false)
	pose := func(ctx context.Context, method string, in, out any, conn *grpc.ClientConn, next grpc.UnaryInvoker, o ...grpc.CallOption) error {
		if status, is := out.(*ballastv1.StatusResponse); is && strings.HasSuffix(conn.Target(), stray) {
			status.ClusterId = "before-the-restore"
			return nil
		}
		return next(ctx, method, in, out, conn, o...)
	}
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		if address == stray {
			return nil, errors.New("the member serves no calls")
		}
		return u.dial(ctx, address)
	}
	c, err := client.New([]string{stray, u.cluster.Endpoints}, client.WithChargesDir(dir),
		client.WithDialOptions(grpc.WithChainUnaryInterceptor(pose), grpc.WithContextDialer(dial)))
	wantErr(u.T, err, nil)
	wantErr(u.T, c.Close(), nil)
	if account, err := u.cluster.Client.Account(u.Context(), u.account); account.GetPosted() != 93 {
		u.Errorf("the account has %d: %v", account.GetPosted(), err)
	}
}
