package archive_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcheck"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has what waits between a restore and its finish.

const finishAdvice = "run ballast cluster finish-restore"

func ballastLine(words string) []string { return strings.Fields("ballast --timeout 2m " + words) }

// output returns what a command line says, whatever its exit code is.
func (b *bank) output(line []string) string {
	out, _ := b.command(b.ctx, line...).CombinedOutput()
	return strings.Join(strings.Fields(string(out)), " ")
}

// awaitNoAdvice waits until a top-up worker has reported, and the doctor names no finish-restore.
// The limit is well below the time for which that worker reports other errors.
func (b *bank) awaitNoAdvice() {
	b.t.Helper()
	testcheck.Within(time.Minute).Eventually(b.t, "the doctor has forgotten the restore", func() bool {
		list, err := b.client.Operator().Workers(b.ctx)
		must(b.t, err)
		reported := slices.ContainsFunc(list.GetWorkers(), func(w *ballastv1.Worker) bool { return w.GetKind() == "topup" })
		return reported && !strings.Contains(b.output(ballastLine("cluster doctor")), "finish-restore")
	})
}

// wantWaiting checks whether the cluster refuses to lease top-ups.
func (b *bank) wantWaiting(want bool) {
	b.t.Helper()
	_, err := b.client.LeaseTopUps(b.ctx, "test", 1, time.Second)
	if err != nil != want || want && !strings.Contains(err.Error(), finishAdvice) {
		b.t.Fatalf("workers should wait: %t, but a lease gives %v", want, err)
	}
}

func TestARestoreWithTheOldIDWaitsUntilItIsFinished(t *testing.T) {
	b, target := alone(t), t.TempDir()
	records := b.withCards(client.TopUpPolicy{Amount: 50_00})
	b.run(0, ballastLine("token create shop --role writer"))
	b.spend(records, 0)
	b.run(0, archiveLine("run", target))
	b.restoreAgain(target)

	p := b.startProcessor()
	var events atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { events.Add(1) }))
	t.Cleanup(receiver.Close)
	b.env = append(b.env, strings.Replace(b.env[len(b.env)-1], "PROCESSOR", "WEBHOOK", 1))
	b.startAndAwait(finishAdvice, ballastLine("topup worker --processor "+p.url)...)
	b.startAndAwait(finishAdvice, ballastLine("sink webhook --name new --kind credit --url "+receiver.URL)...)
	b.submit(client.NewCredit(account(1), 1)) // the new sink must not skip it
	b.awaitState(b.cluster.Member(1), finishAdvice)
	if said := b.output(ballastLine("cluster doctor")); !strings.Contains(said, "1 token is off") || !strings.Contains(said, finishAdvice) {
		t.Errorf("the doctor says: %s", said)
	}
	b.run(0, archiveLine("run", t.TempDir())) // the archive never waits
	b.run(0, finishLine(target, "--processor", p.url, "--dry-run"))
	b.run(0, droppedLine("apply", target, "--all", "--processor", p.url), finishAdvice)
	if _, charges := p.paid(t); charges > 0 || events.Load() > 0 {
		t.Fatalf("before the finish, there were %d charges and %d events", charges, events.Load())
	}

	b.run(0, finishLine(target, "--processor", p.url, "--yes"), "The restore is finished", "still off", "--confirm-tokens")
	if said := b.output(ballastLine("cluster doctor")); !strings.Contains(said, "tokens-off") {
		t.Errorf("while all tokens are off, the doctor says: %s", said)
	}
	b.run(0, finishLine(target, "--processor", p.url, "--yes", "--confirm-tokens"), "These tokens are on again: shop")
	b.until("the same workers go on", func(ctx context.Context) error {
		if _, charges := p.paid(t); charges != 1 || events.Load() == 0 {
			return fmt.Errorf("%d charges and %d events", charges, events.Load())
		}
		return b.noOpenTopUp(ctx)
	})
	b.awaitNoAdvice()
}

