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
// nothing of pins finds no route, and applies nothing. A request to one of the library's own URLs
// has the pin in a header, because a balancer may route by the path.
const (
	clusterHeader = "Ballast-Cluster" // in a request, the pin that it requires; in an answer, the member's pin
	givenHeader   = "Ballast-Given-Urls"
	membersHeader = "Ballast-Other-Members"
	votersHeader  = "Ballast-Voters"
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

// nameMembers adds the members that the caller lacks to the answer. Only a caller that has this
// member's own address may send calls to them, so that no caller bypasses a load balancer or a
// tunnel. Any other caller gets them in votersHeader, and only asks them whether its cluster still
// serves.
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
	name := votersHeader
	if isGiven(members.Own) || strings.HasPrefix(r.RequestURI, pinnedPath) {
		name = membersHeader
	}
	var urls []string
	for _, address := range slices.Concat([]string{members.Own}, members.Others()) {
		if !isGiven(address) {
			urls = append(urls, scheme+address+pinnedPath+members.Pin.String())
		}
	}
	w.Header().Set(name, strings.Join(urls, ","))
}

// checkPin refuses a request that names another cluster, and otherwise removes the pin from its
// path. Each answer to a library names the member's cluster.
func checkPin(own clusterpin.Pin, next http.Handler) http.Handler {
	ownText := own.String()
	refuses := func(pin string) bool { return pin != "" && !own.Admits(pin) }
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		inHeader, inPath, handler := r.Header.Get(clusterHeader), "", next
		if rest, isPinned := strings.CutPrefix(r.URL.Path, pinnedPath); isPinned {
			if pin, path, _ := strings.Cut(rest, "/"); pin != "" && strings.HasPrefix(path, "v1/") {
				inPath, handler = pin, http.StripPrefix(pinnedPath+pin, next)
			}
		}
		if inHeader != "" || inPath != "" || r.Header.Get(givenHeader) != "" {
			w.Header().Set(clusterHeader, ownText)
		}
		// A URL keeps the epoch in which it was learned, so the header may have a later one.
		if refuses(inHeader) || refuses(inPath) {
			(&problem{http.StatusServiceUnavailable, "unavailable", "Nothing was done, because " + clusterpin.Refusal + ".", nil}).write(w)
			return
		}
		handler.ServeHTTP(w, r)
	})
}
