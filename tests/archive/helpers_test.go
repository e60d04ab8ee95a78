// Package archive_test tries the continuous archive with real members: as a library on a store that
// misbehaves, and as the programs that operators run.
package archive_test

import (
	"bytes"
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/testbuild"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	"github.com/ballastdb/ballast/internal/tlsauth"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/internal/fixture"
)

const (
	// patience bounds every wait for something that will happen.
	patience = 3 * time.Minute
	accounts = 8
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var must = testcheck.Must

// bank is a cluster with an operator's client, one ledger and some accounts.
type bank struct {
	// reconnect makes a new client, because the old one never returns to an earlier epoch.
	reconnect func()

	t       *testing.T
	ctx     context.Context
	cluster *testcluster.Cluster
	client  *client.Client
	// env is the environment of the programs.
	env      []string
	programs func() string
}

func account(i int) string { return fmt.Sprintf("account-%d", i%accounts) }

func openBank(t *testing.T, options testcluster.Options) *bank {
	t.Helper()
	options.ByHand = !options.Peers // most tests restore into the members' data directories
	b := connect(t, testcluster.Start(t, options), options.TLS)
	b.open()
	return b
}

func connect(t *testing.T, cluster *testcluster.Cluster, secure bool) *bank {
	t.Helper()
	b := &bank{t: t, cluster: cluster, programs: sync.OnceValue(func() string { return testbuild.Programs(t, "ballast", "ballastd") })}
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	t.Cleanup(cancel)
	b.ctx, b.env = ctx, []string{"BALLAST_ENDPOINTS=" + strings.Join(cluster.Endpoints(), ",")}
	options := []client.Option{client.WithTimeout(patience)}
	if secure {
		files, err := cluster.Issue(tlsauth.Operator, "operator")
		must(t, err)
		options, b.env = append(options, client.WithTLS(files.CA, files.Certificate, files.Key)), append(b.env, certificateEnv(files)...)
	}
	b.reconnect = func() { b.client = fixture.Connect(t, cluster, options...) }
	b.reconnect()
	return b
}

var certificateEnv = fixture.CertificateEnv

// open creates the ledger and the accounts.
func (b *bank) open() {
	b.t.Helper()
	ops := []*ballastv1.Operation{client.NewCreateLedger("usd", "USD", 2)}
	for i := range accounts {
		ops = append(ops, client.NewCreateAccount(account(i), "usd", client.Limits{}))
	}
	b.submit(ops...)
}

// submit sends operations in one request, and so in one log entry. All must take effect.
func (b *bank) submit(ops ...*ballastv1.Operation) []*ballastv1.Result {
	b.t.Helper()
	results, err := b.client.Submit(b.ctx, ops...)
	must(b.t, err)
	for i, r := range results {
		must(b.t, client.AsRefusal(ops[i], r))
	}
	return results
}

func credits(count int) (ops []*ballastv1.Operation) {
	for i := range count {
		ops = append(ops, client.NewCredit(account(i), int64(100+i)))
	}
	return ops
}

// credit makes so many entries, and returns the sequence number of the last one.
func (b *bank) credit(count int) (last uint64) {
	b.t.Helper()
	for ops := range slices.Chunk(credits(count), 4000) {
		last = b.submit(ops...)[len(ops)-1].GetSequence()
	}
	return last
}

func (b *bank) until(what string, holds func(context.Context) error) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	must(b.t, testcluster.Until(ctx, what, holds))
}

// snapshot has all members take a snapshot.
func (b *bank) snapshot() (index uint64) {
	b.t.Helper()
	b.until("a snapshot is taken", func(ctx context.Context) (err error) {
		index, err = b.client.Operator().TakeSnapshot(ctx)
		return err
	})
	return index
}

// entries returns the cluster's entries from the feed, up to a sequence number.
func (b *bank) entries(last uint64) (all []*ballastv1.Entry) {
	b.t.Helper()
	for part, err := range b.client.Watch(b.ctx) {
		must(b.t, err)
		if all = append(all, part.GetEntries()...); uint64(len(all)) >= last {
			break
		}
	}
	return all[:last]
}

// command returns a command line of ballast or ballastd.
func (b *bank) command(ctx context.Context, line ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(b.programs(), line[0]), line[1:]...)
	cmd.Env = slices.Clone(b.env)
	return cmd
}

// run runs a command line, which must end with a code and say some texts. It returns all it said.
func (b *bank) run(code int, line []string, says ...string) string {
	b.t.Helper()
	cmd := b.command(b.ctx, line...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		b.t.Fatal(err)
	}
	unwrapped := strings.Join(strings.Fields(string(out)), " ")
	lacks := slices.IndexFunc(says, func(text string) bool { return !strings.Contains(unwrapped, text) })
	if got := cmd.ProcessState.ExitCode(); got != code || lacks >= 0 {
		b.t.Fatalf("%s: exit code %d, want %d and %q:\n%s", strings.Join(line, " "), got, code, says, out)
	}
	return string(out)
}

// background starts a command. kill ends it with SIGKILL, at the latest when the test ends.
func (b *bank) background(cmd *exec.Cmd) (kill func()) {
	b.t.Helper()
	var said bytes.Buffer
	cmd.Stdout = &said
	if cmd.Stderr == nil {
		cmd.Stderr = &said
	}
	must(b.t, cmd.Start())
	kill = sync.OnceFunc(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	b.t.Cleanup(func() {
		if kill(); b.t.Failed() {
			b.t.Logf("%s said:\n%s", cmd, &said)
		}
	})
	return kill
}

// acknowledged is an operation that the cluster confirmed.
type acknowledged struct {
	sequence uint64
	at       time.Time
}

// load credits from several callers until stop is called, which returns what was acknowledged.
func (b *bank) load(callers int, pause time.Duration) (stop func() []acknowledged) {
	ctx, cancel := context.WithCancel(b.ctx)
	var running sync.WaitGroup
	lists := make([][]acknowledged, callers)
	for i := range callers {
		running.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(pause) {
				if r, err := b.client.Credit(ctx, account(i), 1); err == nil {
					lists[i] = append(lists[i], acknowledged{r.GetSequence(), time.Now()})
				}
			}
		})
	}
	stop = sync.OnceValue(func() []acknowledged {
		cancel()
		running.Wait()
		return slices.Concat(lists...)
	})
	b.t.Cleanup(func() { stop() })
	return stop
}

// lost returns how many acknowledged operations come after a sequence number, and how long before a
// disaster the oldest of them was acknowledged.
func lost(all []acknowledged, kept uint64, disaster time.Time) (count int, span time.Duration) {
	for _, a := range all {
		if a.sequence > kept {
			count, span = count+1, max(span, disaster.Sub(a.at))
		}
	}
	return count, span
}

func configOf(m *testcluster.Member) string { return filepath.Join(m.Dir, "ballastd.toml") }
