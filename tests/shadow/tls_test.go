package shadowtests

import (
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/tests/internal/shadowtest"
)

// loopbackCertificate writes a certificate for 127.0.0.1 that is its own authority, and its key.
func loopbackCertificate(t *testing.T) (certificate, key string) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	testcheck.Must(t, err)
	write := func(kind string, der []byte) string {
		path := filepath.Join(t.TempDir(), "pem")
		testcheck.Must(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
		return path
	}
	return write("CERTIFICATE", server.Certificate().Raw), write("PRIVATE KEY", der)
}

func TestRedisWithTLSAndAPrivateAuthority(t *testing.T) {
	certificate, key := loopbackCertificate(t)
	port, err := childproc.FreePorts(1)
	testcheck.Must(t, err)
	shop := newShop(t, "--tls-port", fmt.Sprint(port), "--tls-cert-file", certificate, "--tls-key-file", key, "--tls-auth-clients", "no")
	flags := []string{"--redis", fmt.Sprint("rediss://127.0.0.1:", port), "--match", "balance:*"}
	t.Setenv("SSL_CERT_FILE", certificate)
	s := shadowtest.Start(t, programs(t), flags...)
	shop.moves("ann", -1, "debit", 1, "order-1")
	if r := finds(t, s); r.Compared != 1 {
		t.Fatalf("%+v", r)
	}
	t.Setenv("SSL_CERT_FILE", "")
	says(t, s, append([]string{"shadow", "run", "--dir", "other"}, flags...), 1, "unknown authority")
}
