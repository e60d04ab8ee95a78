// Package access decides which callers may make which call. It has one table with a rule for every
// call that a member answers, and a check that gRPC runs before it reads a message. A second table
// has the kinds of operations that chargers, staff and workers may submit. Whether a token may use
// the ledgers that a message concerns is checked by money.Limits.
package access

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/tap"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/throttle"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/outcome"
)

// Rule says which callers may make a call.
type Rule struct {
	// Least is the lowest role that is allowed.
	Least tlsauth.Role
	// Members are allowed as well, because they ask each other.
	Members bool
	// Archivers are allowed as well, because they must find a follower.
	Archivers bool
	// Chargers are allowed as well.
	Chargers bool
	// Workers are allowed as well, because they lease and settle top-ups.
	Workers bool
	// Console: the console makes this call. The token of a session may make no other.
	Console bool
	// Looks: the call needs an operator but changes nothing, so it is not audited.
	Looks bool
	// Copies: the call streams the log or the state to an archiver, which repeats it all the time.
	// The audit log has one of them an hour.
	Copies bool
	// Public: the call needs no certificate.
	Public bool
}

// Audited reports whether operators' calls under this rule go into the audit log.
func (r Rule) Audited() bool { return r.Least == tlsauth.Operator && !r.Looks }

// Allows reports whether callers with the role may make the call.
func (r Rule) Allows(role tlsauth.Role) bool {
	asMember := r.Members && role == tlsauth.Member
	asArchiver := r.Archivers && role.Includes(tlsauth.Archiver)
	asCharger := r.Chargers && role == tlsauth.Charger
	asWorker := r.Workers && role == tlsauth.Worker
	return r.Public || role.Includes(r.Least) || asMember || asArchiver || asCharger || asWorker
}

// Table maps a call's full gRPC name to its rule. It has every call that a member answers.
type Table map[string]Rule

// Check returns nil if the caller may make the call, otherwise a status with the reason. caller and
// refused come from tlsauth.FromContext.
func (t Table) Check(method string, caller tlsauth.Identity, refused error) error {
	rule, ok := t[method]
	switch {
	case refused != nil && !rule.Public:
		return refusal(codes.Unauthenticated, refused.Error())
	case !ok:
		return refusal(codes.Unimplemented, fmt.Sprintf("this version has no call %.200s", method))
	case !rule.Allows(caller.Role):
		whose := fmt.Sprintf("this certificate belongs to %s: use another certificate", caller)
		if name, isToken := strings.CutPrefix(caller.Name, TokenName); isToken {
			whose = fmt.Sprintf("the token %s has the role %s: use another token", name, caller.Role)
		}
		return refusal(codes.PermissionDenied, fmt.Sprintf("%s needs the role %s, and %s", method, rule.Least, whose))
	case caller.Session && !rule.Console && !rule.Public:
		return refusal(codes.PermissionDenied, method+" cannot be called with the token of a console session: "+
			"use another token (ballast token create)")
	}
	return nil
}

// refusal adds to a refusal that nothing was done, because callers that move money must know.
func refusal(code codes.Code, message string) error {
	s := status.New(code, message)
	detailed, err := s.WithDetails(&ballastv1.Failure{Outcome: ballastv1.Outcome_OUTCOME_NOT_DONE})
	if err != nil { // only if code is OK
		return s.Err()
	}
	return detailed.Err()
}

// Guard checks every call on servers with TLS. It counts each refusal, and logs some with their
// reasons.
type Guard struct {
	// Failures counts the calls that fail on their way in, at all ports, also without TLS.
	Failures callfailures.Counter
	// Withdrawn returns an error if an identity is withdrawn. It is asked about the callers of
	// forwarded calls. Set it before the guard is used. May be nil.
	Withdrawn func(tlsauth.Identity) error
	// AdmitWorker returns an error if the role worker is not in use yet. Set it before the guard is
	// used. May be nil.
	AdmitWorker func() error
	// Audit records each call that a caller's role does not allow. It must not block. Set it
	// before the guard is used. May be nil.
	Audit func(ctx context.Context, method string, why error)

	logger hclog.Logger
	panics *panics.Recorder
	table  Table
	calls  activeCalls
	logged throttle.Throttle
}

// NewGuard returns a Guard.
func NewGuard(logger hclog.Logger) *Guard {
	return &Guard{logger: logger, table: Rules(), logged: throttle.Throttle{Window: 10 * time.Minute, PerCaller: 16, Total: 256}}
}

// Allows reports whether a caller's role may make a call.
func (g *Guard) Allows(method string, caller tlsauth.Identity) bool {
	return g.table.Check(method, caller, nil) == nil
}

// ServerOptions make gRPC check every call, including streams, before it reads a message or starts
// a handler, and say why a call was ended meanwhile.
func (g *Guard) ServerOptions() []grpc.ServerOption {
	return []grpc.ServerOption{
		grpc.InTapHandle(g.check),
		grpc.ChainUnaryInterceptor(func(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
			if err := checkForwarded(ctx, request); err != nil {
				g.denyRole(ctx, info.FullMethod, err)
				return nil, err
			}
			answer, err := handle(ctx, request)
			g.noteDenial(ctx, info.FullMethod, err)
			return answer, instead(ctx, err)
		}),
		grpc.ChainStreamInterceptor(func(service any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
			err := handle(service, watchUse(stream))
			g.noteDenial(stream.Context(), info.FullMethod, err)
			return instead(stream.Context(), err)
		}),
	}
}

