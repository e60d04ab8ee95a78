package store

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/ballastdb/ballast/internal/testing/testcheck"
)

func TestABucketHasItsOwnProxyAndAuthority(t *testing.T) {
	var requests atomic.Int32
	handler := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) })
	proxy, bucket := httptest.NewServer(handler), httptest.NewTLSServer(handler)
	defer proxy.Close()
	defer bucket.Close()
	authority := filepath.Join(t.TempDir(), "ca.pem")
	testcheck.Must(t, os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: bucket.Certificate().Raw}), 0o600))
	for _, env := range []map[string]string{
		{"AWS_ENDPOINT_URL": "http://store.invalid", "http_proxy": proxy.URL},
		{"AWS_ENDPOINT_URL": bucket.URL, "SSL_CERT_FILE": authority},
	} {
		env["AWS_ACCESS_KEY_ID"], env["AWS_SECRET_ACCESS_KEY"] = "id", "secret"
		s, err := Open("s3://backups", func(name string) (string, bool) { return env[name], env[name] != "" })
		testcheck.Must(t, err)
		if err := s.Create(t.Context(), "a", nil); err != nil || requests.Swap(0) != 1 {
			t.Errorf("%v: %v", env, err)
		}
	}
}
