package e2e

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/resptest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
)

// payer sends commands as Redis clients do: where the connection breaks, or the answer begins with
// LOADING, it sends the same command again, at the next member.
type payer struct {
	cluster *testcluster.Cluster
	next    int
	conn    *resptest.Conn
	again   int // how often it did
}

func (p *payer) do(ctx context.Context, args ...string) (string, error) {
	for ctx.Err() == nil {
		answer, err := "", error(nil)
		if p.conn == nil {
			p.next++
			p.conn, err = resptest.Dial(ctx, p.cluster.Members[p.next%len(p.cluster.Members)].RedisAddress)
		}
		if err == nil {
			answer, err = p.conn.Do(args...)
		}
		if err == nil && !strings.HasPrefix(answer, "-LOADING ") && !strings.HasPrefix(answer, "-OUTCOME_UNKNOWN ") {
			return answer, nil
		}
		p.again++
		if err != nil && p.conn != nil {
			p.conn.Close()
			p.conn = nil
		}
		time.Sleep(20 * time.Millisecond)
	}
	return "", ctx.Err()
}

// Redis clients pay with ids while the leader is killed, twice. However often they send a payment
// again, it moves money once, and the balance after each one is seen by one payment only.
func TestRedisClientsThroughTheDeathOfTheLeader(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{Redis: true})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	c, err := client.New(cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, c.Close()) })
	must(t, testcluster.Until(ctx, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := c.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	_, err = c.CreateLedger(ctx, "usd", "USD", 2)
	must(t, err)
	_, err = c.CreateAccount(ctx, "alice", "usd", client.Limits{})
	must(t, err)
	const callers, each, start = 16, 400, 1_000_000
	_, err = c.Credit(ctx, "alice", start)
	must(t, err)

	var paying sync.WaitGroup
	var mu sync.Mutex
	balances, again := map[string]string{}, 0
	begun := make(chan struct{}, callers*each)
	for caller := range callers {
		paying.Go(func() {
			p := &payer{cluster: cluster, next: caller}
			for n := range each {
				id := fmt.Sprintf("invoice-%d-%d", caller, n)
				balance, err := p.do(ctx, "INCRBY", "alice?id="+id, "-1")
				if err != nil || strings.HasPrefix(balance, "-") {
					t.Errorf("%s: %s, %v", id, balance, err)
					return
				}
				mu.Lock()
				if other, seen := balances[balance]; seen {
					t.Errorf("%s and %s both left %s", id, other, balance)
				}
				balances[balance] = id
				mu.Unlock()
				begun <- struct{}{}
			}
			mu.Lock()
			again += p.again
			mu.Unlock()
			p.conn.Close()
		})
	}
	for range 2 {
		for range callers * each / 4 {
			select {
			case <-begun:
			case <-ctx.Done():
				t.Fatal("the callers do not go on")
			}
		}
		leader, err := cluster.WaitLeader(ctx)
		must(t, err)
		must(t, leader.Kill())
		_, err = cluster.WaitLeader(ctx) // another member, while the old leader is down
		must(t, err)
		must(t, leader.Start())
	}
	paying.Wait()
	account, err := c.Account(ctx, "alice")
	must(t, err)
	if account.GetPosted() != start-callers*each {
		t.Errorf("the balance is %d, want %d", account.GetPosted(), start-callers*each)
	}
	if again == 0 {
		t.Error("no payment was sent twice: the leaders' death was not noticed")
	}
	t.Logf("%d payments, %d times sent again", callers*each, again)
}

// With TLS a token is the password, and the members judge its holder.
func TestRedisTokens(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, testcluster.Options{TLS: true, Redis: true})
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	operator := dial(t, cluster, tlsauth.Operator)
	must(t, testcluster.Until(ctx, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := operator.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	for _, ledger := range []string{"usd", "eur"} {
		_, err := operator.CreateLedger(ctx, ledger, strings.ToUpper(ledger), 2)
		must(t, err)
		_, err = operator.CreateAccount(ctx, "in-"+ledger, ledger, client.Limits{})
		must(t, err)
	}
	secret, _, err := operator.Operator().CreateToken(ctx, client.TokenTerms{
		Name: "shop", Role: "writer", Ledgers: []string{"usd"}, Expires: time.Now().Add(time.Hour),
	})
	must(t, err)
	authority, err := os.ReadFile(cluster.Member(1).TLS.CA)
	must(t, err)
	config := &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}
	config.RootCAs.AppendCertsFromPEM(authority)

	var conns []*resptest.Conn
	want := func(conn *resptest.Conn, answer string, args ...string) {
		t.Helper()
		if got, err := conn.Do(args...); err != nil || !strings.HasPrefix(got, answer) {
			t.Errorf("%q: %s, %v, want %s", args, got, err, answer)
		}
	}
	for i, m := range cluster.Members {
		plain, err := tls.Dial("tcp", m.RedisAddress, config)
		must(t, err)
		conn := resptest.Over(plain)
		t.Cleanup(func() { conn.Close() })
		conns = append(conns, conn)
		want(conn, "-NOAUTH", "GET", "in-usd")
		want(conn, "-NOAUTH", "HELLO", "3")
		must(t, testcluster.Until(ctx, m.Name+" can check tokens itself", func(context.Context) error {
			got, err := conn.Do("AUTH", "ballast_nonsense")
			if err == nil && !strings.HasPrefix(got, "-WRONGPASS") {
				want(conn, "-NOAUTH", "GET", "in-usd") // another member has checked it
				return fmt.Errorf("it answers %s", got)
			}
			return err
		}))
		want(conn, "[server redis", "HELLO", "3", "AUTH", "default", string(secret))
		want(conn, fmt.Sprint(5*(i+1)), "BALLAST.CREDIT", "in-usd", "5", fmt.Sprintf("credit-%d", i))
		want(conn, "-NOPERM", "BALLAST.CREDIT", "in-eur", "5", fmt.Sprintf("other-%d", i))
		want(conn, "-NOPERM", "GET", "in-eur")
		must(t, testcluster.Until(ctx, m.Name+" lists the other members as Sentinels", func(context.Context) error {
			got, err := conn.Do("SENTINEL", "sentinels", "shop")
			if err == nil && strings.Count(got, "flags sentinel]") != len(cluster.Members)-1 {
				return fmt.Errorf("it answers %s", got)
			}
			return err
		}))
	}
	must(t, operator.Operator().RevokeToken(ctx, "shop"))
	time.Sleep(time.Second) // what is promised
	for _, conn := range conns {
		want(conn, "-NOAUTH", "GET", "in-usd")
	}
}
