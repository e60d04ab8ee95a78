package clusterplan

import (
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/internal/workerkind"
)

// recordHolders notes which folders have which workers' certificates. A folder stays noted after
// its worker has moved, because a dead host keeps the certificate.
func (w *writer) recordHolders() {
	var unknown []string
	if w.Holders == nil { // a plan from before 0.9.0 does not say what its former hosts had
		w.Holders = map[string][]string{}
		for _, former := range w.Former {
			unknown = append(unknown, w.MemberName(former.Number))
		}
		for _, number := range w.Numbers {
			if !exists(w.path(w.MemberName(number), folderFile)) {
				unknown = append(unknown, w.MemberName(number))
			}
		}
	}
	paths, _ := fs.Glob(os.DirFS(w.out), w.Name+"-*/workers/*/worker.crt") // the pattern is valid
	for _, path := range paths {
		id, found := identityIn(w.path(path))
		holder, _, _ := strings.Cut(path, "/")
		for _, folder := range append(unknown, holder) {
			if found && !slices.Contains(w.Holders[folder], id.Path()) {
				w.Holders[folder] = append(w.Holders[folder], id.Path())
			}
		}
	}
}

func identityIn(path string) (id tlsauth.Identity, found bool) {
	chain, err := readCertificates(path)
	if err == nil {
		id, err = tlsauth.FromCertificate(chain[0])
	}
	return id, err == nil
}

// exposed returns the workers' identities that are not withdrawn, by the folders that had them and
// have left the plan.
func (w *writer) exposed() map[string][]string {
	exposed := map[string][]string{}
	for folder, held := range w.Holders {
		for _, id := range parseIdentities(strings.Join(held, ",")) {
			if !w.withdrawn().Has(id) && !slices.ContainsFunc(w.Folders, func(f Folder) bool { return f.Name == folder }) {
				exposed[folder] = append(exposed[folder], id.Path())
			}
		}
	}
	return exposed
}

// retire adds to the retired identities. An operator who withdraws a retired name means the worker
// of that name, so its present certificate is retired too.
func (w *writer) retire(ids []string) error {
	for _, k := range workerkind.Kinds {
		name, earlier := w.workerName(k)
		for _, id := range parseIdentities(w.shared.values[WithdrawnKey]) {
			if i := slices.Index(w.Retired, id.Path()); i >= 0 && slices.Contains(earlier, id.Path()) {
				w.Retired = slices.Delete(w.Retired, i, i+1)
				ids = append(ids, k.Role.String()+"/"+name)
			}
		}
	}
	if len(ids) == 0 {
		return nil
	}
	w.Retired = slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.Retired, ids))))
	_, err := w.signer("the workers' certificates") // or every later run would fail for lack of the authority
	return err
}

// Succession says that the sinks of one kind pass to a new certificate.
type Succession struct {
	Kind string
	// From has the withdrawn identities, as ROLE/NAME. To is the new certificate's name.
	From []string
	To   string
}

func (w *writer) successions() (all []Succession) {
	for _, k := range workerkind.Kinds {
		if name, earlier := w.workerName(k); k.HasPosition && len(earlier) > 0 {
			all = append(all, Succession{Kind: k.Name, From: earlier, To: name})
		}
	}
	return all
}
