package brokers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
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
	"github.com/ballastdb/ballast/internal/testing/testcluster"
)

// patience bounds every wait for something that will happen.
const patience = 5 * time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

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
}

// accounts have ids that would change a subject if they were part of it.
var accounts = []string{"alice", "a.b.c", "*", "x.>", "two words", "bob", "carol", "dave"}

func openBank(t *testing.T, options testcluster.Options) *bank {
	t.Helper()
	b := &bank{t: t, program: filepath.Join(testbuild.Programs(t, "ballast"), "ballast"), cluster: testcluster.Start(t, options)}
	var err error
	b.client, err = client.New(b.cluster.Endpoints())
	must(t, err)
	t.Cleanup(func() { must(t, b.client.Close()) })
	_, err = b.client.CreateLedger(t.Context(), "usd", "USD", 2)
	must(t, err)
	for _, account := range accounts {
		_, err := b.client.CreateAccount(t.Context(), account, "usd", client.Limits{})
		must(t, err)
		_, err = b.client.Credit(t.Context(), account, 1e12)
		must(t, err)
	}
	return b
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

// process is a run of a program.
type process struct {
	*childproc.Process
	t   *testing.T
	log string
}

func start(t *testing.T, spec childproc.Spec) *process {
	t.Helper()
	spec.LogFile = filepath.Join(t.TempDir(), "log")
	child, err := childproc.Start(spec)
	must(t, err)
	p := &process{child, t, spec.LogFile}
	t.Cleanup(func() {
		p.kill()
		if strings.Contains(p.output(), password) {
			t.Error("the output has the password")
		}
		if t.Failed() {
			t.Logf("%s:\n%s", spec.Args, childproc.Tail(p.log))
		}
	})
	return p
}

func (b *bank) start(args ...string) *process {
	b.t.Helper()
	env := []string{"BALLAST_ENDPOINTS=" + strings.Join(b.cluster.Endpoints(), ",")}
	return start(b.t, childproc.Spec{Path: b.program, Args: append(args, "--timeout=1m"), Env: env})
}

// startSink starts a sink from the first entry, and returns the name of its record.
func (b *bank) startSink(to destination, name string, flags ...string) (*process, string) {
	b.t.Helper()
	args := to.sinkArgs()
	return b.start(slices.Concat([]string{"sink"}, args, []string{"--name", name, "--after=0"}, flags)...), args[0] + "/" + name
}

func (p *process) kill() {
	p.Kill()
	<-p.Exited()
}

func (p *process) output() string {
	text, err := os.ReadFile(p.log)
	must(p.t, err)
	return string(text)
}

func (p *process) awaitOutput(part string) {
	p.t.Helper()
	until(p.t, "the output has "+part, func(context.Context) error {
		if !strings.Contains(p.output(), part) {
			return errors.New("not yet")
		}
		return nil
	})
}

// wantExit waits for the end of the process, and checks its exit code and its output.
func (p *process) wantExit(code int, parts ...string) {
	p.t.Helper()
	select {
	case <-p.Exited():
	case <-time.After(time.Minute):
		p.t.Fatal("it is still running")
	}
	text := p.output()
	if p.ExitCode() != code || slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) }) {
		p.t.Fatalf("exit code %d, want %d and %q:\n%s", p.ExitCode(), code, parts, text)
	}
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
