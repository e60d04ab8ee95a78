package access

import (
	"context"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// seemsSecured makes the guard accept tokens on a plain connection.
type seemsSecured struct {
	credentials.TransportCredentials
}

func (seemsSecured) ServerHandshake(raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return raw, tlsauth.AuthInfo{}, nil
}

// The guard forgets a call when its context ends. gRPC 1.85.0 never ends the context of a refused
// call that has no deadline.
func TestRefusedCallsLeaveNothingBehind(t *testing.T) {
	guard := NewGuard(hclog.NewNullLogger())
	guard.Bearers(func(string) (Bearer, error) {
		return Bearer{Role: tlsauth.Reader, Name: TokenName + "shop"}, nil
	})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(append(guard.ServerOptions(), grpc.Creds(seemsSecured{insecure.NewCredentials()}))...)
	var serving sync.WaitGroup
	defer serving.Wait()
	defer server.Stop()
	serving.Go(func() { _ = server.Serve(listener) })
	conn, err := grpc.NewClient("passthrough:///"+listener.Addr().String(), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	bearing := metadata.AppendToOutgoingContext(t.Context(), "authorization", "Bearer secret")
	for range 100 {
		if _, err := ballastv1.NewMoneyServiceClient(conn).Submit(bearing, nil); status.Code(err) != codes.PermissionDenied {
			t.Fatal(err)
		}
	}
	kept := func() int {
		guard.calls.mu.Lock()
		defer guard.calls.mu.Unlock()
		if guard.calls.calls == nil {
			t.Fatal("the guard has tracked no call")
		}
		return len(guard.calls.calls)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for kept() > 0 {
		if wait.For(ctx, time.Millisecond) != nil {
			t.Fatalf("the guard keeps %d refused calls", kept())
		}
	}
}
