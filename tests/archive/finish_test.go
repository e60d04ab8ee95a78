package archive_test

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/feature"
	"github.com/ballastdb/ballast/internal/testing/pgtest"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file tries ballast cluster finish-restore.

func finishLine(args ...string) []string {
	return append([]string{"ballast", "--timeout", "2m", "cluster", "finish-restore"}, args...)
}

// answer runs a command line that must succeed, with answers to its questions.
func (b *bank) answer(answers string, line []string) string {
	b.t.Helper()
	cmd := b.command(b.ctx, line...)
	cmd.Stdin = strings.NewReader(answers)
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.t.Fatalf("%q: %v\n%s", line, err, out)
	}
	b.t.Logf("%s", out)
	return string(out)
}

// lostTail is a cluster that has lost all disks, and was restored from an archive that lags.
type lostTail struct {
	*bank
	target, database string
	cards            *processor
	// standing is that of the accounts before the loss.
	standingBefore string
	// plain and group are dropped operations as their callers have sent them.
	plain, group []*ballastv1.Operation
}

// loseTail leaves operations and a card payment only in the tables, and one payment only at the
// processor. One top-up is open at the tables' end, and is paid.
func loseTail(t *testing.T) *lostTail {
	b := &lostTail{bank: alone(t), target: t.TempDir()}
	b.database, b.cards = pgtest.Start(t).Database(t, "billing"), b.startProcessor()
	id, fixed := client.ID, client.TopUpPolicy{Amount: 50_00}
	b.withCards(fixed, client.TopUpPolicy{Target: 80_00}, fixed)
	_, _, err := b.client.Operator().CreateToken(b.ctx, client.TokenTerms{Name: "shop", Role: "writer", Expires: time.Now().Add(time.Hour)})
	must(t, err)
	b.submit(client.NewCredit(account(3), 500), client.NewCredit(account(4), 500), client.NewSetLabels(account(4), map[string]string{"name": "Erased"}, nil),
		client.NewHold(account(3), 40, client.HoldTerms{Timeout: time.Hour}, id("job")))
	b.run(0, archiveLine("run", b.target))

	b.plain = []*ballastv1.Operation{
		client.NewCredit(account(3), 7, id("credit"), client.WithReference("invoice"), client.WithCode(4)),
		client.NewDebit(account(3), 11, id("debit"), client.WithEventTime(time.Now())),
		client.NewTransfer(account(3), account(4), 13, id("transfer")),
		client.NewCharge(account(3), 55, client.WithHold("job")), client.NewCharge(account(4), 3, id("charge")),
	}
	b.group = client.Group(client.NewDebit(account(3), 1, id("group-1")), client.NewCredit(account(4), 1, id("group-2")))
	b.submit(slices.Concat(b.plain, b.group)...)
	b.submit(client.NewRefundPart("debit", 2, id("refund")), client.NewHold(account(4), 9, client.HoldTerms{Timeout: time.Hour}, id("hold")),
		client.NewSetLabels(account(4), map[string]string{"plan": "Gold"}, []string{"name"}), client.NewSetFrozen(account(5), client.FullyFrozen))
	b.spend(nil, 0)
	b.work(b.cards)
	b.spend(nil, 1)
	b.sink(b.database, "ballast")
	b.work(b.cards)
	b.standingBefore = strings.Replace(b.standing(), account(2)+" 10000", account(2)+" 15000", 1)
	b.spend(nil, 2) // no copy has this debit
	b.work(b.cards)
	b.restoreAgain(b.target)
	return b
}

// wantWhole checks the accounts, the cards and the tables.
func (b *lostTail) wantWhole() {
	b.t.Helper()
	if got := b.standing(); got != b.standingBefore {
		b.t.Errorf("the accounts are\n%swant\n%s", got, b.standingBefore)
	}
	must(b.t, b.noOpenTopUp(b.ctx))
	if _, count := b.cards.paid(b.t); count != 3 {
		b.t.Errorf("%d cards were charged, want 3", count)
	}
	b.sink(b.database, "ballast")
	b.sink(b.database, "fresh")
	wantSameTables(b.t, b.dump(b.database, "ballast", ""), b.dump(b.database, "fresh", ""))
	pgtest.Await(b.t, b.database, `(SELECT labels = '{"plan": "Gold"}' FROM ballast.accounts WHERE id = 'account-4') AND
		(SELECT count(*) > 10 AND count(*) = count(DISTINCT sequence) AND NOT bool_or(entry::text ~ 'Gold|Erased')
			FROM ballast.abandoned_entries)`)
}

