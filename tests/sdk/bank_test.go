package sdk

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/testing/testbalancer"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// patience bounds every wait. A client with this timeout outlasts every fault.
const patience = 2 * time.Minute

// bank is a cluster of three with TLS, and its operator.
type bank struct {
	cluster   *testcluster.Cluster
	operator  *client.Client
	transport *http.Transport
	token     string
}

func openBank(t *testing.T) *bank {
	b := &bank{cluster: testcluster.Start(t, testcluster.Options{TLS: true, HTTP: true, SharedHosts: testbalancer.SharedHosts()})}
	files, err := b.cluster.Issue(tlsauth.Operator, "operator")
	must(t, err)
	b.operator = fixture.Connect(t, b.cluster, client.WithTLS(files.CA, files.Certificate, files.Key), client.WithTimeout(patience))
	authority, err := os.ReadFile(files.CA)
	must(t, err)
	b.transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS13}}
	b.transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(authority)
	t.Cleanup(b.transport.CloseIdleConnections)
	must(t, until(t, "the cluster version is raised", func(ctx context.Context) error {
		_, _, err := b.operator.Operator().RaiseClusterVersion(ctx, 0)
		return err
	}))
	_, err = b.operator.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	b.token = b.newToken(t, "writer")
	return b
}

func until(t *testing.T, what string, holds func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	return testcluster.Until(ctx, what, holds)
}

// newToken returns a writer's token, once all members know it.
func (b *bank) newToken(t *testing.T, name string) string {
	terms := client.TokenTerms{Name: name, Role: "writer", Expires: time.Now().Add(time.Hour)}
	token, _, err := b.operator.Operator().CreateToken(t.Context(), terms)
	must(t, err)
	must(t, b.awaitStatus(t, string(token), http.StatusOK))
	return string(token)
}

// awaitStatus waits until every member answers a read with this token with this status.
func (b *bank) awaitStatus(t *testing.T, token string, status int) error {
	return until(t, "all members answer "+http.StatusText(status), func(ctx context.Context) error {
		for _, m := range b.cluster.Members {
			request, _ := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+m.HTTPAddress+"/v1/ledgers", nil) // it is valid
			request.Header.Set("Authorization", "Bearer "+token)
			response, err := b.transport.RoundTrip(request)
			if err != nil {
				return err
			}
			if response.Body.Close(); response.StatusCode != status {
				return fmt.Errorf("%s answers %s", m.Name, response.Status)
			}
		}
		return nil
	})
}

// leader returns the leader, and the URLs of all members with the leader's first.
func (b *bank) leader(t *testing.T) (*testcluster.Member, string) {
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	leader, err := b.cluster.WaitLeader(ctx)
	must(t, err)
	var urls []string
	for i := range 3 {
		urls = append(urls, "https://"+b.cluster.Members[(leader.Number-1+i)%3].HTTPAddress)
	}
	return leader, strings.Join(urls, ",")
}

// customer is an account that one library uses, with all that the library said about it.
type customer struct {
	t       *testing.T
	bank    *bank
	library library
	account string

	references atomic.Int64
	answered   atomic.Bool
	mu         sync.Mutex
	changes    []change
	slowest    time.Duration
}

type change struct {
	call   call
	answer answer
}

func (b *bank) newCustomer(t *testing.T, l library) *customer {
	c := &customer{t: t, bank: b, library: l, account: t.Name() + "/" + l.name}
	_, err := b.operator.CreateAccount(t.Context(), c.account, "usd", client.Limits{})
	must(t, err)
	_, err = b.operator.Credit(t.Context(), c.account, 1_000_000_00)
	must(t, err)
	return c
}

func (c *customer) connect(url, token string, timeout time.Duration, env ...string) *driver {
	ca := c.bank.cluster.Member(1).TLS.CA
	env = append(env, "BALLAST_URL="+url, "BALLAST_TOKEN="+token, "BALLAST_CA="+ca, "NODE_EXTRA_CA_CERTS="+ca,
		"BALLAST_ENDPOINTS="+strings.Join(c.bank.cluster.Endpoints(), ","))
	return c.library.start(c.t, timeout, env...)
}

var (
	debit    = call{Call: "debit", Amount: "1.00"}
	tooMuch  = call{Call: "debit", Amount: "9000000.00"}
	mixedUse = []call{
		debit, tooMuch,
		{Call: "credit", Amount: "0.30"},
		{Call: "hold", Amount: "1.00", Timeout: "10m", Capture: "0.40"},
		{Call: "hold", Amount: "1.00", Timeout: "10m"},
	}
)

// change makes a call with a reference of its own, by which audit finds it in the books.
func (c *customer) change(d *driver, what call) answer {
	what.Account, what.Reference = c.account, fmt.Sprint("call-", c.references.Add(1))
	hasStarted, begun := c.answered.Load(), time.Now()
	a := d.do(what)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changes = append(c.changes, change{what, a})
	c.answered.Store(true)
	if hasStarted { // the first calls wait for the driver's start
		c.slowest = max(c.slowest, time.Since(begun))
	}
	return a
}

// count returns how many changes have ended with one of these outcomes.
func (c *customer) count(outcomes ...string) (n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, change := range c.changes {
		if slices.Contains(outcomes, change.answer.Outcome) {
			n++
		}
	}
	return n
}

// books returns the sequence numbers of the account's entries, and how many have each reference.
func (c *customer) books() (sequences []uint64, references map[string]int) {
	references = map[string]int{}
	for entry, err := range c.bank.operator.History(c.t.Context(), c.account, client.Stretch{Forward: true}) {
		must(c.t, err)
		sequences = append(sequences, entry.GetSequence())
		references[entry.GetReference()]++
	}
	return sequences, references
}

// audit compares what the library said with the books. It repeats calls whose outcome is unknown,
// with their id and through a driver that has no faults.
func (c *customer) audit(healthy *driver) {
	c.t.Logf("%s: %d done, %d refused, %d not done, %d unknown; the slowest took %v", c.library.name,
		c.count(done), c.count(refused), c.count(notDone), c.count(unknown), c.slowest.Round(time.Millisecond))
	for i, change := range c.changes {
		if change.answer.Outcome != unknown {
			continue
		}
		if change.call.ID = change.answer.ID; change.call.ID == "" {
			c.t.Errorf("%s: an unknown outcome has no id: %+v", c.library.name, change)
		} else if change.call.Call != "hold" { // of a hold it is the id of only one step
			c.changes[i].answer = healthy.do(change.call)
		}
	}
	_, references := c.books()
	for _, change := range c.changes {
		if booked := references[change.call.Reference]; !change.agreesWith(booked) {
			c.t.Errorf("%s: booked %d times: %+v", c.library.name, booked, change)
		}
	}
	account, err := c.bank.operator.Account(c.t.Context(), c.account)
	must(c.t, err)
	if a := healthy.do(call{Call: "balance", Account: c.account}); a.Available != amount.Format(account.GetAvailable(), 2) {
		c.t.Errorf("%s: the balance is %d cents, but the answer %+v", c.library.name, account.GetAvailable(), a)
	}
}

func (c change) agreesWith(booked int) bool {
	switch a := c.answer; {
	case a.Outcome == done && c.call.Call == "hold" && c.call.Capture == "", a.Outcome == notDone:
		return booked == 0
	case a.Outcome == done:
		return booked == 1
	case a.Outcome == refused:
		return booked == 0 && a.Error == "InsufficientFundsError" && a.Asked == tooMuch.Amount && a.Available != ""
	}
	return c.answer.Outcome == unknown && c.call.Call == "hold" && booked <= 1
}
