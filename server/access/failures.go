package access

import (
	"context"
	"net"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/connlimit"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Count counts a gRPC call that has failed on its way in. It leaves out a call that a member makes
// in a caller's name, because that member's door or port has counted the call.
func (g *Guard) Count(ctx context.Context, cause callfailures.Cause) {
	if !isRelayed(ctx) {
		g.count(ctx, cause, provenName(ctx))
	}
}

// CountAbandoned counts a request on a stream whose caller has stopped waiting. Only the leader
// sees such requests, so it counts relayed ones too.
func (g *Guard) CountAbandoned(ctx context.Context) {
	g.count(ctx, callfailures.Deadline, provenName(ctx))
}

func (g *Guard) count(ctx context.Context, cause callfailures.Cause, caller string) {
	if p, ok := peer.FromContext(ctx); ok {
		g.CountAt(p.LocalAddr, p.Addr.String(), cause, caller)
	}
}

// CountAt counts a failed call from a remote host:port to a local address. caller may be empty. The
// connections of a member's own doors belong to no port, and are left out.
func (g *Guard) CountAt(local net.Addr, remote string, cause callfailures.Cause, caller string) {
	if port := connlimit.Port(local); port != "" {
		g.Failures.Add(callfailures.Key{Port: port, Cause: cause, Caller: caller}, host(remote))
	}
}

// isRelayed reports whether a member makes a call in a caller's name.
func isRelayed(ctx context.Context) bool {
	p, ok := peer.FromContext(ctx)
	if !ok {
		return false
	}
	connection, _ := p.AuthInfo.(tlsauth.AuthInfo)
	caller, _ := tlsauth.FromContext(ctx)
	return connection.Identity.Role == tlsauth.Member && caller.Role != tlsauth.Member
}

// provenName returns the caller's name, or "" if its credentials are refused.
func provenName(ctx context.Context) string {
	if _, refused := tlsauth.FromContext(ctx); refused != nil && tlsauth.Secured(ctx) {
		return ""
	}
	return CallerName(ctx)
}

// countToken counts a call whose token is refused.
func (g *Guard) countToken(ctx context.Context, why error) {
	if sender, _ := tlsauth.FromContext(ctx); sender.Role == tlsauth.Member {
		return // the door of that member counts it
	}
	cause, caller := callfailures.Of(why, callfailures.TokenRefused)
	if status.Code(why) == codes.Unavailable {
		cause = callfailures.TokenUnchecked
	}
	g.count(ctx, cause, caller)
}

// askedByStatus has the calls that ballast status makes without knowing its role. It expects that
// some are denied.
var askedByStatus = map[string]bool{
	ballastv1.WorkerService_ListWorkers_FullMethodName:     true,
	ballastv1.TokenService_ListTokens_FullMethodName:       true,
	ballastv1.RestoreService_GetPrecautions_FullMethodName: true,
}

// countDenied counts a call that the rules do not allow.
func (g *Guard) countDenied(ctx context.Context, method string, why error) {
	switch {
	case status.Code(why) == codes.Unimplemented:
		g.Count(ctx, callfailures.BadRequest)
	case !askedByStatus[method]:
		g.Count(ctx, callfailures.Denied)
	}
}

// tokenError marks why a known token is refused.
func tokenError(name string, why error) error {
	return &callfailures.Error{Cause: callfailures.TokenRefused, Caller: callername.OfToken(name), Err: why}
}