// compareSteps demands that a command has done the steps that its dry run has listed.
func (b *bank) compareSteps(command, preview, said string) {
	b.t.Helper()
	steps := func(text, mark string) (found []string) {
		for _, match := range regexp.MustCompile(`(?m)^`+mark+` (.*)$`).FindAllStringSubmatch(text, -1) {
			found = append(found, match[1])
		}
		return found
	}
	listed, done := steps(preview, ` \d\.`), steps(said, `.*\[\d/\d\]`)
	if len(listed) == 0 || !slices.Equal(listed, done) {
		b.t.Errorf("the dry run of %s lists %q, but the command has done %q", command, listed, done)
	}
}

// TestTheTablesBringBackWhatTheArchiveLacks follows the runbook after the loss of all disks.
func TestTheTablesBringBackWhatTheArchiveLacks(t *testing.T) {
	b := loseTail(t)
	sink := []string{"ballast", "--timeout", "2m", "sink", "postgres", "--connect", b.database, "--once"}
	b.submit(b.plain[1]) // its caller has not waited
	b.run(1, sink, "ballast cluster finish-restore")
	line := finishLine(b.target, "--postgres", b.database, "--processor", b.cards.url)
	before := b.standing() + b.dump(b.database, "ballast", "")
	b.run(2, finishLine(b.target, "--postgres", b.database, "--yes"), "--processor")
	b.run(2, append(line, "--secret-file", filepath.Join(t.TempDir(), "none")), "that your top-up workers sign with")
	b.run(0, append(line, "--dry-run"), "In a drill")
	b.run(2, append(line, "--whole", "--yes"), "--whole needs")
	preview := b.run(0, append(line, "--dry-run"), "usd: transfer: 1, for 0.13 in all", "rewind the tables billing.ballast")
	b.run(1, line, "nothing was done")
	if b.standing()+b.dump(b.database, "ballast", "") != before {
		t.Fatal("something was changed without a yes")
	}

	said := b.answer("y\ny\n", append(line, "--postgres", b.database+" application_name=again"))
	b.compareSteps("cluster finish-restore", preview, said)
	b.wantWhole()
	if !strings.Contains(said, `as done: "group-1", "group-2", "refund", "hold"`) || !strings.Contains(said, "on again: shop") {
		t.Error("the report lacks the conflicts or the token")
	}
	if !strings.Contains(said, "Is the old cluster gone for good") || strings.Contains(said, "SOURCE") ||
		!strings.Contains(said, "that only the processor knew") {
		t.Error("the question does not warn of a drill, or the report has a placeholder, or does not count the looked-up payments")
	}
	b.run(1, []string{"ballast", "--timeout", "2m", "refund", "debit", "0.02", "--id", "refund"}, "take it as done, and use no new id")
	last := b.credit(1)
	b.submit(slices.Concat(b.plain, b.group)...)
	b.run(0, append(line, "--yes"), "apply 0 operations again")
	if next := b.credit(1); next != last+1 {
		t.Errorf("the retries and a second run have written %d entries", next-last-1)
	}
	b.run(0, sink)
}

// TestFinishRestoreIsKilled as each step begins, during the look-ups, and within the rewind.
func TestFinishRestoreIsKilled(t *testing.T) {
	b := loseTail(t)
	var kill atomic.Pointer[context.CancelFunc] // for the next look-up
	killing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if cancel := kill.Swap(nil); cancel != nil {
			(*cancel)()
			return
		}
		b.cards.ServeHTTP(w, r)
	}))
	t.Cleanup(killing.Close)
	b.env = append(b.env, "XDG_CACHE_HOME="+t.TempDir())
	line := finishLine(b.target, "--postgres", b.database, "--processor", killing.URL, "--yes", "--confirm-tokens")
	// killAt calls then once the command has said a text.
	killAt := func(text string, then func(kill context.CancelFunc)) {
		t.Helper()
		ctx, cancel := context.WithCancel(b.ctx)
		defer cancel()
		cmd := b.command(ctx, line...)
		notes, err := cmd.StderrPipe()
		must(t, err)
		must(t, cmd.Start())
		said := ""
		for lines := bufio.NewScanner(notes); lines.Scan(); {
			if said += lines.Text() + "\n"; strings.Contains(lines.Text(), text) {
				then(cancel)
			}
		}
		if err := cmd.Wait(); !strings.Contains(said, text) || cmd.ProcessState.Exited() {
			t.Fatalf("it was not killed at %q: %v\n%s", text, err, said)
		}
	}
	// blockedAt kills the command when it waits for a table.
	blockedAt := func(text, table string) {
		t.Helper()
		blocker := pgtest.Session(t, b.database, "BEGIN", "LOCK ballast."+table+" IN SHARE MODE")
		killAt(text, func(kill context.CancelFunc) {
			pgtest.Await(t, b.database, "EXISTS (SELECT FROM pg_locks WHERE NOT granted)")
			kill()
		})
		must(t, blocker.Close(b.ctx))
	}
	killAt("[1/3] apply", func(kill context.CancelFunc) { kill() })
	killAt("1. apply", func(cancel context.CancelFunc) { kill.Store(&cancel) })
	before := b.dump(b.database, "ballast", "")
	blockedAt("[2/3] rewind", "grants")
	wantSameTables(t, b.dump(b.database, "ballast", ""), before)
	killAt("[3/3] bring", func(kill context.CancelFunc) { kill() })
	b.run(0, line, "apply 0 operations again")
	b.wantWhole()
}

