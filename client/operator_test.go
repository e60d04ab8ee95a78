package client_test

import (
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// dying is a member that takes calls, counts them, and fails them as a broken connection does.
func dying(t *testing.T, calls *atomic.Int32) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.UnknownServiceHandler(func(any, grpc.ServerStream) error {
		calls.Add(1)
		return status.Error(codes.Unavailable, "the connection broke")
	}))
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(server.Stop)
	return listener.Addr().String()
}

// A change goes on to the next member if it never reached the first. If it may have taken effect,
// it is not tried again unless that is harmless, and the next call asks another member. The running
// member answers that it does not serve operators.
func TestChangesLeaveADeadMember(t *testing.T) {
	_, _, members := startTest(t, 1, 1)
	gone, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := gone.Close(); err != nil {
		t.Fatal(err)
	}
	open := func(first string) *client.Operator {
		c, err := client.New([]string{first, members[0].address})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = c.Close() })
		return c.Operator()
	}
	ctx := within(t, time.Minute)
	last := func(_ any, err error) error { return err }
	for name, change := range map[string]func(*client.Operator) error{
		"settings": func(o *client.Operator) error { return last(o.SetSettings(ctx, &ballastv1.Settings{})) },
		"add":      func(o *client.Operator) error { return last(o.AddMember(ctx, &ballastv1.AddMemberRequest{})) },
		"promote":  func(o *client.Operator) error { return last(o.PromoteMember(ctx, "a", false)) },
		"remove":   func(o *client.Operator) error { return last(o.RemoveMember(ctx, "a", false)) },
		"transfer": func(o *client.Operator) error { return last(o.TransferLeadership(ctx, "a")) },
		"clock":    func(o *client.Operator) error { return last(o.MendClock(ctx, time.Hour)) },
		"revoke":   func(o *client.Operator) error { return o.RevokeToken(ctx, "a") },
		"token": func(o *client.Operator) error {
			_, _, err := o.CreateToken(ctx, client.TokenTerms{})
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			wantStatus(t, change(open(gone.Addr().String())), codes.Unimplemented)
			var calls atomic.Int32
			o := open(dying(t, &calls))
			wantStatus(t, change(o), codes.Unavailable)
			wantStatus(t, change(o), codes.Unimplemented)
			if calls.Load() != 1 {
				t.Errorf("it was sent %d times", calls.Load())
			}
		})
	}
	_, _, err = open(dying(t, new(atomic.Int32))).RaiseClusterVersion(ctx, 0)
	wantStatus(t, err, codes.Unimplemented)
}

func wantStatus(t *testing.T, err error, code codes.Code) {
	t.Helper()
	var s *client.StatusError
	if !errors.As(err, &s) || s.Code != code {
		t.Fatalf("got %v, want %v", err, code)
	}
}
