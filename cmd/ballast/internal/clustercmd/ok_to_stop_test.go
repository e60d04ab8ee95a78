package clustercmd

import (
	"crypto/tls"
	"net/http/httptest"
	"testing"

	"google.golang.org/grpc/credentials"

	"github.com/ballastdb/ballast/client"
)

// A rollout passes if the cluster is down. A cluster whose certificate is not trusted is not down.
func TestAnUntrustedMemberIsNotDown(t *testing.T) {
	server := httptest.NewTLSServer(nil)
	defer server.Close()
	untrusting := client.WithTransportCredentials(credentials.NewTLS(&tls.Config{MinVersion: tls.VersionTLS13}))
	ask := func() client.MemberStatus {
		c, err := client.New([]string{server.Listener.Addr().String()}, untrusting)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		return c.Operator().StatusOfAll(t.Context())[0]
	}
	if m := ask(); !rejects(m) {
		t.Errorf("an untrusted member counts as down: %v", m.Err)
	}
	server.Close()
	if m := ask(); rejects(m) {
		t.Errorf("a stopped member counts as running: %v", m.Err)
	}
}
