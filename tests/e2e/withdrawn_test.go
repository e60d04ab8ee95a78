package e2e

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/ballastdb/ballast/internal/durable"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// withdrawCertificates replaces the list in a member's configuration file.
func withdrawCertificates(t *testing.T, m *testcluster.Member, list string) {
	t.Helper()
	path := filepath.Join(m.Dir, "ballastd.toml")
	file, err := os.ReadFile(path)
	must(t, err)
	file = regexp.MustCompile(`withdrawn_certificates.*\n`).ReplaceAll(file, nil)
	must(t, durable.WriteFile(path, fmt.Appendf(file, "withdrawn_certificates = %q\n", list), 0o600))
}

func isWithdrawn(err error) bool {
	return status.Code(err) == codes.Unauthenticated && strings.Contains(err.Error(), "withdrawn")
}

func TestAWithdrawnCertificateOpensNoPort(t *testing.T) {
	t.Parallel()
	p, ctx := openPorts(t, 1)
	m, pid := p.member, p.member.PID()
	token := p.token(ctx, "made-by-anna", "reader")
	anna := p.showing(p.issue(tlsauth.Operator, "anna"))
	anna.ClientSessionCache = tls.NewLRUClientSessionCache(8) // she would resume a session if she could
	askStatus := func(ctx context.Context, address string, config *tls.Config) error {
		_, err := ballastv1.NewOperatorServiceClient(p.grpc(address, config)).Status(ctx, &ballastv1.StatusRequest{})
		return err
	}
	must(t, askStatus(ctx, m.OperatorAddress, anna))
	watch := func(config *tls.Config) ballastv1.MoneyService_WatchClient {
		feed, err := ballastv1.NewMoneyServiceClient(p.grpc(m.ClientAddress, config)).Watch(ctx, &ballastv1.WatchRequest{})
		must(t, err)
		_, err = feed.Recv()
		must(t, err)
		return feed
	}
	annas, namesakes := watch(anna), watch(p.showing(p.issue(tlsauth.Reader, "anna")))
	profile, err := tls.Dial("tcp", m.OperatorAddress, anna)
	must(t, err)
	defer profile.Close()
	_, err = io.WriteString(profile, "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\nGET /debug/pprof/heap?seconds=600 HTTP/1.1\r\nHost: x\r\n\r\n")
	must(t, errors.Join(err, profile.SetDeadline(time.Now().Add(45*time.Second))))
	_, err = profile.Read(make([]byte, 1))
	must(t, err)

	withdrawCertificates(t, m, "writer/shop, operator/anna") // without a signal, as in Kubernetes
	if _, err := io.ReadAll(profile); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal("her profile goes on")
	}
	for err = nil; err == nil; {
		_, err = annas.Recv()
	}
	if status.Code(err) != codes.Unavailable {
		t.Errorf("her feed ended with %v", err)
	}
	_, err = p.operator.Credit(ctx, "in-usd", 4711)
	must(t, err)
	for credited := false; !credited; {
		news, err := namesakes.Recv()
		must(t, err)
		credited = strings.Contains(news.String(), "4711")
	}

	refusedEverywhere := func() {
		t.Helper()
		for _, address := range []string{m.ClientAddress, m.OperatorAddress, m.MemberAddress} {
			if err := askStatus(ctx, address, anna); !isWithdrawn(err) {
				t.Errorf("at %s: %v", address, err)
			}
		}
		if err := askStatus(bearing(ctx, token), m.ClientAddress, anna); !isWithdrawn(err) {
			t.Errorf("with a token: %v", err)
		}
		for url, want := range map[string]int{
			m.OperatorAddress + "/metrics": http.StatusUnauthorized, m.OperatorAddress + "/debug/pprof/": http.StatusUnauthorized,
			m.HTTPAddress + "/v1/ledgers": http.StatusUnauthorized, m.HTTPAddress + "/console/": http.StatusUnauthorized,
		} {
			if got, text := p.page(ctx, "https://"+url, anna); got != want {
				t.Errorf("%s: %d %s", url, got, text)
			}
		}
		if answer := p.redis(anna, patience, "GET in-usd"); !strings.HasPrefix(answer, "-NOAUTH") {
			t.Errorf("Redis answers %q", answer)
		}
	}
	refusedEverywhere()
	must(t, askStatus(bearing(ctx, token), m.ClientAddress, p.showing()))
	p.reports(ctx, `{caller="cert:anna",cause="certificate_withdrawn",listener="client"}`, func() {})
	if m.PID() != pid {
		t.Error("the member was restarted")
	}

	must(t, errors.Join(m.Stop(ctx), m.Start(), m.WaitAnswers(ctx)))
	_, err = p.cluster.WaitLeader(ctx)
	must(t, err)
	refusedEverywhere()
	if found, _ := p.line.found(); found["warning drift "+m.Name] != "" {
		t.Error("the withdrawal counts as drift")
	}

	withdrawCertificates(t, m, "")
	must(t, m.Hangup())
	must(t, testcluster.Until(ctx, "she is back", func(ctx context.Context) error { return askStatus(ctx, m.ClientAddress, anna) }))
}

func TestTheLeaderAppliesItsListToForwardedCallsAndToMembers(t *testing.T) {
	t.Parallel()
	p, ctx := openPorts(t, 3)
	leader, err := p.cluster.WaitLeader(ctx)
	must(t, err)
	follower := p.cluster.Member(leader.Number%3 + 1)
	shop := p.grpc(follower.ClientAddress, p.showing(p.issue(tlsauth.Writer, "shop")))
	must(t, testcluster.Until(ctx, "the follower forwards", func(ctx context.Context) error { return ledgersAt(ctx, shop) }))
	withdrawCertificates(t, leader, "writer/shop")
	must(t, leader.Hangup())
	must(t, testcluster.Until(ctx, "the leader refuses the call", func(ctx context.Context) error {
		if err := ledgersAt(ctx, shop); !isWithdrawn(err) {
			return fmt.Errorf("got %v", err)
		}
		return nil
	}))
	p.line.finds(ctx, map[string]string{"warning configured-unlike": "withdrawn_certificates"})

	// The follower itself lacks the list, so only the others can cut it off.
	for _, m := range p.cluster.Members {
		if m != follower {
			withdrawCertificates(t, m, "member/"+follower.Name)
			must(t, m.Hangup())
			waitLog(ctx, t, m, `"is":"member/`)
		}
	}
	must(t, testcluster.Until(ctx, "the follower has no leader", func(ctx context.Context) error {
		s, err := follower.Status(ctx)
		if err == nil && s.GetLeader() != "" {
			err = fmt.Errorf("it follows %s", s.GetLeader())
		}
		return err
	}))
	_, err = p.operator.Credit(ctx, "in-usd", 1)
	must(t, err)
}
