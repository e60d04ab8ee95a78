package sdk

import (
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// tunnel returns addresses that lead to a member, but that no member advertises.
func tunnel(t *testing.T, m *testcluster.Member) (url, endpoint string) {
	balancer, err := testbalancer.Start(t.Context(), testbalancer.Options{Kind: testbalancer.TCP, Members: []*testcluster.Member{m}})
	must(t, err)
	t.Cleanup(func() { must(t, balancer.Close()) })
	return "http://" + balancer.HTTPAddress, balancer.ClientAddress
}

// connectTo returns a shop with only an operator.
func connectTo(t *testing.T, endpoints string) *shop {
	operator, err := client.New([]string{endpoints}, client.WithTimeout(patience))
	must(t, err)
	t.Cleanup(func() { must(t, operator.Close()) })
	return &shop{operator: operator}
}

// awaitAcquaintance waits until each member names all members to a library. In its first second, a
// member does not know the HTTP addresses of the others.
func (s *shop) awaitAcquaintance(t *testing.T) {
	for _, m := range s.cluster.Members {
		must(t, until(t, m.HTTPAddress+" names all members", func(ctx context.Context) error {
			request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+m.HTTPAddress+"/v1/ledgers", nil) // it is valid
			request.Header.Set("Ballast-Given-Urls", "none")
			request.Close = true
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				return err
			}
			defer response.Body.Close()
			if named := response.Header.Get("Ballast-Voters"); strings.Count(named, "http://") != len(s.cluster.Members) {
				return fmt.Errorf("it names %q", named)
			}
			return nil
		}))
	}
}

// replace makes a dead member's addresses those of a new cluster, in which each payer has 5.00.
func (s *shop) replace(t *testing.T, m *testcluster.Member, payers []payer) *shop {
	s.cluster.ID = uuid.New()
	must(t, m.Wipe(t.Context()))
	must(t, m.Start())
	must(t, m.WaitAnswers(t.Context()))
	_, err := m.Operator().Bootstrap(t.Context(), &ballastv1.BootstrapRequest{})
	must(t, err)
	other := connectTo(t, m.ClientAddress)
	other.raise(t, newestVersion)
	_, err = other.operator.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	for _, p := range payers {
		other.open(t, p.account, "usd", 5_00, 0)
	}
	return other
}

// TestCallersStayInTheirCluster starts another cluster at an address that callers have learned.
// Without TLS, only the cluster's id tells the two apart.
func TestCallersStayInTheirCluster(t *testing.T) {
	t.Parallel()
	all := withJava(t, libraries(t))
	s := openShop(t, testcluster.Options{ByHand: true})
	first, second := s.cluster.Member(1), s.cluster.Member(2)
	must(t, s.cluster.MakeLeader(t.Context(), second)) // so Go's library learns the address from a hint too
	s.awaitAcquaintance(t)
	payers := s.newPayers(t, all, "payer", 2*time.Second, "http://"+first.HTTPAddress, first.ClientAddress)
	must(t, first.Kill())
	for _, p := range payers {
		must(t, until(t, p.account+" goes on", func(context.Context) error {
			return p.do(call{Call: "balance", Account: p.account}).is(done)
		}))
	}

	s.killAll(t)
	other := s.replace(t, second, payers)
	debitAll(t, "another cluster has the address", payers, notDone, unknown)
	for _, p := range payers {
		other.awaitBalance(t, p.account, "5.00")
	}
}

// TestCallersNeverLeaveAClusterThatServes gives the leader's address to another cluster. Callers
// know that address as their own, under another name, or from a follower's hint.
func TestCallersNeverLeaveAClusterThatServes(t *testing.T) {
	t.Parallel()
	all := withJava(t, libraries(t))
	s := openShop(t, testcluster.Options{ByHand: true})
	leader, follower := s.cluster.Member(1), s.cluster.Member(2)
	must(t, s.cluster.MakeLeader(t.Context(), leader))
	s.awaitAcquaintance(t)
	direct := s.newPayers(t, all, "direct", patience, "http://"+leader.HTTPAddress, leader.ClientAddress)
	url, endpoint := tunnel(t, follower)
	hinted := s.newPayers(t, all, "hinted", patience, url, endpoint)
	url, endpoint = tunnel(t, leader)
	aliased := s.newPayers(t, all, "aliased", 6*time.Second, url, endpoint) // time enough for a client that would move
	everyone := slices.Concat(direct, hinted, aliased)

	must(t, leader.Kill())
	other := s.replace(t, leader, everyone)
	debitAll(t, "another cluster has the leader's address", slices.Concat(direct, hinted), done)
	debitAll(t, "another cluster has the only address", aliased, notDone, unknown)
	for _, p := range slices.Concat(direct, hinted) {
		s.awaitBalance(t, p.account, "999.00")
	}
	for _, p := range everyone {
		other.awaitBalance(t, p.account, "5.00")
	}
	for _, p := range aliased {
		if log := p.close(t); !strings.Contains(log, "another cluster") {
			t.Errorf("%s was not warned:\n%s", p.account, log)
		}
	}
}

// TestAProgramOutlivesARestartOfBallastDev expects new work in the new cluster, and nothing else.
func TestAProgramOutlivesARestartOfBallastDev(t *testing.T) {
	t.Parallel()
	all := withJava(t, libraries(t))
	ballast := filepath.Join(testbuild.Programs(t, "ballast", "ballastd"), "ballast")
	port, err := childproc.FreePorts(44)
	must(t, err)
	start := func() (fixture.Dev, *shop) {
		dev := fixture.StartDev(t, ballast, nil, "--temp", "--port", fmt.Sprint(port))
		s := connectTo(t, dev.Endpoints)
		_, err := s.operator.CreateLedger(t.Context(), "usd", "USD", 2)
		must(t, err)
		return dev, s
	}
	dev, s := start()
	s.env = []string{
		"BALLAST_ENDPOINTS=" + dev.Endpoints,
		fmt.Sprintf("BALLAST_URL=http://127.0.0.1:%d,http://127.0.0.1:%d,http://127.0.0.1:%d", port+31, port+32, port+33),
	}
	var plays []*play
	for _, l := range all {
		p := s.newPlay(t, l, 1_00)
		p.title = l.name
		p.begin("old", "0.50", lasts, done)
		plays = append(plays, p)
	}

	dev.Stop()
	_, s = start()
	together(t, "after the restart", plays, func(*play) func(*play) {
		return func(p *play) {
			p.shop = s
			s.open(p.t, p.account, "usd", 1_00, 0)
			p.expect(call{Call: "balance"}, done)
			p.expect(call{Call: "debit", Amount: "0.01", Reference: "call"}, done)
			if p.title == "java" { // a pending charge would be repeated
				p.finish("old", "0.40", notDone)
			} else {
				loss := p.expect(call{Call: "finish", Job: "old", Amount: "0.40"}, pending, "0.40 uncharged")
				p.equal("the loss has its request", loss.Request != "" || p.expect(call{Call: "loss"}, done).Request != "", true)
			}
			p.worker.awaitEmptyQueue(p.t)
			p.begin("new", "0.50", lasts, done)
			p.finish("new", "0.20", done)
			p.books(79, 0)
		}
	})
}
