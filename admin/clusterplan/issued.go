package clusterplan

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/tlsauth"
)

// issuedFile lists the identities that ballast certs issue has made with the plan's authority.
const issuedFile = "issued.txt"

// RecordIssued remembers an identity, if the authority's directory belongs to a plan.
func RecordIssued(authority string, id tlsauth.Identity) error {
	w := writer{out: filepath.Join(authority, "..")}
	if !exists(w.path(planFile)) {
		return nil
	}
	return w.put(issuedFile, strings.Join(append(w.issued(), id.Path()), "\n")+"\n", 0o600)
}

func (w *writer) issued() []string {
	text, _ := os.ReadFile(w.path(issuedFile)) // without the file, every name causes a warning
	return strings.Fields(string(text))
}

// warnOfUnknownWithdrawals names the withdrawn identities that may be misspelt.
func (w *writer) warnOfUnknownWithdrawals() {
	known := append(w.issued(), "operator/operator")
	for _, former := range w.Former {
		known = append(known, "member/"+w.MemberName(former.Number))
	}
	for _, number := range w.Numbers {
		known = append(known, "member/"+w.MemberName(number))
	}
	known = slices.Concat(known, w.Retired, slices.Concat(slices.Collect(maps.Values(w.Issued))...))
	for _, id := range w.withdrawn() {
		if !slices.Contains(known, id.Path()) {
			w.note("warning: %s is withdrawn, but %s lists no such certificate. Check the spelling. "+
				"If the name is right, add the line %[1]s to %[3]s",
				id.Path(), issuedFile, w.path(issuedFile))
		}
	}
}
