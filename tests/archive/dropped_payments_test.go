package archive_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/ballastdb/ballast/archive/dropped"
	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// oldHistory is a dropped.Source for a test that calls that package itself.
type oldHistory struct {
	*bank
	// args name the archive and its history.
	args []string
}

func (h oldHistory) read(ctx context.Context, decode func(io.Reader) error, flags ...string) error {
	out, err := h.command(ctx, slices.Concat([]string{"ballastd", "old-history"}, h.args, flags)...).Output()
	if err != nil {
		return err
	}
	return decode(bytes.NewReader(out))
}

func (h oldHistory) String() string { return h.args[0] }

func (h oldHistory) Outline(ctx context.Context) (*oldhistory.Outline, error) {
	outline := &oldhistory.Outline{}
	return outline, h.read(ctx, outline.Read)
}

func (h oldHistory) Rest(ctx context.Context, after uint64) (*oldhistory.Rest, error) {
	rest := &oldhistory.Rest{}
	return rest, h.read(ctx, rest.Read, "--after", fmt.Sprint(after))
}

// TestAWorkerSettlesWhileApplyRuns, after it has read the entries and before it reads the top-up.
func TestAWorkerSettlesWhileApplyRuns(t *testing.T) {
	b, target := alone(t), t.TempDir()
	p := b.startProcessor()
	records := b.withCards(client.TopUpPolicy{Amount: 50_00})
	shared := b.submit(client.NewSetLowBalance(account(7), 1))[0].GetSequence()
	b.spend(records, 0)
	b.work(p)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	settled := false
	settle := sync.OnceFunc(func() {
		paid := client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}
		b.submit(client.NewSettleTopUp(p.payments[0].id, paid, client.WithReference("pi_0")))
		settled = true
	})
	worker := func(ctx context.Context, method string, in, out any, c *grpc.ClientConn, call grpc.UnaryInvoker, o ...grpc.CallOption) error {
		if method == ballastv1.MoneyService_GetTopUp_FullMethodName {
			settle()
		}
		return call(ctx, method, in, out, c, o...)
	}
	c, err := client.New(b.cluster.Endpoints(), client.WithTimeout(patience), client.WithDialOptions(grpc.WithChainUnaryInterceptor(worker)))
	must(t, err)
	defer c.Close()
	old := oldHistory{b, []string{target, "--history", b.cluster.ID.String() + ".0"}}
	loss, err := dropped.Find(b.ctx, c, dropped.Sources{Histories: []dropped.Source{old}}, nil)
	must(t, err)
	must(t, loss.Apply(b.ctx, nil))
	if !settled {
		t.Fatal("the worker has not run")
	}
	b.wantBalances(records, p)
}

// TestARestoreIsGivenUp after its dropped entries were applied. What the restore and the command
// had written for themselves changes nothing in the old history.
func TestARestoreIsGivenUp(t *testing.T) {
	b, target := alone(t), t.TempDir()
	m, p := b.cluster.Member(1), b.startProcessor()
	policy := client.NewSetTopUpPolicy(account(0), client.TopUpPolicy{
		Threshold: 10_00, Amount: 50_00, Source: account(1), BackOff: time.Hour, KeyLifetime: time.Hour,
	})
	policy.GetSetTopUpPolicy().ExpiresIn = int64(24 * time.Hour)
	b.submit(client.NewCredit(account(4), 100_00), client.NewSetTopUpPolicy(account(4), client.TopUpPolicy{
		Threshold: 10_00, Amount: 50_00, BackOff: time.Hour, KeyLifetime: time.Hour,
	}))
	b.submit(client.NewCredit(account(0), 100_00), client.NewCredit(account(1), 200_00), client.NewCredit(account(2), 10), policy)
	shared := b.submit(client.NewHold(account(2), 5, client.HoldTerms{Timeout: time.Hour}, client.ID("hold")))[0].GetSequence()
	b.spend(nil, 0, client.ID("job-1"))
	b.spend(nil, 4, client.ID("job-2"))
	b.work(p)
	for e, err := range b.client.Statement(b.ctx, account(4), 0) {
		must(t, err)
		if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED {
			b.submit(client.NewReverseAll(e.GetSequence(), client.ID("dispute")))
		}
	}
	b.submit(client.NewCaptureAll("hold"), client.NewHold(account(2), 5, client.HoldTerms{Timeout: 50 * time.Millisecond}))
	b.until("the hold has expired", func(ctx context.Context) error {
		_, err := b.client.Debit(ctx, account(2), 5)
		return err
	})
	b.run(0, archiveLine("run", target))
	b.submit(client.NewRemoveTopUpPolicy(account(0)))
	want := b.standing()

	swap := func(away string) {
		must(t, m.Kill())
		must(t, os.Rename(m.DataDir(), m.DataDir()+away))
	}
	swap(".old")
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	rows, _ := b.dropped(1, "apply", target, "--leave-out", "id=job-*")
	wantRows(t, rows, map[string]string{"dispute": "check"}, true)
	later := b.submit(client.NewCredit(account(3), 7))[0].GetSequence()
	swap(".given-up")
	must(t, os.Rename(m.DataDir()+".old", m.DataDir()))
	must(t, m.Start())
	b.reconnect()

	b.run(1, droppedLine("list", target), "give its data directory")
	b.dropped(0, "apply", m.DataDir()+".given-up", "--all")
	b.submit(client.NewDebit(account(3), 7))
	if got := b.standing(); got != want {
		t.Errorf("the accounts are\n%swant\n%s", got, want)
	}
	if _, err := b.client.ReverseAll(b.ctx, later); err == nil {
		t.Error("a number of the later history names an entry")
	}
}
