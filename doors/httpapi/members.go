package httpapi

import (
	"net/http"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/clusterpin"
)

// A library sends the URLs that it was given, and the answer names the members that it lacks. The
// library uses those only while none of its own URLs answers.
//
// A learned URL has the cluster's pin in its path, and not in a header. So a server that knows
// nothing of pins finds no route, and applies nothing.
const (
	givenHeader   = "Ballast-Given-Urls"
	membersHeader = "Ballast-Other-Members"
	pinnedPath    = "/cluster/"
)

// Members describes the cluster to the libraries.
type Members struct {
	Pin clusterpin.Pin
	// Own is this member's advertised HTTP address.
	Own string
	// Others returns the HTTP addresses of the other voters. nil: libraries learn nothing.
	Others func() []string
}

// nameMembers adds the members that the caller lacks to the answer. It tells only a caller that has
// this member's own address, so that no caller bypasses a load balancer or a tunnel.
func (s *Server) nameMembers(w http.ResponseWriter, r *http.Request) {
	members, header := &s.config.Members, r.Header.Get(givenHeader)
	if header == "" || members.Others == nil {
		return
	}
	scheme, defaultPort := "https://", ":443"
	if s.config.Caller == nil {
		scheme, defaultPort = "http://", ":80"
	}
	isGiven := func(address string) bool {
		for url := range strings.SplitSeq(header, ",") {
			host, hasScheme := strings.CutPrefix(url, scheme)
			if hasScheme && strings.EqualFold(strings.TrimSuffix(host, defaultPort), strings.TrimSuffix(address, defaultPort)) {
				return true
			}
		}
		return false
	}
	if !isGiven(members.Own) && !strings.HasPrefix(r.RequestURI, pinnedPath) {
		return
	}
	var urls []string
	for _, address := range slices.Concat([]string{members.Own}, members.Others()) {
		if !isGiven(address) {
			urls = append(urls, scheme+address+pinnedPath+members.Pin.String())
		}
	}
	w.Header().Set(membersHeader, strings.Join(urls, ","))
}

// checkPin refuses a request to a learned URL of another cluster, and otherwise removes the pin
// from its path.
func checkPin(own clusterpin.Pin, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		rest, isPinned := strings.CutPrefix(r.URL.Path, pinnedPath)
		pin, path, _ := strings.Cut(rest, "/")
		switch {
		case !isPinned || !strings.HasPrefix(path, "v1/"):
			next.ServeHTTP(w, r)
		case own.Admits(pin):
			http.StripPrefix(pinnedPath+pin, next).ServeHTTP(w, r)
		default:
			(&problem{http.StatusServiceUnavailable, "unavailable", "Nothing was done, because " + clusterpin.Refusal + ".", nil}).write(w)
		}
	})
}
