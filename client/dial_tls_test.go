package client

import (
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"uuid"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// The certificate behind a Unix socket needs the name unix, as released clients expect.
func TestTLSNameOfASocket(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	id, dir := uuid.New(), t.TempDir()
	t.Chdir(dir)
	authority, err := pki.NewAuthority(id, time.Hour, time.Now())
	must(err)
	must(pki.Write(dir, "ca", authority.Pair()))
	ca, _ := pki.Paths(dir, "ca")
	for host, want := range map[string]string{"unix": "unknown service", "localhost": "not unix"} {
		identity := tlsauth.Identity{Cluster: id, Role: tlsauth.Member, Name: host}
		pair, err := authority.Issue(pki.Request{Identity: identity, Hosts: []string{host}, Life: time.Hour}, time.Now())
		must(err)
		must(pki.Write(dir, host, pair))
		certificate, key := pki.Paths(dir, host)
		member, err := tlsauth.Open(tlsauth.Files{CA: ca, Certificate: certificate, Key: key}, nil)
		must(err)
		listener, err := net.Listen("unix", host)
		must(err)
		server := grpc.NewServer(grpc.Creds(member.Server(nil, func(net.Conn, error) {})))
		go server.Serve(listener) //nolint:errcheck // it ends with Stop
		defer server.Stop()
		for _, endpoint := range []string{"unix:" + host, "unix:" + filepath.Join(dir, host)} {
			c, err := New([]string{endpoint}, WithTLS(ca, certificate, key))
			must(err)
			defer c.Close()
			if _, err := c.Operator().Status(t.Context(), endpoint); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: %v, want %q", endpoint, err, want)
			}
		}
	}
}
