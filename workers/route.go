package workers

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Route says which events a sink sends, and where. Processes that share a sink's name must have the
// same route, because they share its position. The order within a list does not matter.
type Route struct {
	// Addresses has the URL of the receiver, or those of the broker's servers.
	Addresses []string
	// Place is the topic or the subject at a broker.
	Place string
	// Kinds and Ledgers are empty for all.
	Kinds   []ballastv1.EntryKind
	Ledgers []string
}

// login matches the user and the password in an address, with the scheme before them.
var login = regexp.MustCompile(`^(\w+://)?[^/?#]*@`)

// digest stands for the route in the cluster, because a URL may have a secret in its path. A login
// is left out, so that it can be rotated.
func (r Route) digest() [6]byte {
	var addresses []string
	for _, address := range r.Addresses {
		addresses = append(addresses, login.ReplaceAllString(strings.TrimSpace(address), "$1"))
	}
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d %q", setOf(addresses), r.Place, setOf(r.Kinds), setOf(r.Ledgers)))
	return [6]byte(sum[:])
}

func setOf[T ~string | ~int32](list []T) []T {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}
