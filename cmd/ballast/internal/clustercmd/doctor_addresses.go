package clustercmd

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/views/doctor"
)

// attemptTimeout limits a connection and its handshake.
const attemptTimeout = 3 * time.Second

// checkAddressFlags returns a usage error unless every address is host:port.
func checkAddressFlags(addresses []string) error {
	for _, address := range addresses {
		host, port, _ := net.SplitHostPort(address) // both are empty after an error
		if _, err := strconv.ParseUint(port, 10, 16); err != nil || host == "" {
			return cli.Usagef("--address takes HOST:PORT, such as ballast.example:7431, not %q.", address)
		}
	}
	return nil
}

// tryAddresses connects as a caller would: to the members' doors, and to the named addresses.
func tryAddresses(ctx context.Context, a *cli.App, e *doctor.Evidence, named []string) ([]doctor.Attempt, error) {
	roots, err := trustedByCallers(a.CA)
	if err != nil {
		return nil, err
	}
	attempts := doctor.Doors(e)
	for _, address := range named {
		attempts = append(attempts, doctor.Attempt{Address: address})
	}
	// A member that is down may have used up the command's time.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), attemptTimeout)
	defer cancel()
	var all sync.WaitGroup
	for i := range attempts {
		all.Go(func() {
			if err := attempt(ctx, &attempts[i], roots); err != nil {
				attempts[i].Err = err.Error()
				attempts[i].Unanswered = os.IsTimeout(err) || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
			}
		})
	}
	all.Wait()
	return attempts, nil
}

// trustedByCallers returns the cluster's authorities, and those of the system, which a load
// balancer may use. It returns nil without TLS.
func trustedByCallers(caFile string) (*x509.CertPool, error) {
	if caFile == "" {
		return nil, nil
	}
	text, err := pki.ReadFile(caFile)
	if err != nil {
		return nil, err
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	roots.AppendCertsFromPEM(tlsauth.PlainPEM(text))
	return roots, nil
}

func attempt(ctx context.Context, a *doctor.Attempt, roots *x509.CertPool) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", a.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	a.Connected = true
	if roots == nil {
		return nil
	}
	host, _, _ := net.SplitHostPort(a.Address) // it was dialled
	return tls.Client(conn, &tls.Config{RootCAs: roots, ServerName: host, NextProtos: []string{"h2", "http/1.1"}}).HandshakeContext(ctx)
}
