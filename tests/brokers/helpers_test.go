package brokers

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/childproc"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

// patience bounds every wait for something that will happen.
const patience = 5 * time.Minute

var must = testcheck.Must

func until(t *testing.T, what string, holds func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	must(t, testcluster.Until(ctx, what, holds))
}

// bank is a cluster with the ledger usd.
type bank struct {
	t       *testing.T
	cluster *testcluster.Cluster
	client  *client.Client
	program string
	// credentials is the environment that gives commands a reader's token; empty without TLS.
	credentials []string
}

// accounts have ids that would change a subject if they were part of it.
var accounts = []string{"alice", "a.b.c", "*", "x.>", "two words", "bob", "carol", "dave"}

func openBank(t *testing.T, options testcluster.Options) *bank {
	t.Helper()
	b := &bank{t: t, program: filepath.Join(testbuild.Programs(t, "ballast"), "ballast"), cluster: testcluster.Start(t, options)}
	if options.TLS {
		b.connectWithTLS()
	} else {
		b.client = fixture.Connect(t, b.cluster)
	}
	_, err := b.client.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	for _, account := range accounts {
		_, err := b.client.CreateAccount(t.Context(), account, "usd", client.Limits{})
		must(t, err)
		_, err = b.client.Credit(t.Context(), account, 1e12)
		must(t, err)
	}
	return b
}

func (b *bank) connectWithTLS() {
	files, err := b.cluster.Issue(tlsauth.Operator, "anna")
	must(b.t, err)
	b.client = fixture.Connect(b.t, b.cluster, client.WithTLS(files.CA, files.Certificate, files.Key))
	terms := client.TokenTerms{Name: "events", Role: "reader", Expires: time.Now().Add(time.Hour)}
	token, _, err := b.client.Operator().CreateToken(b.t.Context(), terms)
	must(b.t, err)
	b.credentials = []string{"BALLAST_CA=" + files.CA, "BALLAST_TOKEN=" + string(token)}
}

// in returns the bank for a part of a test.
func (b bank) in(t *testing.T) *bank {
	b.t = t
	return &b
}

// load has callers make so many credits, debits and transfers.
func (b *bank) load(callers, operations int) error {
	var made atomic.Int64
	ctx, cancel := context.WithTimeout(b.t.Context(), patience)
	defer cancel()
	var all errgroup.Group
	for range callers {
		all.Go(func() (err error) {
			for n := made.Add(1); n <= int64(operations) && err == nil; n = made.Add(1) {
				from := accounts[int(n)%len(accounts)]
				to := accounts[int(n+1)%len(accounts)]
				amount := 1 + n%997
				switch n % 3 {
				case 0:
					_, err = b.client.Credit(ctx, to, amount)
				case 1:
					_, err = b.client.Debit(ctx, from, amount)
				default:
					_, err = b.client.Transfer(ctx, from, to, amount)
				}
			}
			return err
		})
	}
	return all.Wait()
}

// position returns the saved position of a sink, and the newest entry.
func (b *bank) position(name string) (position, newest uint64) {
	b.t.Helper()
	until(b.t, "the sinks are listed", func(ctx context.Context) error {
		list, err := b.client.Sinks(ctx, name)
		for _, s := range list.GetSinks() {
			position = s.GetPosition()
		}
		newest = list.GetNewestSequence()
		return err
	})
	return position, newest
}

// awaitSaved waits until a sink has saved the position of the newest entry, and returns it.
func (b *bank) awaitSaved(name string) uint64 {
	b.t.Helper()
	_, newest := b.position(name)
	b.awaitPosition(name, newest)
	return newest
}

func (b *bank) awaitPosition(name string, want uint64) {
	b.t.Helper()
	until(b.t, name+" saves its position", func(context.Context) error {
		if at, _ := b.position(name); at < want {
			return fmt.Errorf("it is at %d of %d", at, want)
		}
		return nil
	})
}

type process = fixture.Process

func start(t *testing.T, spec childproc.Spec) *process {
	t.Helper()
	return fixture.Start(t, spec, password)
}

func (b *bank) start(args ...string) *process {
	b.t.Helper()
	env := []string{"BALLAST_ENDPOINTS=" + strings.Join(b.cluster.Endpoints(), ",")}
	return start(b.t, childproc.Spec{Path: b.program, Args: append(args, "--timeout=1m"), Env: append(env, b.credentials...)})
}

// startSink starts a sink from the first entry, and returns the name of its record.
func (b *bank) startSink(to destination, name string, flags ...string) (*process, string) {
	b.t.Helper()
	args := to.sinkArgs()
	return b.start(slices.Concat([]string{"sink"}, args, []string{"--name", name, "--after=0"}, flags)...), args[0] + "/" + name
}

// event is what a consumer needs of a body.
type event struct {
	Type string `json:"type"`
	Data struct {
		Sequence uint64 `json:"sequence"`
		Debit    string `json:"debit_account"`
		Credit   string `json:"credit_account"`
		Amount   int64  `json:"amount_units,string"`
	} `json:"data"`
}

// wantBooks plays a consumer that drops repeats by their id. It checks that the consumer gets every
// entry in order, and rebuilds every balance. It returns the number of repeats.
func (b *bank) wantBooks(from source, newest uint64) (repeats int) {
	b.t.Helper()
	seen := map[string]bool{}
	balances := map[string]int64{}
	for _, m := range from.read() {
		if seen[m.id] {
			repeats++
			continue
		}
		seen[m.id] = true
		var e event
		must(b.t, json.Unmarshal([]byte(m.body), &e))
		if e.Data.Sequence != uint64(len(seen)) || m.kind != e.Type {
			b.t.Fatalf("message %d is %+v", len(seen), m)
		}
		if e.Type == "credit" || e.Type == "debit" || e.Type == "transfer" {
			balances[e.Data.Debit] -= e.Data.Amount
			balances[e.Data.Credit] += e.Data.Amount
		}
	}
	if uint64(len(seen)) != newest || len(balances) < len(accounts) {
		b.t.Fatalf("%d of %d entries arrived, for %d accounts", len(seen), newest, len(balances))
	}
	for id, rebuilt := range balances {
		account, err := b.client.Account(b.t.Context(), id)
		must(b.t, err)
		if account.GetPosted() != rebuilt {
			b.t.Errorf("%s has %d, and the consumer has %d", id, account.GetPosted(), rebuilt)
		}
	}
	return repeats
}
