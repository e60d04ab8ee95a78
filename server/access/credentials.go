package access

import (
	"context"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Security secures a member's connections. Without certificates, it leaves them unencrypted.
type Security struct {
	Store *tlsauth.Store
	Guard *Guard
}

// NewSecurity returns the Security for a member's certificates. store is nil without TLS.
func NewSecurity(store *tlsauth.Store, logger hclog.Logger, recorder *panics.Recorder) *Security {
	s := &Security{Store: store, Guard: NewGuard(logger)}
	s.Guard.panics = recorder
	if store != nil {
		s.Guard.Withdrawn = store.CheckWithdrawn
	}
	return s
}

// ServerOptions returns the options of every gRPC server of this member.
func (s *Security) ServerOptions() []grpc.ServerOption {
	if s.Store == nil {
		return nil
	}
	return append(s.Guard.ServerOptions(), grpc.Creds(s.Store.Server(s.Guard.panics, s.Guard.Refused)))
}

// Peer returns the credentials for connections to the member with this name, or to any member of
// the cluster if it is empty.
func (s *Security) Peer(name string) credentials.TransportCredentials {
	switch {
	case s.Store == nil:
		return insecure.NewCredentials()
	case name == "":
		return s.Store.Client(nil)
	}
	return s.Store.Client(tlsauth.Named(name))
}

// AnyPeer returns the credentials for connections to any member of the cluster.
func (s *Security) AnyPeer() credentials.TransportCredentials { return s.Peer("") }

// Caller returns a function for the name in a caller's certificate, or nil if there are no
// certificates.
func (s *Security) Caller() func(context.Context) (string, error) {
	if s.Store == nil {
		return nil
	}
	return func(ctx context.Context) (string, error) {
		id, err := tlsauth.FromContext(ctx)
		return id.Name, err
	}
}
