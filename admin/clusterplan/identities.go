package clusterplan

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

func (w *writer) withdrawn() tlsauth.Withdrawn {
	return parseIdentities(w.shared.values[WithdrawnKey] + "," + strings.Join(w.Retired, ","))
}

func parseIdentities(text string) tlsauth.Withdrawn {
	list, _ := tlsauth.ParseWithdrawn(text) // it was checked when it was read
	return list
}

func (w *writer) isWithdrawn(path string) bool {
	return slices.ContainsFunc(parseIdentities(path), func(id tlsauth.Identity) bool {
		id.Cluster = w.ClusterID
		return w.withdrawn().Has(id)
	})
}

// successor returns the first of NAME, NAME-2 and so on that is not withdrawn, and is not the name
// of another host.
func (w *writer) successor(role tlsauth.Role, name string) tlsauth.Identity {
	id := tlsauth.Identity{Cluster: w.ClusterID, Role: role, Name: name}
	for n := 2; w.withdrawn().Has(id) || id.Name != name && exists(w.path(id.Name, folderFile)); n++ {
		id.Name = fmt.Sprintf("%s-%d", name, n)
	}
	return id
}

// hostIdentity returns the identity of a host's workers. A folder with a long host name gets a
// shorter name, which leaves room for a successor's number.
func (w *writer) hostIdentity(folder string) tlsauth.Identity {
	name := strings.ToLower(folder)
	if tlsauth.CheckName(name+"-999") != nil {
		name = fmt.Sprintf("%.40s-%.4x", w.Name, sha256.Sum256([]byte(name)))
	}
	return w.successor(tlsauth.Worker, name)
}

// certifyWorkers gives a folder of a host this identity. It replaces a withdrawn certificate and
// its key.
func (w *writer) certifyWorkers(host, folder string, id tlsauth.Identity) error {
	certificate, key := pki.Paths(w.path(folder), "worker")
	if old, _ := identityIn(certificate); w.withdrawn().Has(old) {
		if _, err := w.signer(certificate); err != nil {
			return err
		}
		if err := errors.Join(os.RemoveAll(key), os.Remove(certificate)); err != nil {
			return err
		}
		w.note("%s is withdrawn, so %s gets a new key and the name %s", old.Path(), folder, id.Name)
	}
	err := w.certify(folder, "worker", id.Role, id.Name, nil)
	if id, found := identityIn(certificate); found && !slices.Contains(w.Issued[host], id.Path()) {
		w.Issued[host] = append(w.Issued[host], id.Path())
	}
	return err
}

func identityIn(path string) (id tlsauth.Identity, found bool) {
	chain, err := readCertificates(path)
	if err == nil {
		id, err = tlsauth.FromCertificate(chain[0])
	}
	return id, err == nil
}

// IsOfSection reports whether ROLE/NAME is the identity of a section, which several hosts share.
func IsOfSection(id string) bool {
	role, _, _ := strings.Cut(id, "/")
	return role != tlsauth.Worker.String() && role != tlsauth.Member.String()
}

// retire adds to the identities that the plan withdraws.
func (w *writer) retire(ids []string) error {
	w.Retired = slices.Compact(slices.Sorted(slices.Values(slices.Concat(w.Retired, ids))))
	if w.HostCertificates || !slices.ContainsFunc(ids, IsOfSection) {
		return nil
	}
	_, err := w.signer("the workers' certificates") // or every later run would fail for lack of the authority
	return err
}

// sharesWithdrawal reports whether an identity is a section's, and members.toml withdraws it.
func (w *writer) sharesWithdrawal(path string) bool {
	listed := parseIdentities(w.shared.values[WithdrawnKey])
	return IsOfSection(path) && slices.ContainsFunc(listed, func(id tlsauth.Identity) bool { return id.Path() == path })
}

// checkRetired refuses the withdrawal of a section's name that the plan has withdrawn itself. The
// operator means a worker's present certificate, which would stay valid.
func (w *writer) checkRetired() error {
	i := slices.IndexFunc(w.Retired, w.sharesWithdrawal)
	if i < 0 {
		return nil
	}
	valid := slices.DeleteFunc(slices.Concat(slices.Collect(maps.Values(w.Issued))...), w.isWithdrawn)
	return fmt.Errorf("%s withdraws %s, which the plan has withdrawn already, so remove that name. "+
		"To shut out the present workers, name their certificates instead: %s",
		w.path(sharedFile), w.Retired[i], strings.Join(slices.Compact(slices.Sorted(slices.Values(valid))), ", "))
}

// findValid lists the certificates that should be withdrawn, and are not.
func (w *writer) findValid() {
	w.Exposed = map[string][]string{}
	for _, folder := range slices.Sorted(maps.Keys(w.Issued)) {
		planned := slices.ContainsFunc(w.Folders, func(f Folder) bool { return f.Name == folder })
		for _, id := range slices.DeleteFunc(slices.Clone(w.Issued[folder]), w.isWithdrawn) {
			if IsOfSection(id) && !slices.Contains(w.OfSections, id) {
				w.OfSections = append(w.OfSections, id)
			}
			if !planned && !(IsOfSection(id) && w.HostCertificates) {
				w.Exposed[folder] = append(w.Exposed[folder], id)
			}
		}
	}
	slices.Sort(w.OfSections)
}

// removeCertificate deletes a section's own certificate, once its host has one for all sections.
func (w *writer) removeCertificate(folder string) error {
	for _, name := range CertificateFiles {
		if err := w.remove(filepath.Join(folder, name)); err != nil {
			return err
		}
	}
	return nil
}