// TestAMistakeIsNotAppliedUnasked, even if the restore has stopped exactly at the archive's end.
func TestAMistakeIsNotAppliedUnasked(t *testing.T) {
	b, target := alone(t), t.TempDir()
	database := pgtest.Start(t).Database(t, "billing")
	shared := b.credit(accounts)
	b.run(0, archiveLine("run", target))
	b.submit(client.Group(client.NewDebit(account(0), 50, client.ID("job-1")), client.NewDebit(account(1), 50))...)
	b.submit(client.Group(client.NewDebit(account(2), 5, client.ID("with-caps")),
		client.NewSetVelocity(account(2), []client.Cap{{Window: time.Hour, Limit: 5}}))...)
	b.submit(client.NewDebit(account(3), 5))
	b.sink(database, "lagging")
	cut := b.submit(client.Group(client.NewDebit(account(4), 5, client.ID("half")), client.NewDebit(account(5), 5))...)[0].GetSequence()
	b.sink(database, "ballast")
	b.rewind(database, "ballast", cut)
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))

	line := finishLine(target, "--postgres", database, "--schema", "lagging", "--postgres", database, "--schema", "ballast", "--yes")
	b.run(2, line, "--leave-out", "--all")
	for range 2 { // the second run finds the entries aside
		said := b.run(1, append(line, "--leave-out", "id=job-*"), `id "with-caps": a part of its atomic group`, `id "half": a part`)
		if !strings.Contains(said, "Some work is left") || strings.Contains(said, "Next, start") {
			t.Errorf("want one next step in:\n%s", said)
		}
		b.wantBalances(map[string]int64{account(0): 100, account(1): 101, account(2): 102, account(3): 98, account(4): 104}, &processor{})
		b.run(2, line, "--leave-out")
	}
	wantSameTables(t, b.dump(database, "ballast", ""), b.dump(database, "lagging", ""))

	// After a second restore, tables that have missed the first one have another history.
	b.sink(database, "missed")
	b.credit(1)
	b.sink(database, "missed")
	b.restoreAgain(target, "--until-sequence", fmt.Sprint(shared))
	b.credit(2)
	b.run(0, archiveLine("run", target))
	last := b.credit(1)
	b.sink(database, "second")
	b.restoreAgain(target, "--history", b.newestHistory(target))
	b.run(1, finishLine(target, "--postgres", database, "--schema", "missed", "--yes"), "earlier abandoned history")
	b.run(0, finishLine(target, "--postgres", database, "--schema", "second", "--yes"), "apply 1 operation again")
	b.wantInDoubt(client.NewReverseAll(last))
}

// newestHistory returns the name of the history that began last.
func (b *bank) newestHistory(target string) string {
	folders, err := filepath.Glob(filepath.Join(target, b.cluster.ID.String()+"*"))
	must(b.t, err)
	return filepath.Base(slices.Max(folders))
}

