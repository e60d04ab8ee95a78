package node

import (
	"net"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/internal/conditions"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/server/config"
	"github.com/ballastdb/ballast/server/datadir"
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
// addresses.
func CheckHosts(store *tlsauth.Store, c config.Config) error { return checkHosts(store, ownHosts(c)) }

// checkReachable returns a *config.Error if the certificate would cut a member off from the others.
// If it lacks any other host, the member starts and reports that, because it can still vote.
func checkReachable(store *tlsauth.Store, c config.Config, dir *datadir.Dir) error {
	if peers, _ := dir.Peers(); len(peers) == 0 && len(c.Peers) == 0 { // a damaged list must not prevent a start
		return nil
	}
	return checkHosts(store, []string{hostOf(c.MemberAddress)})
}

func checkHosts(store *tlsauth.Store, hosts []string) error {
	if err := store.CheckHosts(hosts); err != nil {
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
