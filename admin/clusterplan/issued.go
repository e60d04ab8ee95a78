package clusterplan

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/workerkind"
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
	for _, k := range workerkind.Kinds {
		_, earlier := w.workerName(k)
		known = append(known, earlier...)
	}
	for _, id := range w.withdrawn() {
		if !slices.Contains(known, id.Path()) {
			w.note("warning: %s is withdrawn, but %s lists no such certificate. Check the spelling. "+
				"If the name is right, add the line %[1]s to %[3]s",
				id.Path(), issuedFile, w.path(issuedFile))
		}
	}
}

func (w *writer) withdrawn() tlsauth.Withdrawn {
	return parseIdentities(w.shared.values[WithdrawnKey] + "," + strings.Join(w.Retired, ","))
}

func parseIdentities(text string) tlsauth.Withdrawn {
	list, _ := tlsauth.ParseWithdrawn(text) // it was checked when it was read
	return list
}

// workerName returns the first of topup, topup-2 and so on that is not withdrawn, and the
// identities before it.
func (w *writer) workerName(k workerkind.Kind) (name string, earlier []string) {
	id := tlsauth.Identity{Cluster: w.ClusterID, Role: k.Role, Name: k.Service}
	for w.withdrawn().Has(id) {
		earlier = append(earlier, id.Path())
		id.Name = fmt.Sprintf("%s-%d", k.Service, len(earlier)+1)
	}
	return id.Name, earlier
}

// certifyWorker also replaces a withdrawn certificate and its key. That is the only way to shut out
// a lost host's worker, because a worker has one name on all hosts.
func (w *writer) certifyWorker(folder string, k workerkind.Kind) error {
	name, _ := w.workerName(k)
	certificate, key := pki.Paths(w.path(folder), "worker")
	if old, _ := identityIn(certificate); w.withdrawn().Has(old) {
		if _, err := w.signer(certificate); err != nil {
			return err
		}
		if err := errors.Join(os.RemoveAll(key), os.Remove(certificate)); err != nil {
			return err
		}
		w.note("%s is withdrawn, so %s gets a new key and the name %s", old.Path(), folder, name)
		if k.HasPosition {
			w.note("without ballast cluster apply, the sink sends nothing until you run ballast sink set NAME --owner %s", name)
		}
	}
	return w.certify(folder, "worker", k.Role, name, nil)
}
