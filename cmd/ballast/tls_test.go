package main

import (
	"errors"
	"net"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"
	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/cmd/ballast/internal/cli"
	"github.com/ballastdb/ballast/internal/pki"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/access"
)

// readerToken is the only token that the member of startSecured accepts.
const readerToken = "ballast_reads"

// startSecured starts a member with a certificate for 127.0.0.1. The function that it returns
// issues a certificate, and returns the flags --ca, --cert and --key for it.
func startSecured(t *testing.T) (*session, func(tlsauth.Role, ...string) []string) {
	dir, cluster := t.TempDir(), uuid.New()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	authority, err := pki.NewAuthority(cluster, time.Hour, time.Now())
	must(err)
	must(pki.Write(dir, "ca", authority.Pair()))
	issue := func(role tlsauth.Role, hosts ...string) []string {
		pair, err := authority.Issue(pki.Request{
			Identity: tlsauth.Identity{Cluster: cluster, Role: role, Name: role.String()}, Hosts: hosts, Life: time.Hour,
		}, time.Now())
		must(err)
		must(pki.Write(dir, role.String(), pair))
		certificate, key := pki.Paths(dir, role.String())
		return []string{"--ca", dir + "/ca.crt", "--cert", certificate, "--key", key}
	}
	issue(tlsauth.Member, "127.0.0.1")
	store, err := tlsauth.Open(tlsauth.Files{CA: dir + "/ca.crt", Certificate: dir + "/member.crt", Key: dir + "/member.key"}, nil)
	must(err)

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(err)
	f := &fakeCluster{
		ledgers: []*ballastv1.Ledger{{Name: "usd", Asset: "USD", Scale: 2}}, accounts: map[string]*ballastv1.Account{},
		results: map[string]*ballastv1.Result{},
	}
	f.open("alice", 100, 0)
	guard := access.NewGuard(hclog.NewNullLogger())
	guard.Bearers(func(secret string) (access.Bearer, error) {
		if secret != readerToken {
			return access.Bearer{}, errors.New("this token is unknown")
		}
		return access.Bearer{Role: tlsauth.Reader, Name: access.TokenName + "x"}, nil
	})
	server := grpc.NewServer(append(guard.ServerOptions(), grpc.Creds(store.Server(nil, guard.Refused)))...)
	ballastv1.RegisterMoneyServiceServer(server, f)
	ballastv1.RegisterOperatorServiceServer(server, f)
	ended := make(chan struct{})
	go func() { defer close(ended); _ = server.Serve(l) }()
	t.Cleanup(func() { server.Stop(); <-ended })

	return &session{t: t, endpoint: l.Addr().String()}, issue
}

// A certificate that this machine rejects is not reported as a dead cluster.
func TestRejectedCertificate(t *testing.T) {
	s, issue := startSecured(t)
	_, foreign := startSecured(t)
	for says, flags := range map[string][]string{
		"does not match":    append(issue(tlsauth.Operator), "--endpoints", strings.Replace(s.endpoint, "127.0.0.1", "localhost", 1)),
		"unknown authority": foreign(tlsauth.Operator),
	} {
		for _, command := range []string{"status", "doctor"} {
			r := s.run(append(flags, command)...)
			if text := r.out + r.err; r.code != cli.ExitUnavailable || !strings.Contains(text, says) ||
				!strings.Contains(text, "may be fine") || strings.Contains(text, "quorum-lost") {
				t.Errorf("%s does not say %q: %+v", command, says, r)
			}
		}
	}
}

// A caller with the wrong role, or without a certificate, is told so.
func TestRefusedByRole(t *testing.T) {
	s, issue := startSecured(t)
	reader, writer := issue(tlsauth.Reader), issue(tlsauth.Writer)
	s.must(append(reader, "account", "get", "alice")...)
	s.must(append(writer, "credit", "alice", "1")...)
	for _, tt := range []struct {
		args []string
		code int
		says string
	}{
		{append(reader, "credit", "alice", "1"), cli.ExitFailed, "needs the role writer, and this certificate belongs to reader reader"},
		{append(writer, "settings", "set", "id_window=2h"), cli.ExitFailed, "needs the role operator"},
	} {
		if r := s.run(tt.args...); r.code != tt.code || !strings.Contains(r.err, tt.says) {
			t.Errorf("%q: exit %d, want %d, and %q in: %s", tt.args, r.code, tt.code, tt.says, r.err)
		}
	}
	s.waitsInVain("If the members require TLS, set BALLAST_CA", "account", "get", "alice")
}
