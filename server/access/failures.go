package access

import (
	"cmp"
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

// refusedCall is the message of a line in the log.
const refusedCall = "a call was refused"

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

// CountAtDoor is CountAt for HTTP and the Redis protocol. It also logs refused tokens and denials.
func (g *Guard) CountAtDoor(local net.Addr, remote string, cause callfailures.Cause, caller string) {
	g.CountAt(local, remote, cause, caller)
	if cause == callfailures.TokenRefused || cause == callfailures.Denied {
		g.say(refusedCall, cmp.Or(caller, callfailures.Unknown), host(remote), cause.Text())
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

// countToken counts and logs a call whose token is refused.
func (g *Guard) countToken(ctx context.Context, why error) {
	if sender, _ := tlsauth.FromContext(ctx); sender.Role == tlsauth.Member {
		return // the door of that member counts it
	}
	cause, caller := callfailures.Of(why, callfailures.TokenRefused)
	if status.Code(why) == codes.Unavailable {
		cause = callfailures.TokenUnchecked
	} else {
		g.say(refusedCall, cmp.Or(caller, callfailures.Unknown), peerHost(ctx), why.Error())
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

// denyRole records a call that the rules do not allow.
func (g *Guard) denyRole(ctx context.Context, method string, why error) {
	g.say(refusedCall, Caller(ctx), peerHost(ctx), status.Convert(why).Message())
	if g.Audit != nil {
		g.Audit(ctx, method, why)
	}
	switch {
	case status.Code(why) == codes.Unimplemented:
		g.Count(ctx, callfailures.BadRequest)
	case !askedByStatus[method]:
		g.Count(ctx, callfailures.Denied)
	}
}

// noteDenial counts and logs a call that a service has denied because of its ledgers or operations.
// The line lacks the error, which may name a customer's account.
func (g *Guard) noteDenial(ctx context.Context, method string, err error) {
	if status.Code(err) == codes.PermissionDenied && !isRelayed(ctx) && !askedByStatus[method] {
		g.countDenial(ctx, method)
	}
}

// CountDeniedRequest counts and logs a request on a SubmitStream that was denied. A door counts its
// own. A member that forwards the stream does not read the answers, so the leader counts those.
func (g *Guard) CountDeniedRequest(stream context.Context) {
	if !isRelayed(stream) || isForwarded(stream) {
		g.countDenial(stream, ballastv1.MoneyService_SubmitStream_FullMethodName)
	}
}

func (g *Guard) countDenial(ctx context.Context, method string) {
	g.count(ctx, callfailures.Denied, provenName(ctx))
	g.say(refusedCall, Caller(ctx), peerHost(ctx), method+": the caller lacks the ledger or the role for this request")
}

// tokenError marks why a known token is refused.
func tokenError(name string, why error) error {
	return &callfailures.Error{Cause: callfailures.TokenRefused, Caller: callername.OfToken(name), Err: why}
}
