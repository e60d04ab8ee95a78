package clusterapply

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/ballastdb/ballast/admin/clusterplan"
	"github.com/ballastdb/ballast/admin/hostinstall"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// Files in a member's folder.
const (
	authorityFile   = "ca.crt"
	certificateFile = "member.crt"
	keyFile         = "member.key"
)

// withdrawnIn returns the identities of this cluster that a configuration withdraws, as ROLE/NAME.
func (r *Run) withdrawnIn(config map[string]string) (ids []string) {
	list, _ := tlsauth.ParseWithdrawn(config[clusterplan.WithdrawnKey]) // the plan or the member has checked it
	for _, id := range list {
		id.Cluster = r.Plan.ClusterID
		if list.Has(id) {
			ids = append(ids, id.Path())
		}
	}
	return ids
}

// checkWithdrawn refuses to shut out this command or a planned member that answers. It also refuses
// to lift a withdrawal without consent.
func (r *Run) checkWithdrawn(context.Context) error {
	withdrawn := r.withdrawnIn(r.hosts[0].source.Config())
	needed := []string{r.operator.Identity().Path()}
	for _, h := range r.members() {
		if !h.ready() { // such a host gets at most further withdrawals
			continue
		}
		needed = append(needed, "member/"+h.name)
		for _, id := range append(r.withdrawnIn(h.Installed.Config()), r.withdrawnIn(h.runningConfig())...) {
			if !slices.Contains(withdrawn, id) && !slices.Contains(r.Readmit, id) {
				return fmt.Errorf("%s is withdrawn on %s, but this plan would admit it again: add it to %s in members.toml. "+
					"To lift the withdrawal, add --readmit %[1]s", id, h.name, clusterplan.WithdrawnKey)
			}
		}
	}
	for _, id := range needed {
		if slices.Contains(withdrawn, id) {
			return fmt.Errorf("the plan withdraws the certificate of %s, but still uses it: replace that host or certificate first", id)
		}
	}
	return nil
}

// checkTrust makes sure that members and this command trust each other before, during and after the
// run. Open connections would hide a mistake until all members have it.
func (r *Run) checkTrust(context.Context) error {
	chains := map[string][]*x509.Certificate{"the plan's operator": r.operator.Chain()}
	authorities := map[string][]*x509.Certificate{"the plan's operator": r.operator.Authorities()}
	add := func(name string, s hostinstall.Source) {
		if chain := certificatesIn(s, certificateFile); len(chain) > 0 {
			chains[name], authorities[name] = chain, certificatesIn(s, authorityFile)
		}
	}
	for _, h := range r.members() {
		add("the planned "+h.name, h.source)
		if h.examined != nil {
			add("the running "+h.name, h.Installed)
		}
		if own := certificatesIn(h.source, certificateFile); len(own) > 0 && own[0].VerifyHostname(h.source.Folder.Host) != nil {
			return fmt.Errorf("%s/%s does not name its host: issue it with --host %s", h.name, certificateFile, h.source.Folder.Host)
		}
		r.warnOfHTTPCertificate(h)
	}
	for owner, chain := range chains {
		for peer, roots := range authorities {
			if !trusts(roots, chain) {
				return fmt.Errorf("%s would not trust the certificate of %s: replace an authority in three steps, and apply each "+
					"(docs/operating/certificates.md)", peer, owner)
			}
		}
	}
	return nil
}

// warnOfHTTPCertificate names the hosts at which callers will begin to get the certificate for
// browsers, instead of the member's certificate.
func (r *Run) warnOfHTTPCertificate(h *host) {
	const key = "http_tls_certificate"
	covers := func(s hostinstall.Source, file, name string) bool {
		chain := certificatesIn(s, file)
		return len(chain) > 0 && chain[0].VerifyHostname(name) == nil
	}
	web := filepath.Join(clusterplan.FilesFolder, filepath.Base(h.source.Config()[key]))
	for _, name := range append([]string{h.source.Folder.Host}, r.Plan.SharedHosts...) {
		isNew := h.HasData && (h.Installed.Config()[key] == "" || !covers(h.Installed, certificateFile, name))
		if isNew && covers(h.source, web, name) {
			r.Say(fmt.Sprintf("warning: %s on %s names %s, so HTTP callers and proxies that use this name will fail if they trust only ca.crt. "+
				"First give them the new authority, or use a certificate for another name", key, h.name, name))
		}
	}
}

// trusts checks only the issuer, because a run also renews expired certificates.
func trusts(roots, chain []*x509.Certificate) bool {
	_, err := chain[0].Verify(x509.VerifyOptions{Roots: poolOf(roots), Intermediates: poolOf(chain)})
	_, unknown := errors.AsType[x509.UnknownAuthorityError](err)
	return !unknown
}

// membersTrust reports whether all installed members trust the issuer of a chain.
func (r *Run) membersTrust(chain []*x509.Certificate) bool {
	return len(chain) > 0 && !slices.ContainsFunc(r.members(), func(h *host) bool {
		return h.isOurs() && !trusts(certificatesIn(h.Installed, authorityFile), chain)
	})
}

func identityIn(s hostinstall.Source, file string) (id tlsauth.Identity, found bool) {
	chain := certificatesIn(s, file)
	if len(chain) == 0 {
		return id, false
	}
	id, err := tlsauth.FromCertificate(chain[0])
	return id, err == nil
}

func certificatesIn(s hostinstall.Source, file string) []*x509.Certificate {
	list, _ := pki.ParseCertificates(s.Files[file]) // the member's own check reports a broken file
	return list
}

func poolOf(list []*x509.Certificate) *x509.CertPool {
	pool := x509.NewCertPool()
	for _, c := range list {
		pool.AddCert(c)
	}
	return pool
}
