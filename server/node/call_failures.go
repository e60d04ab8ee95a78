package node

import (
	"net"
	"net/http"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/server/access"
	"github.com/ballastdb/ballast/server/status"
)

// callerFacts returns what this member knows about callers that fail, or soon will.
func (p *process) callerFacts() status.CallerFacts {
	f := status.CallerFacts{Failures: p.security.Guard.Failures.Read(), Overload: p.security.Guard.Failures.Overload()}
	_, f.Sheds = p.security.Guard.Failures.Shedding()
	if p.TLS != nil {
		f.Ending = p.TLS.Ending()
	}
	return f
}

// countShed counts a connection that a port had no time for.
func (p *process) countShed(port, host string) {
	p.security.Guard.Failures.Add(callfailures.Key{Port: port, Cause: callfailures.Overloaded}, host)
}

// countHTTP implements httpapi.Config.Failed.
func (ds *doors) countHTTP(r *http.Request, cause callfailures.Cause) {
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	secret, _ := access.BearerSecret(r.Header.Get("Authorization"))
	ds.security.Guard.CountAtDoor(local, r.RemoteAddr, cause, ds.callerOf(secret))
}

// countRedis implements redis.Config.Failed.
func (ds *doors) countRedis(conn net.Conn, cause callfailures.Cause, secret string) {
	ds.security.Guard.CountAtDoor(conn.LocalAddr(), conn.RemoteAddr().String(), cause, ds.callerOf(secret))
}

// callerOf returns the name of the caller with a token's secret, or "" if the token is unknown.
func (ds *doors) callerOf(secret string) string {
	if ds.TLS == nil {
		return callername.Anonymous
	}
	if name, _ := ds.parts.tokens.Describe(secret); name != "" {
		return callername.OfToken(name)
	}
	return ""
}
