package clusterplan

import (
	"cmp"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

const (
	authorityFolder    = "authority"
	day                = 24 * time.Hour
	maxCertificateDays = int(pki.DefaultAuthorityLife / day)
)

// life returns how long a new certificate lasts.
func (p Plan) life() time.Duration {
	return cmp.Or(time.Duration(p.CertificateDays)*day, pki.DefaultLife)
}

func (w *writer) hasAuthority() bool { return exists(w.path(authorityFolder, "ca.key")) }

// createAuthority makes the certificate authority of a new plan. Later it may be kept offline, and
// a second one would issue certificates that no member trusts.
func (w *writer) createAuthority() error {
	present := w.hasAuthority()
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
	pair, err := a.Issue(pki.Request{Identity: identity, Hosts: hosts, Life: w.life()}, w.now)
	if err != nil {
		return fmt.Errorf("%s: %w", certificate, err)
	}
	w.Changed = true
	return pki.Write(w.path(folder), file, pair)
}

// renew renews a certificate with its old key. It leaves a certificate that would gain at most a
// day, so that a repeated run changes nothing.
func (w *writer) renew(trusted, certificate, key string) error {
	authorities, err := readCertificates(trusted)
	if err != nil {
		return err
	}
	chain, err := readCertificates(certificate)
	if err != nil {
		return err
	}
	old := chain[0]
	due := slices.ContainsFunc(authorities, func(a *x509.Certificate) bool { return pki.Due(old, a, w.now) })
	due = due || w.now.Before(old.NotBefore) && w.hasAuthority() // a clock that was ahead has dated it
	gains := slices.ContainsFunc(authorities, func(a *x509.Certificate) bool {
		return min(a.NotAfter.Sub(old.NotAfter), w.now.Add(w.life()).Sub(old.NotAfter)) > day
	})
	if !due && !gains {
		return nil
	}
	a, err := w.signer(certificate)
	switch foreign := err == nil && old.CheckSignatureFrom(a.Certificate()) != nil; {
	case foreign && due:
		w.note("warning: %s expires soon, and the plan's certificate authority did not issue it. Renew it with the authority that did, "+
			"or finish replacing that authority (docs/operating/certificates.md)", certificate)
		return nil
	case foreign:
		return nil
	case !due && (err != nil || !w.renewAll):
		if w.Renewable.IsZero() || old.NotAfter.Before(w.Renewable) {
			w.Renewable = old.NotAfter
		}
		return nil
	case err != nil:
		return err
	}
	pair, err := pki.Read(certificate, key)
	if err != nil {
		return err
	}
	if pair, err = a.Renew(pair, max(w.life(), old.NotAfter.Sub(w.now)), w.now); err != nil {
		return fmt.Errorf("%s: %w", certificate, err)
	}
	w.Changed = true
	return pki.Replace(certificate, pair)
}

// NotRenewed returns the warning for a plan that lacks its authority, or "" if none is needed.
func (r Result) NotRenewed() string {
	if r.HasAuthority || r.Renewable.IsZero() {
		return ""
	}
	return fmt.Sprintf("warning: no certificate was renewed, and the first expires on %s. "+
		"Put the folder named authority back into the plan, and repeat this command", r.Renewable.UTC().Format(time.DateOnly))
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
	request := pki.Request{Identity: identity, Hosts: append(pki.Hosts(old[0]), missing...), Life: w.life()}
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
