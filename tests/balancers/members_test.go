package balancers

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// bank is a real cluster whose members have a certificate for browsers.
type bank struct {
	*testcluster.Cluster
	browsers tlsauth.Files
	token    client.Token
}

func TestRealMembers(t *testing.T) {
	eachKind(t, func(t *testing.T, kind string) {
		k := openBank(t)
		t.Run("the largest calls", func(t *testing.T) { testLargestCalls(t, k.behind(t, kind)) })
		t.Run("a certificate for browsers", func(t *testing.T) {
			k.certifyForBrowsers(t, "console.example.com")
			b := k.behind(t, kind)
			k.testOtherPorts(t, b, kind)
		})
		t.Run("a certificate for browsers that has the shared name", func(t *testing.T) {
			k.certifyForBrowsers(t, "ballast.example.com")
			var edits []string
			if kind == testbalancer.Nginx { // as its file says
				both := filepath.Join(t.TempDir(), "ca.crt")
				must(t, os.WriteFile(both, []byte(read(t, k.Members[0].TLS.CA)+read(t, k.browsers.CA)), 0o600))
				edits = []string{k.Members[0].TLS.CA, both}
			}
			b := start(t, kind, k.Members, edits...)
			if kind == testbalancer.HAProxy {
				b.tls = trusting(t, k.browsers.CA, "ballast.example.com")
			}
			until(t, "a browser is served", b.ready)
			k.testOtherPorts(t, b, kind)
		})
	})
}

func openBank(t *testing.T) *bank {
	k := &bank{browsers: certify(t, "console.example.com")}
	k.Cluster = testcluster.Start(t, testcluster.Options{
		TLS: true, HTTP: true, Redis: true, SharedHosts: testbalancer.SharedHosts(),
		Config: map[string]string{"http_tls_certificate": k.browsers.Certificate, "http_tls_key": k.browsers.Key},
	})
	files, err := k.Issue(tlsauth.Operator, "operator")
	must(t, err)
	operator := fixture.Connect(t, k.Cluster, client.WithTLS(files.CA, files.Certificate, files.Key), client.WithTimeout(patience))
	_, err = operator.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	_, err = operator.Submit(t.Context(), client.NewCreateAccount("ann", "usd", client.Limits{}))
	must(t, err)
	k.token, _, err = operator.Operator().CreateToken(t.Context(), client.TokenTerms{
		Name: "shop", Role: "writer", Ledgers: []string{"usd"}, Expires: time.Now().Add(time.Hour),
	})
	must(t, err)
	must(t, k.WaitEqual(t.Context()))
	return k
}

// behind starts a balancer, and waits until it serves a program that trusts only the cluster's
// authority.
func (k *bank) behind(t *testing.T, kind string) *balancer {
	b := start(t, kind, k.Members)
	b.token = string(k.token)
	b.tls.ServerName = "ballast.example.com"
	until(t, "a program is served", b.ready)
	return b
}

// certifyForBrowsers replaces the certificate for browsers. The new one has the members' addresses
// too. So a caller that sends no name gets it, as from members that were planned by host name.
func (k *bank) certifyForBrowsers(t *testing.T, name string) {
	hosts := []string{name}
	for _, m := range k.Members {
		host, _, _ := net.SplitHostPort(m.HTTPAddress)
		hosts = append(hosts, host)
	}
	next := certify(t, hosts...)
	must(t, os.Rename(next.CA, k.browsers.CA))
	must(t, os.Rename(next.Key, k.browsers.Key))
	must(t, os.Rename(next.Certificate, k.browsers.Certificate))
	dialer := tls.Dialer{Config: trusting(t, k.browsers.CA, "")}
	for _, m := range k.Members {
		must(t, m.Hangup())
		until(t, "the member shows the certificate", func(ctx context.Context) error {
			conn, err := dialer.DialContext(ctx, "tcp", m.HTTPAddress)
			if err != nil {
				return err
			}
			return conn.Close()
		})
	}
}

func (k *bank) testOtherPorts(t *testing.T, b *balancer, kind string) {
	ca := k.Members[0].TLS.CA
	c, err := client.New([]string{b.ClientAddress}, client.WithToken(ca, k.token), client.WithTimeout(patience),
		client.WithDialOptions(testbalancer.OnlyThrough(b.ClientAddress)))
	must(t, err)
	defer c.Close()
	_, err = c.Credit(t.Context(), "ann", 3)
	must(t, err)
	if kind != testbalancer.HAProxy {
		return
	}
	for range k.Members { // each connection reaches the next member
		r := redis.NewClient(&redis.Options{
			Addr: b.RedisAddress, TLSConfig: trusting(t, ca, "127.0.0.1"), Password: string(k.token), ReadTimeout: patience,
		})
		defer r.Close()
		must(t, r.DecrBy(t.Context(), "ann?id="+client.NewID(), 1).Err())
	}
}

func testLargestCalls(t *testing.T, b *balancer) {
	const changes, bodyBytes, queryBytes = 1000, 1 << 20, 16<<10 - 300 // the query leaves room for the headers
	must(t, os.RemoveAll(filepath.Join(b.dir, "temp")))
	must(t, os.WriteFile(filepath.Join(b.dir, "temp"), nil, 0o600)) // nginx must write no body to its disk
	var requests []string
	for range changes {
		requests = append(requests, fmt.Sprintf(`{"path": "/v1/credits", "key": %q, "body": {"account": "ann", "amount": "1"}}`, client.NewID()))
	}
	batch := `{"requests": [` + strings.Join(requests, ",") + "]}"
	batch += strings.Repeat(" ", bodyBytes-len(batch))
	var query string
	for len(query) < queryBytes {
		query += fmt.Sprintf("ids=customer-%030d&", len(query))
	}
	for _, c := range []struct {
		method, path, body, item string
		want                     int
	}{
		{http.MethodPost, "/v1/batch", batch, `"status":200`, changes},
		{http.MethodGet, "/v1/accounts/ann/statement?page_size=1000", "", `"kind":"credit"`, changes},
		{http.MethodGet, "/v1/balances?" + query, "", "customer-", strings.Count(query, "&")},
	} {
		answer, err := b.call(t.Context(), c.method, c.path, c.body)
		if got := strings.Count(strings.ReplaceAll(answer, " ", ""), c.item); err != nil || got != c.want {
			t.Errorf("%.40s has %d of %d items: %v\n%.400s", c.path, got, c.want, err, answer)
		}
	}
}
