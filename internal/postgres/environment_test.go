package postgres

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func environmentOf(own map[string]string) Environment {
	return func(name string) string {
		if value, set := own[name]; set {
			return value
		}
		return os.Getenv(name)
	}
}

func describe(c *pgx.ConnConfig, err error) string {
	if err != nil {
		return err.Error()
	}
	text := fmt.Sprintln(c.Host, c.Port, c.User, c.Password, c.Database, c.RuntimeParams, c.ConnectTimeout, c.TLSConfig != nil)
	for _, other := range c.Fallbacks {
		text += fmt.Sprintln(other.Host, other.Port, other.TLSConfig != nil)
	}
	return text
}

func TestVariablesMeanWhatTheyMeanForAProcess(t *testing.T) {
	own := map[string]string{
		"PGHOST": "env.test", "PGPORT": "6000", "PGUSER": "env", "PGPASSWORD": `a 'b' \ +&=%40`, "PGDATABASE": "of env",
		"PGSSLMODE": "require", "PGOPTIONS": "-c a=b", "PGCONNECT_TIMEOUT": "7",
	}
	got := map[string]string{}
	for _, connect := range []string{
		"application_name=a", "host=a,b user=me dbname=books sslmode=disable", "port=1 database=books", "port=nonsense",
		"postgres://", "postgres://a", "postgresql://me@a:1/books", "postgres://:1", "postgres://[::1]/?sslmode=disable&user=me",
		"postgres://a,b/books", "postgres://a:1,b", "postgres:///books?host=/run/postgresql&port=2",
	} {
		got[connect] = describe(environmentOf(own).Config(connect))
	}
	for name, value := range own {
		t.Setenv(name, value)
	}
	for connect, got := range got {
		if want := describe(Environment(nil).Config(connect)); got != want {
			t.Errorf("%s:\ngot  %swant %s", connect, got, want)
		}
	}
}

func TestAWorkerTrustsItsOwnAuthority(t *testing.T) {
	// Another test makes the whole process trust the certificate of httptest.
	public, key, err := ed25519.GenerateKey(nil)
	testcheck.Must(t, err)
	template := &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	testcheck.Must(t, err)
	server := httptest.NewUnstartedServer(nil)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}}}
	server.StartTLS()
	defer server.Close()
	file := filepath.Join(t.TempDir(), "ca.pem")
	testcheck.Must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate}), 0o600))
	handshake := func(own map[string]string, connect string) error {
		config, err := environmentOf(own).Config(connect)
		testcheck.Must(t, err)
		conn, err := tls.Dial("tcp", server.Listener.Addr().String(), config.TLSConfig)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	own := map[string]string{"SSL_CERT_FILE": file}
	for _, mode := range []string{"sslmode=verify-full", "sslmode=verify-ca", "sslrootcert=system"} {
		if err := handshake(own, "host=127.0.0.1 "+mode); err != nil {
			t.Errorf("%s: %v", mode, err)
		}
		if handshake(nil, "host=127.0.0.1 "+mode) == nil {
			t.Errorf("%s: another worker trusts the authority too", mode)
		}
		if err := handshake(own, "host=other.test "+mode); err == nil || !strings.Contains(err.Error(), "other.test") {
			t.Errorf("%s with a wrong name: %v", mode, err)
		}
	}
}
