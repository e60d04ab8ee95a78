package access

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"

	"github.com/ballastdb/ballast/internal/callername"
	"github.com/ballastdb/ballast/internal/callfailures"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Pages that a member serves over HTTP. A page that ends in a slash includes all below it.
const (
	PageMetrics  = "/metrics"
	PageLive     = "/livez"
	PageReady    = "/readyz"
	PageProfiles = "/debug/pprof/"
)

// Pages returns the rules for HTTP pages, as Rules does for calls.
func Pages() Table {
	return Table{
		PageMetrics: {Least: tlsauth.Reader, Members: true},
		PageLive:    {Public: true},
		PageReady:   {Public: true},
		// Profiles show memory contents and cost processor time.
		PageProfiles: {Least: tlsauth.Operator},
	}
}

// CheckPage returns an error if the caller may not see a page. caller and refused come from
// tlsauth.Store.Caller.
func (g *Guard) CheckPage(r *http.Request, caller tlsauth.Identity, refused error) error {
	path, from := r.URL.Path, host(r.RemoteAddr)
	local, _ := r.Context().Value(http.LocalAddrContextKey).(net.Addr)
	if refused != nil && !Pages()[path].Public {
		g.say("a connection was refused", "unknown", from, refused.Error())
		cause, name := callfailures.Of(refused, callfailures.Handshake)
		g.CountAt(local, r.RemoteAddr, cause, name)
		return refused
	}
	for page, rule := range Pages() {
		if path != page && !(strings.HasSuffix(page, "/") && strings.HasPrefix(path, page)) {
			continue
		}
		if rule.Allows(caller.Role) {
			return nil
		}
		err := fmt.Errorf("%s needs the role %s, and this certificate belongs to %s: use another certificate", page, rule.Least, caller)
		g.say("a page was refused", fmt.Sprint(caller), from, err.Error())
		g.CountAt(local, r.RemoteAddr, callfailures.Denied, callername.OfCertificate(caller.Name))
		return err
	}
	return errors.New("there is no such page")
}
