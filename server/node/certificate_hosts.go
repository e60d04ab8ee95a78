package node

import (
	"net"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config"
)

// ownHosts returns the hosts that a member's certificate must list. Beside other hosts, a loopback
// address is only a default that was left in place.
func ownHosts(c config.Config) (hosts []string) {
	for _, address := range []string{c.MemberAddress, c.ClientAddress, c.OperatorAddress} {
		if host := hostOf(address); host != "" && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	isLocal := func(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
	if remote := slices.DeleteFunc(slices.Clone(hosts), isLocal); len(remote) > 0 {
		return remote
	}
	return hosts
}

func hostOf(address string) string {
	host, _, _ := net.SplitHostPort(address) // config.Load has checked it
	return host
}

// CheckHosts returns a *config.Error unless the certificate lists the hosts of a member's
// addresses. A start does not check that: the cluster may still reach the member at its earlier
// address, and a running member loads a corrected certificate by itself.
func CheckHosts(store *tlsauth.Store, c config.Config) error {
	if err := store.CheckHosts(ownHosts(c)); err != nil {
		return &config.Error{Problems: []string{"tls_certificate: " + err.Error()}}
	}
	return nil
}

// certificateConditions reports certificate files that the member refuses, and names that its
// certificates lack.
func (p *process) certificateConditions() (found []conditions.Condition) {
	if p.TLS == nil {
		return nil
	}
	expired := p.timeOfDay().After(p.TLS.Chain().FirstToEnd().NotAfter) // it has a condition of its own
	if err := p.TLS.Refusal(); err != nil && !expired {
		found = append(found, conditions.CertificateFiles.New("%s", shown(err.Error())))
	}
	if names := p.TLS.MissingNames(); len(names) > 0 {
		found = append(found, conditions.CertificateNames.New("its certificate lacks %s", strings.Join(names, " and ")))
	}
	if http := p.Config.HTTPCertificate; http != nil {
		if names := http.MissingNames(p.TLS); len(names) > 0 {
			found = append(found, conditions.CertificateNames.New("the certificate of its HTTP port lacks %s", strings.Join(names, " and ")))
		}
	}
	return found
}
