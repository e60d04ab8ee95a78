// Package callername makes the names by which entries tell their callers, and selects by them.
// docs/reference/access.md describes the names for operators.
package callername

import (
	"errors"
	"regexp"
	"strings"
)

// Callers that have no token and no certificate.
const (
	// Anonymous is every caller of a cluster without TLS, because none can prove a name.
	Anonymous = "anonymous"
	// System is what the state machine writes into the entries that no caller asked for.
	System = "system"
	// Restore is the caller of what a restore does to the books.
	Restore = "restore"
)

// A token and a certificate may have the same name, so each kind of caller has its prefix.
const (
	tokenPrefix       = "token:"
	certificatePrefix = "cert:"
	personPrefix      = "console:"
)

// OfToken returns the caller for a token's name. For the token of a console session that is the
// person.
func OfToken(name string) string {
	if user := UserOfToken(name); user != name {
		return personPrefix + user
	}
	return tokenPrefix + name
}

// OfCertificate returns the caller for the name in a certificate.
func OfCertificate(name string) string { return certificatePrefix + name }

// Shown returns a caller for a line that people read, or "" if it would tell them nothing.
func Shown(caller string) string {
	if caller == Anonymous || caller == System {
		return ""
	}
	return caller
}

// CanBeUser reports whether a caller can be the console's user with this name. Without TLS, and
// before cluster version 4, any caller can.
func CanBeUser(caller, user string) bool {
	return caller == "" || caller == Anonymous || caller == personPrefix+user || caller == tokenPrefix+user
}

// Filter selects callers. The zero value selects all.
type Filter struct{ prefix, name string }

var filterText = regexp.MustCompile(`^(` + tokenPrefix + `|` + certificatePrefix + `|` + personPrefix + `)?([a-z0-9._@+-]{1,63})$`)

// ParseFilter reads a whole caller, such as "token:shop", or only its name, which selects callers
// of every kind. The token of a console session selects its person. The error does not repeat the
// text, which may be a token's secret.
func ParseFilter(text string) (Filter, error) {
	parts := filterText.FindStringSubmatch(text)
	if parts == nil {
		return Filter{}, errors.New("want a name in lower case, such as shop, token:shop, cert:billing or console:anna. " +
			"For a token, give its name (ballast token list), not its secret")
	}
	f := Filter{prefix: parts[1], name: parts[2]}
	if user := UserOfToken(f.name); user != f.name && (f.prefix == "" || f.prefix == tokenPrefix) {
		return Filter{prefix: personPrefix, name: user}, nil
	}
	return f, nil
}

// Selects reports whether the filter selects an entry with this caller.
func (f Filter) Selects(caller string) bool {
	if f.name == "" {
		return true
	}
	end := strings.IndexByte(caller, ':') + 1 // of the prefix
	return caller[end:] == f.name && (f.prefix == "" || caller[:end] == f.prefix)
}
