package postgres

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

// The system trusts the server's certificate, but the certificate is for another host.
func TestVerifyCARefusesAnotherHostsPublicCertificate(t *testing.T) {
	other := httptest.NewTLSServer(nil) // its certificate does not list localhost
	other.Close()
	home := t.TempDir()
	roots := filepath.Join(home, "roots.pem")
	testcheck.Must(t, os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: other.Certificate().Raw}), 0o600))
	t.Setenv("SSL_CERT_FILE", roots)
	t.Setenv("HOME", home)
	t.Setenv("PGSSLROOTCERT", "")

	port := serveHandshakes(t, &tls.Config{Certificates: other.TLS.Certificates})
	_, err := Connect(t.Context(), fmt.Sprintf("host=localhost port=%d user=books sslmode=verify-ca", port))
	if _, refused := errors.AsType[x509.HostnameError](err); !refused {
		t.Errorf("the host's name was not checked: %v", err)
	}
}

// serveHandshakes begins TLS as PostgreSQL does, and then hangs up.
func serveHandshakes(t *testing.T, config *tls.Config) (port int) {
	const sslRequestBytes = 8
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	testcheck.Must(t, err)
	var serving sync.WaitGroup
	t.Cleanup(func() {
		listener.Close()
		serving.Wait()
	})
	serving.Go(func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			// The client reports every failure of these steps.
			_, _ = io.CopyN(io.Discard, conn, sslRequestBytes)
			_, _ = io.WriteString(conn, "S")
			_ = tls.Server(conn, config).HandshakeContext(t.Context())
			conn.Close()
		}
	})
	return listener.Addr().(*net.TCPAddr).Port
}
