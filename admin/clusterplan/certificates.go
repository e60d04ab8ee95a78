package clusterplan

import (
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

const authorityFolder = "authority"

// AuthorityCertificate returns the path of the certificate with which a plan issues new ones.
func AuthorityCertificate(dir string) string {
	certificate, _ := pki.Paths(filepath.Join(dir, authorityFolder), "ca")
	return certificate
}

// createAuthority makes the certificate authority of a new plan. Later it may be kept offline, and
// a second one would issue certificates that no member trusts.
func (w *writer) createAuthority() error {
	present := exists(w.path(authorityFolder, "ca.key"))
	if !present && (exists(w.path(operatorFolder, "ca.crt")) || exists(w.path(w.Name+"-1", "ca.crt"))) {
		return nil
	}
	if err := w.putOnce(filepath.Join(authorityFolder, "README.md"), authorityReadme, 0o600); err != nil || present {
		return err
	}
	a, err := pki.NewAuthority(w.ClusterID, pki.DefaultAuthorityLife, w.now)
	if err != nil {
		return err
	}
	return pki.Write(w.path(authorityFolder), "ca", a.Pair())
}

// signer returns the certificate authority, which is needed for the file at path.
func (w *writer) signer(path string) (*pki.Authority, error) {
	pair, err := pki.Read(pki.Paths(w.path(authorityFolder), "ca"))
	if err != nil {
		return nil, fmt.Errorf("%s must be made or renewed, which needs the certificate authority: "+
			"put the folder named authority back into the plan's directory: %w", path, err)
	}
	return pki.LoadAuthority(pair)
}

// certify makes sure that a folder has ca.crt, FILE.key and a FILE.crt that is not about to end.
func (w *writer) certify(folder, file string, role tlsauth.Role, name string, hosts []string) error {
	certificate, key := pki.Paths(w.path(folder), file)
	trusted := filepath.Join(folder, "ca.crt")
	if exists(certificate) && exists(w.path(trusted)) {
		return w.renew(w.path(trusted), certificate, key)
	}
	a, err := w.signer(certificate)
	if err != nil {
		return err
	}
	// While the authority is replaced, a new folder must trust both, as the operator does.
	authorities, err := os.ReadFile(w.path(operatorFolder, "ca.crt"))
	if err != nil {
		authorities = a.Pair().Certificate
	}
	if err := w.putOnce(trusted, string(authorities), 0o644); err != nil || exists(certificate) {
		return err
	}
	identity := tlsauth.Identity{Cluster: w.ClusterID, Role: role, Name: name}
	pair, err := a.Issue(pki.Request{Identity: identity, Hosts: hosts, Life: pki.DefaultLife}, w.now)
	if err != nil {
		return fmt.Errorf("%s: %w", certificate, err)
	}
	w.Changed = true
	return pki.Write(w.path(folder), file, pair)
}

// renew renews a certificate that is due, with its old key.
func (w *writer) renew(trusted, certificate, key string) error {
	authorities, err := readCertificates(trusted)
	if err != nil {
		return err
	}
	old, err := readCertificates(certificate)
	if err != nil || !slices.ContainsFunc(authorities, func(a *x509.Certificate) bool { return pki.Due(old[0], a, w.now) }) {
		return err
	}
	a, err := w.signer(certificate)
	if err != nil {
		return err
	}
	if foreign := old[0].CheckSignatureFrom(a.Certificate()) != nil; foreign {
		w.note("warning: %s expires soon, and the plan's certificate authority did not issue it. Renew it with the authority that did, "+
			"or finish replacing that authority (docs/operating/certificates.md)", certificate)
		return nil
	}
	pair, err := pki.Read(certificate, key)
	if err != nil {
		return err
	}
	if pair, err = a.Renew(pair, pki.DefaultLife, w.now); err != nil {
		return fmt.Errorf("%s: %w", certificate, err)
	}
	w.Changed = true
	return pki.Replace(certificate, pair)
}

// addSharedHosts puts names into all members' certificates, and only then into the plan.
func (w *writer) addSharedHosts(hosts []string) error {
	for _, number := range w.Numbers {
		if err := w.addNames(w.MemberName(number), hosts); err != nil {
			return err
		}
	}
	for _, host := range hosts {
		if !in(w.SharedHosts...)(host) {
			w.SharedHosts = append(w.SharedHosts, host)
		}
	}
	return nil
}

// addNames issues a member's certificate again if it lacks one of the hosts. The certificate keeps
// its key and its other names.
func (w *writer) addNames(member string, hosts []string) error {
	certificate, key := pki.Paths(w.path(member), "member")
	old, err := readCertificates(certificate)
	if err != nil {
		return err
	}
	missing := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return old[0].VerifyHostname(host) == nil })
	if len(missing) == 0 {
		return nil
	}
	a, err := w.signer(certificate)
	if err != nil {
		return err
	}
	if old[0].CheckSignatureFrom(a.Certificate()) != nil {
		return fmt.Errorf("%s lacks the name %s, and the plan's certificate authority did not issue it: add the name with the authority "+
			"that did, or finish replacing that authority (docs/operating/certificates.md)", certificate, missing[0])
	}
	pair, err := pki.Read(certificate, key)
	if err != nil {
		return err
	}
	identity := tlsauth.Identity{Cluster: w.ClusterID, Role: tlsauth.Member, Name: member}
	request := pki.Request{Identity: identity, Hosts: append(pki.Hosts(old[0]), missing...), Life: pki.DefaultLife}
	if pair.Certificate, err = a.Reissue(request, pair.Key, w.now); err != nil {
		return fmt.Errorf("%s: %w", certificate, err)
	}
	w.Changed = true
	w.note("%s has a new certificate for %s", member, strings.Join(request.Hosts, ", "))
	return pki.Replace(certificate, pair)
}

func readCertificates(path string) ([]*x509.Certificate, error) {
	text, err := pki.ReadFile(path)
	if err != nil {
		return nil, err
	}
	list, err := pki.ParseCertificates(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return list, nil
}