// contain turns a panic into the refusal of one call. Call it with defer. The checks run outside
// the calls' handlers, so no interceptor would see that panic.
func (g *Guard) contain(work string, err *error) {
	if recovered := recover(); recovered != nil {
		_ = g.panics.Record(work, recovered) // callers do not learn the place
		refused := outcome.Panicked()
		refused.Outcome = ballastv1.Outcome_OUTCOME_NOT_DONE
		*err = refused
	}
}

func (g *Guard) check(ctx context.Context, info *tap.Info) (_ context.Context, err error) {
	defer g.contain("checking a caller", &err)
	caller, refused := tlsauth.FromContext(ctx)
	secret := secretOf(info.Header)
	if secret != "" && g.calls.tokens != nil && tlsauth.Secured(ctx) && !isWithdrawn(refused) {
		of, err := g.calls.tokens(secret)
		of.NoteUse()
		if err != nil {
			g.countToken(ctx, err)
			return ctx, refusedToken(err)
		}
		caller, refused = of.Identity, nil
		ctx = g.calls.admit(ctx, secret, of)
	}
	if named := info.Header.Get(callerHeader); len(named) > 0 && refused == nil {
		if caller, err = g.table.realCaller(info.FullMethodName, caller, named[0]); err != nil {
			g.denyRole(ctx, info.FullMethodName, err)
			return ctx, err
		}
		if g.Withdrawn != nil { // the member that forwards the call may lack the list
			refused = g.Withdrawn(caller)
		}
		ctx = tlsauth.As(ctx, caller)
	}
	err = g.table.Check(info.FullMethodName, caller, refused)
	switch {
	case err == nil:
		err = g.admitRole(info.FullMethodName, caller.Role)
	case refused != nil: // the handshake has logged it
		cause, name := callfailures.Of(refused, callfailures.Handshake)
		g.count(ctx, cause, name)
	default:
		g.denyRole(ctx, info.FullMethodName, err)
	}
	return ctx, err
}

// admitRole lets a worker do only what an archiver may do, until its role is in use. A restore of
// old data lowers the cluster version, and the archive must not wait for the raise.
func (g *Guard) admitRole(method string, role tlsauth.Role) error {
	if role != tlsauth.Worker || g.AdmitWorker == nil || g.table[method].Allows(tlsauth.Archiver) {
		return nil
	}
	return g.AdmitWorker()
}

// isWithdrawn reports whether a connection has a withdrawn certificate. No token makes up for that.
func isWithdrawn(refused error) bool {
	cause, _ := callfailures.Of(refused, "")
	return cause == callfailures.CertificateWithdrawn
}

// Refused logs a refused connection. It counts a failed handshake; on other connections each call
// is counted.
func (g *Guard) Refused(conn net.Conn, why error) {
	remote := conn.RemoteAddr().String()
	cause, caller := callfailures.Of(why, "")
	callerLeft := cause == callfailures.Overloaded || cause == callfailures.Deadline
	if !callerLeft {
		g.say("a connection was refused", cmp.Or(caller, "unknown"), host(remote), why.Error())
	}
	if callerLeft || cause == callfailures.Handshake {
		g.CountAt(conn.LocalAddr(), remote, cause, "")
	}
}

// say logs a refusal, unless that caller has had the same one lately, or too many lines were
// logged. Refused callers keep trying.
func (g *Guard) say(what, caller, from, why string) {
	if g.logged.Allow(caller+" "+from, why, time.Now()) {
		g.logger.Warn(what, "caller", caller, "from", from, "reason", why)
	}
}

func peerHost(ctx context.Context) string {
	if p, ok := peer.FromContext(ctx); ok {
		return host(p.Addr.String())
	}
	return ""
}

func host(address string) string {
	name, _, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	return name
}

const (
	// development names a caller without a certificate. Only a development cluster answers such
	// callers.
	development = "development"
	// MaxCaller bounds a caller's name in bytes: the history of settings keeps no more.
	MaxCaller = 80
)

// Caller returns the caller's name for logs and histories.
func Caller(ctx context.Context) string {
	identity, err := tlsauth.FromContext(ctx)
	if err != nil {
		return development
	}
	text := identity.String()
	return text[:min(len(text), MaxCaller)]
}

// CallerName returns the name that entries record for the caller. It follows from the token or the
// certificate alone, so nothing in a request can change it.
func CallerName(ctx context.Context) string {
	identity, err := tlsauth.FromContext(ctx)
	if err != nil {
		return callername.Anonymous
	}
	if token, isToken := strings.CutPrefix(identity.Name, TokenName); isToken {
		return callername.OfToken(token)
	}
	return callername.OfCertificate(identity.Name)
}
