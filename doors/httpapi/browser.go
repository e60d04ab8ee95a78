package httpapi

import (
	"net"
	"net/http"
	"net/netip"
	"strings"
)

// guardBrowsers prevents other sites from sending requests through the browser of a user who can
// reach this address. open means that every request is allowed to do anything.
func guardBrowsers(open bool, next http.Handler) http.Handler {
	guarded := http.NewCrossOriginProtection()
	guarded.SetDenyHandler(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		(&problem{http.StatusForbidden, "cross_origin", "A page of another origin may not change anything.", nil}).write(w)
	}))
	next = guarded.Handler(next)
	if !open {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !ownName(r.Host) {
			(&problem{
				http.StatusForbidden, "cross_origin", "Without TLS, this member does not answer requests for the host name " + r.Host +
					": use 127.0.0.1 or localhost.", nil,
			}).write(w)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// ownName reports whether a request's host is safe. An attacker can point a domain name at this
// address, and the browser then treats the attacker's page as one of this site.
func ownName(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	_, err := netip.ParseAddr(strings.Trim(host, "[]"))
	return err == nil || !strings.Contains(host, ".") || strings.HasSuffix(host, ".localhost")
}