// TestADrillLeavesProductionsTablesAlone, unless it is told to take them, and their sink is gone.
func TestADrillLeavesProductionsTablesAlone(t *testing.T) {
	production, target := alone(t), t.TempDir()
	database := pgtest.Start(t).Database(t, "billing")
	production.run(0, archiveLine("run", target))
	production.credit(1)
	production.sink(database, "ballast")
	before := production.dump(database, "ballast", "")

	drill := connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false)
	drill.open()
	drill.sink(database, "stranger")
	drill.restoreAgain(target)
	line := finishLine(target, "--postgres", database, "--yes")
	drill.run(0, append(line, "--allow-workers"), "does not change the tables", "--take-tables")
	drill.wantBalances(map[string]int64{account(0): 100}, &processor{})
	wantSameTables(t, drill.dump(database, "ballast", ""), before)

	twin := connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false)
	twin.restoreAgain(target)
	twin.run(1, append(line, "--schema", "stranger", "--take-tables"), "neither this cluster nor")

	// Production's sink writes while the operator's command waits for its lock.
	stop := production.background(production.command(production.ctx, "ballast", "--timeout", "2m", "sink", "postgres", "--connect", database))
	pgtest.Await(t, database, fmt.Sprint("(SELECT sequence FROM ballast.position) = ", production.credit(1)))
	cmd := drill.command(drill.ctx, append(line, "--take-tables")...)
	notes, err := cmd.StderrPipe()
	must(t, err)
	must(t, cmd.Start())
	said := ""
	for lines := bufio.NewScanner(notes); lines.Scan(); {
		if said += lines.Text(); strings.HasPrefix(lines.Text(), "Waiting until no sink") {
			pgtest.Await(t, database, fmt.Sprint("(SELECT sequence FROM ballast.position) = ", production.credit(1)))
			stop()
		}
	}
	if cmd.Wait() == nil || !strings.Contains(said, "a sink still writes") {
		t.Fatalf("beside a sink, it says: %s", said)
	}

	drill.run(0, append(line, "--take-tables"), "rewind")
	drill.wantBalances(map[string]int64{account(0): 300}, &processor{})
	drill.sink(database, "fresh")
	wantSameTables(t, drill.dump(database, "ballast", ""), drill.dump(database, "fresh", ""))
}

// TestTheGuardEndsWithAWholeSource, here the old data directory beside an archive that lags.
func TestTheGuardEndsWithAWholeSource(t *testing.T) {
	b, target := alone(t), t.TempDir()
	b.credit(accounts)
	b.run(0, archiveLine("run", target))
	dropped := b.credit(1)
	m := b.cluster.Member(1)
	must(t, m.Kill())
	must(t, os.Rename(m.DataDir(), m.DataDir()+".old"))
	b.restoreAgain(target)
	said := b.run(0, finishLine(target, m.DataDir()+".old", "--whole", "--yes"), "apply 1 operation again")
	if strings.Contains(said, "If the old cluster ran after") {
		t.Errorf("it doubts a whole source:\n%s", said)
	}
	b.wantInDoubt(client.NewReverseAll(dropped))
	b.submit(client.NewReverseAll(b.credit(1)))
}

// TestALedgerOnStandbyKeepsAnotherClustersPayments: after a split, the new cluster charges a card
// under the id that the old cluster would make next.
func TestALedgerOnStandbyKeepsAnotherClustersPayments(t *testing.T) {
	old, file := alone(t), filepath.Join(t.TempDir(), "split.backup")
	records := old.withCards(client.TopUpPolicy{Amount: 50_00})
	old.run(0, []string{"ballast", "--timeout", "2m", "ledger", "standby", "usd"})
	old.run(0, []string{"ballast", "--timeout", "2m", "backup", file})
	moved := connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false)
	moved.restoreAgain(file)
	moved.run(0, []string{"ballast", "--timeout", "2m", "ledger", "standby", "usd", "--off"})
	must(t, moved.client.Operator().AllowWorkers(moved.ctx))
	p := moved.startProcessor()
	moved.spend(nil, 0)
	moved.work(p)

	_, last := old.restoreAgain(file)
	old.startProcessor() // for its secret
	old.run(0, droppedLine("apply", file, "--all", "--processor", p.url), "The ledger usd is on standby")
	if said := old.run(0, finishLine(file, "--processor", p.url, "--yes")); strings.Count(said, "standby") != 1 {
		t.Errorf("want one line about the standby in:\n%s", said)
	}
	old.wantBalances(records, &processor{})
	if e, err := old.client.Entry(old.ctx, last+1); err == nil {
		t.Errorf("the ledger has got %v", e)
	}
}

// TestFinishRestoreAsksForTheRaise if the data is older than the oldest served version.
func TestFinishRestoreAsksForTheRaise(t *testing.T) {
	t.Parallel()
	const file = "../compat/testdata/295f951c/cluster.backup"
	b := connect(t, testcluster.Start(t, testcluster.Options{Members: 1, ByHand: true}), false)
	b.restoreAgain(file)
	line := finishLine(file, "--no-lookups")
	b.run(1, append(line, "--yes"), "add --raise-version")
	cmd := b.command(b.ctx, line...)
	cmd.Stdin = strings.NewReader("y\ny\n")
	out, _ := cmd.CombinedOutput() // the backup has a top-up that needs a person
	answer, err := b.client.Operation(b.ctx, "any")
	if err != nil || answer.GetClusterVersion() != feature.OldestServed || !strings.Contains(string(out), "Next, start the workers") {
		t.Errorf("the version is %d: %v\n%s", answer.GetClusterVersion(), err, out)
	}
}
