package client_test

import (
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// A change goes to the next member if the first has no connection. If the first may have received
// the change, it is not tried again, and the next call asks another member. A change that is
// harmless to repeat always goes on. The running member answers that it does not serve operators.
func TestChangesLeaveADeadMember(t *testing.T) {
	_, _, members := startTest(t, 1, 1)
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := gone.Close(); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	unsure := grpc.NewServer(grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error {
		return status.Error(codes.Unavailable, "the outcome is unknown")
	}))
	var serving sync.WaitGroup
	serving.Go(func() { _ = unsure.Serve(listener) })
	defer serving.Wait()
	defer unsure.Stop()
	open := func(first net.Listener) *client.Operator {
		c, err := client.New([]string{first.Addr().String(), members[0].address})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c.Operator()
	}
	want := func(err error, code codes.Code) {
		t.Helper()
		var s *client.StatusError
		if !errors.As(err, &s) || s.Code != code {
			t.Fatalf("got %v, want %v", err, code)
		}
	}
	_, err = open(gone).SetSettings(within(t, time.Minute), &ballastv1.Settings{})
	want(err, codes.Unimplemented)
	o := open(listener)
	_, err = o.SetSettings(within(t, time.Minute), &ballastv1.Settings{})
	want(err, codes.Unavailable)
	_, err = o.SetSettings(within(t, time.Minute), &ballastv1.Settings{})
	want(err, codes.Unimplemented)
	_, _, err = open(listener).RaiseClusterVersion(within(t, time.Minute), 0)
	want(err, codes.Unimplemented)
}
