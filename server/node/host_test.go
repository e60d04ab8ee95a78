package node

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Go reads the proxy variables once, so the members run in a process of their own.
func TestMembersIgnoreTheProxy(t *testing.T) {
	const inner = "TEST_BEHIND_A_PROXY"
	if os.Getenv(inner) == "" {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		proxy := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			t.Errorf("the proxy was asked for %s", r.Host)
			cancel()
		}))
		defer proxy.Close()
		cmd := exec.CommandContext(ctx, os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = []string{inner + "=1", "HTTPS_PROXY=" + proxy.URL, "TMPDIR=" + t.TempDir()}
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Errorf("%v: %s", err, out)
		}
		return
	}
	configs := withPeers(t)
	var listeners []net.Listener
	for i := range configs {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		_, port, err := net.SplitHostPort(l.Addr().String())
		must(t, err)
		configs[i].OperatorAddress = "LocalHost:" + port // loopback, but not exempt from proxies as "localhost" is
		listeners = append(listeners, l)
	}
	for _, l := range listeners {
		must(t, l.Close())
	}
	var members []*running
	for _, c := range configs {
		r := start(t, c)
		defer r.end(t)
		members = append(members, r)
	}
	eventually(t, "a leader asks the others how far they are, and hands over", func() bool {
		for _, r := range members {
			_, err := ballastv1.NewOperatorServiceClient(r.conn).TransferLeadership(t.Context(), &ballastv1.TransferLeadershipRequest{})
			if err == nil {
				return true
			}
		}
		return false
	})
}