// Its data has cluster version 13, and its source is gone.
func TestARestoreCanBeFinishedWithoutASource(t *testing.T) {
	t.Parallel()
	b, file := connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false), filepath.Join(t.TempDir(), "backup")
	b.restoreAgain("../compat/testdata/1d61376c/cluster.backup")
	b.run(0, ballastLine("token confirm --allow-workers"))
	b.run(0, ballastLine("token create till --role writer"))
	b.run(0, ballastLine("backup "+file))
	b.restoreAgain(file)
	b.run(2, finishLine("--yes"), "--no-source")
	b.run(2, finishLine(file, "--no-source"), "either")
	b.run(1, finishLine("--no-source"), "nothing was done")
	b.run(0, finishLine("--no-source", "--dry-run"), "no card payment is looked up")
	b.wantWaiting(true)
	if said := b.answer("y\ny\n", finishLine("--no-source")); !strings.Contains(said, "on again") || !strings.Contains(said, "till") {
		t.Error("the token is still off")
	}
	b.wantWaiting(false)
}

// A split and a staging copy have a new id, as has a cluster that replaces the old one.
func TestACopyIsNotToldToFinishItsRestore(t *testing.T) {
	old, file := alone(t), filepath.Join(t.TempDir(), "backup")
	old.run(0, ballastLine("backup "+file))
	b := connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false)
	if said, _ := b.restoreAgain(file); !strings.Contains(said, "Only if this cluster replaces the old one") {
		t.Errorf("the restore says: %s", said)
	}
	b.awaitState(b.cluster.Member(1), "if it replaces the old cluster")
	b.run(0, finishLine(file, "--yes"), "still wait")
	b.startAndAwait("if it replaces the old cluster", ballastLine("topup worker --processor "+b.startProcessor().url)...)
	b.run(0, ballastLine("token confirm --allow-workers"))
	b.wantWaiting(false)
	b.awaitNoAdvice()
}

// The advice of --no-source: a backup of the restored cluster lets the command look payments up.
func TestTheClustersOwnBackupIsASource(t *testing.T) {
	b, lost, own := alone(t), t.TempDir(), filepath.Join(t.TempDir(), "backup")
	records, p := b.withCards(client.TopUpPolicy{Amount: 50_00}), b.startProcessor()
	b.run(0, archiveLine("run", lost))
	b.spend(nil, 0)
	b.work(p)
	b.restoreAgain(lost)
	b.run(0, ballastLine("backup "+own))
	b.run(0, finishLine(own, "--processor", p.url, "--yes"), "The restore is finished")
	b.wantBalances(records, p)
}

func TestASecondRestoreNamesWhatTheFirstHasLeft(t *testing.T) {
	b, target := alone(t), t.TempDir()
	database := pgtest.Start(t).Database(t, "billing")
	b.run(0, archiveLine("run", target))
	caps := client.NewSetVelocity(account(2), []client.Cap{{Window: time.Hour, Limit: 5}}, client.ID("caps"))
	b.submit(client.NewCredit(account(0), 5, client.ID("payment")), client.NewCredit(account(1), 5, client.ID("mistake")), caps)
	b.sink(database, "ballast")
	line := finishLine(target, "--postgres", database, "--yes")
	b.restoreAgain(target)
	b.run(1, append(line, "--leave-out", "id=mistake"), `id "caps"`, "still wait")
	b.wantWaiting(true)

	b.restoreAgain(target)
	said := b.run(1, line, `id "caps": an earlier restore has dropped`, "abandoned_entries")
	if strings.Contains(said, "mistake") || strings.Contains(said, `id "payment"`) {
		t.Errorf("it names what needs no person:\n%s", said)
	}
	b.wantWaiting(true)
	b.run(1, append(line, "--allow-workers"), `id "caps"`, "Once you have seen to them, start")
	b.wantWaiting(false)
	b.submit(caps)
	b.run(0, line)
	b.wantBalances(map[string]int64{account(0): 5, account(1): 0}, &processor{})
}

func TestInputThatIsNoBackupIsNotStored(t *testing.T) {
	b := alone(t)
	zeros, err := os.Open("/dev/zero")
	must(t, err)
	defer zeros.Close()
	input := &io.LimitedReader{R: zeros, N: 64 << 20}
	cmd := b.command(b.ctx, finishLine("-", "--yes")...)
	cmd.Stdin = input
	out, _ := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != 1 || input.N < 60<<20 {
		t.Errorf("it has left %d bytes unread, and says: %s", input.N, out)
	}
}
