package bugs

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/panics"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// fatalGroup begins with a credit that must never be seen. Its second operation is fatal.
func fatalGroup() []*ballastv1.Operation {
	return client.Group(
		client.NewCredit("ann", 1_000_000, client.ID("gift")),
		client.NewHold("ann", 100, client.HoldTerms{}, client.ID("job-1"), client.WithReference("bug-op")),
		client.NewSetLabels("ann", map[string]string{"email": secret}, nil, client.ID("label")),
	)
}

// crash waits until no majority is left, and returns a member that has ended and its last message.
// trigger runs meanwhile.
func (b *bank) crash(trigger func(context.Context) error) (crashed *testcluster.Member, message string) {
	b.t.Helper()
	ctx, cancel := context.WithCancel(b.ctx)
	failure := make(chan error, 1)
	go func() { failure <- trigger(ctx) }()
	must(b.t, testcluster.Until(b.ctx, "a majority has crashed", func(context.Context) error {
		running := 0
		for _, m := range b.cluster.Members {
			if m.Running() {
				running++
			} else {
				crashed = m
			}
		}
		if 2*running > len(b.cluster.Members) {
			return fmt.Errorf("%d members run", running)
		}
		return nil
	}))
	cancel()
	if err := <-failure; !errors.Is(err, client.ErrUnknownOutcome) {
		b.t.Fatalf("the call that met the bug: %v", err)
	}
	if code, err := crashed.Wait(b.ctx); code != 1 {
		b.t.Fatalf("%s ended with %d, %v", crashed.Name, code, err)
	}
	b.stopAll()
	_, message, _ = strings.Cut(b.logOf(crashed), "fatal: this process ends now")
	message, _, _ = strings.Cut(message, "\n")
	return crashed, strings.ReplaceAll(message, `\"`, `"`)
}

// stopAll ends the members, each of which may crash at any moment.
func (b *bank) stopAll() {
	b.t.Helper()
	for _, m := range b.cluster.Members {
		_ = m.Terminate()
		_, err := m.Wait(b.ctx)
		must(b.t, err)
	}
}

// repairAll is the runbook's way that keeps every write.
func (b *bank) repairAll() {
	b.t.Helper()
	b.stopAll()
	for _, m := range b.cluster.Members {
		m.SetProgram(b.repaired)
		must(b.t, m.Start())
	}
	b.leader()
}

func (b *bank) submitFatalGroup(ctx context.Context) error {
	_, err := b.client.Submit(ctx, fatalGroup()...)
	return err
}

func wantParts(t *testing.T, message string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(message, part) {
			t.Errorf("the last message lacks %q: %s", part, message)
		}
	}
}

// recovery returns the command that makes a stopped member the only one.
func (b *bank) recovery(m *testcluster.Member) []string {
	b.t.Helper()
	line := []string{"ballastd", "recover", "--config", configOf(m)}
	plan := b.run(anyCode, line)
	phrase := regexp.MustCompile(`give up every member but \S+ and every change after index \d+`).FindString(plan)
	if phrase == "" {
		b.t.Fatalf("no recovery is offered:\n%s", plan)
	}
	return append(line, "--phrase", phrase)
}

func configOf(m *testcluster.Member) string { return filepath.Join(m.Dir, "ballastd.toml") }

// crashRecord returns the path of the file in which a member names its fatal entry.
func crashRecord(m *testcluster.Member) string { return filepath.Join(m.DataDir(), "crash") }

func TestARepairedProgramKeepsEveryWrite(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true, TLS: true})
	b.credit("ann", 12_300)
	crashed, message := b.crash(b.submitFatalGroup)
	wantParts(t, message, "log entry ", `operation "job-1"`, "kind hold", "olga", `group that begins with "gift"`,
		"evaluate.go", panics.Runbook)
	b.run(anyCode, []string{"ballast", "cluster", "doctor", "--timeout", "2s"}, panics.Runbook)

	b.run(1, b.recovery(crashed), "would crash too", `"job-1"`, panics.Runbook)

	b.repairAll()
	results, err := b.client.Submit(b.ctx, fatalGroup()...)
	if err != nil || !results[1].GetReplayed() {
		t.Fatalf("the entry was skipped: %v, %v", results, err)
	}
	account, err := b.client.Account(b.ctx, "ann")
	if err != nil || account.GetPosted() != 1_012_300 || account.GetHeld() != 100 {
		t.Errorf("after the repair: %v, %v", account, err)
	}
	must(t, testcluster.Until(b.ctx, "the member forgets its crash", func(context.Context) error {
		if _, err := os.Stat(crashRecord(crashed)); err == nil {
			return errors.New("the record is still there")
		}
		return nil
	}))
}

func TestAPanicInTheJournalIsAFatalEntryToo(t *testing.T) {
	b := openBank(t, testcluster.Options{ByHand: true, Members: 1})
	backup := filepath.Join(t.TempDir(), "bank.backup")
	b.run(0, []string{"ballast", "backup", backup})
	b.credit("ann", 500)
	crashed, _ := b.crash(func(ctx context.Context) error {
		_, err := b.client.Credit(ctx, "ann", 1, client.WithReference("bug-journal"))
		return err
	})
	b.run(anyCode, []string{"ballastd", "recover", "--config", configOf(crashed)}, "has crashed at log entry", panics.Runbook)
	// The record is enough, as for a bug that strikes only the member's own files.
	b.runRepaired(1, b.recovery(crashed), "would crash too", "append.go", "first delete "+crashRecord(crashed))

	must(t, os.Remove(crashRecord(crashed)))
	b.run(1, b.recovery(crashed), "would crash too", "writing its entries to the journal")
	again := []string{"ballastd", "restore", backup, "--config", configOf(crashed), "--name", crashed.Name}
	b.run(anyCode, append(again, "--cluster-id", b.cluster.ID.String()), "mv -T "+crashed.DataDir())
	b.restore(backup)
	b.run(0, []string{"ballast", "dropped", "apply", crashed.DataDir(), "--all"}, "The replay stops")
	b.wantBalance("ann", 500)
}

// restore starts a cluster of one member from a backup or an archive, and connects to it.
func (b *bank) restore(source string, says ...string) {
	b.t.Helper()
	options := testcluster.Options{Members: 1, Dir: b.t.TempDir(), Program: filepath.Join(b.planted, "ballastd"), Planted: true}
	cluster, err := testcluster.New(b.ctx, options)
	must(b.t, err)
	b.t.Cleanup(func() { must(b.t, cluster.Close()) })
	m := cluster.Member(1)
	must(b.t, os.RemoveAll(m.DataDir()))
	config := filepath.Join(m.Dir, "ballastd.toml")
	b.run(0, []string{"ballastd", "restore", source, "--config", config, "--name", m.Name, "--cluster-id", cluster.ID.String()}, says...)
	must(b.t, m.Start())
	b.connect(cluster, false)
}

func TestDroppedRescuesWhatCameBeforeAFatalOperation(t *testing.T) {
	b := openBank(t, testcluster.Options{})
	backup := filepath.Join(t.TempDir(), "bank.backup")
	b.credit("ann", 10_000)
	b.run(0, []string{"ballast", "backup", backup})
	b.credit("ann", 2_300, client.ID("after-the-backup"))
	crashed, message := b.crash(func(ctx context.Context) error {
		// The first credit is applied before the panic, but never acknowledged.
		_, err := b.client.Submit(ctx, append([]*ballastv1.Operation{client.NewCredit("ann", 7)}, fatalGroup()...)...)
		return err
	})
	entry := regexp.MustCompile(`log entry \d+ cannot be applied`).FindString(message)

	b.restore(backup)
	b.wantBalance("ann", 10_000)
	b.run(0, []string{"ballast", "dropped", "list", crashed.DataDir()}, "after-the-backup", entry)
	b.run(0, []string{"ballast", "dropped", "apply", crashed.DataDir(), "--all"}, "The replay stops after log entry", entry, `"job-1"`,
		"If a member ran another program")
	b.wantBalance("ann", 12_300)

	apply := []string{"ballast", "dropped", "apply", crashed.DataDir(), "--all"}
	b.runRepaired(0, apply, "The replay stops after log entry", `"job-1"`, "--send-fatal")
	b.wantBalance("ann", 12_300)
	b.repairAll()
	b.runRepaired(0, append(apply, "--send-fatal"))
	if account, err := b.client.Account(b.ctx, "ann"); err != nil || account.GetPosted() != 1_012_307 {
		t.Errorf("with the fatal entry: %v, %v", account, err)
	}
}

// The cluster ran a program without the bug, so its archive has the entry, and later ones.
func TestARestoreStopsBeforeAFatalEntryAndSaysSo(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1, Program: "repaired"})
	old, archive := b.cluster.Member(1), t.TempDir()
	b.credit("ann", 10_000)
	b.run(0, []string{"ballast", "archive", "run", archive, "--once"})
	early, err := b.client.Credit(b.ctx, "ann", 2_000)
	must(t, err)
	b.credit("ann", 300)
	must(t, b.submitFatalGroup(b.ctx))
	b.credit("ann", 5)
	b.run(0, []string{"ballast", "archive", "run", archive, "--once"})
	b.stopAll()

	b.run(1, []string{"ballastd", "archive", "verify", archive}, `"job-1"`)
	b.run(0, []string{"ballastd", "archive", "verify", archive, "--until-sequence", fmt.Sprint(early.GetSequence())})
	b.restore(archive, "The replay stops after log entry", `"job-1"`, "acknowledged writes are left out")
	b.wantBalance("ann", 12_300)
	b.run(anyCode, []string{"ballast", "dropped", "list", archive}, "acknowledged writes are left out")
	b.run(anyCode, []string{"ballast", "dropped", "list", old.DataDir()}, "The replay stops", "gift", "This member has applied that entry")
	b.run(1, []string{"ballast", "dropped", "apply", old.DataDir(), "--all"}, "nothing was sent", "--send-fatal")
	b.wantBalance("ann", 12_300)
}

func TestAFatalTimerNamesItsAccount(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	b.credit("bug-timer", 5)
	_, message := b.crash(func(context.Context) error {
		_, err := b.client.Submit(b.ctx, client.NewCreateGrant("bug-timer", 100, client.GrantTerms{Expires: client.Expiry{In: 2 * time.Second}}))
		return errors.Join(err, client.ErrUnknownOutcome)
	})
	wantParts(t, message, "log entry ", `the account "bug-timer" was due`, "nil map", panics.Runbook)
	b.repairAll()
	b.wantBalance("bug-timer", 5)
}

// The void returns money to a revoked grant. The top-up's source gets it after all operations of
// the entry.
func TestAFatalRepaymentNamesItsOperation(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	b.credit("bug-read", 5000)
	policy := client.NewSetTopUpPolicy("ann", client.TopUpPolicy{Threshold: 1, Amount: 5000, Source: "bug-read"})
	policy.GetSetTopUpPolicy().ExpiresIn = int64(24 * time.Hour)
	_, err := b.client.Submit(b.ctx, policy)
	must(t, err)
	var topUp string
	for open, err := range b.client.ListTopUps(b.ctx, false) {
		must(t, err)
		topUp = open.GetId()
	}
	for _, op := range []*ballastv1.Operation{
		client.NewSettleTopUp(topUp, client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED}),
		client.NewHold("ann", 4242, client.HoldTerms{Timeout: time.Hour}, client.ID("job-1")),
		client.NewRevokeGrant(topUp),
	} {
		results, err := b.client.Submit(b.ctx, op)
		if err != nil || results[0].GetCode() != ballastv1.ResultCode_RESULT_CODE_APPLIED {
			t.Fatalf("%v: %v, %v", op, results, err)
		}
	}
	_, message := b.crash(func(ctx context.Context) error {
		_, err := b.client.Submit(ctx, client.NewVoidHold("job-1", client.ID("cancel")))
		return err
	})
	wantParts(t, message, `the operation "cancel"`)
}

func TestAPanicWhileLookingAheadBlamesNoSingleOperation(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	_, message := b.crash(func(ctx context.Context) error {
		guilty := client.NewCredit("ann", 1, client.WithReference("bug-ahead"))
		_, err := b.client.Submit(ctx, client.NewCredit("ann", 1, client.ID("first")), guilty)
		return err
	})
	wantParts(t, message, `operation "first"`, "or a later operation")
}

func TestAPanicOnTheCommitPathStaysFatal(t *testing.T) {
	b := openBank(t, testcluster.Options{Members: 1})
	_, message := b.crash(func(ctx context.Context) error {
		_, err := b.client.Credit(ctx, "ann", 1, client.WithReference("bug-queue"))
		return err
	})
	wantParts(t, message, "queue.go", panics.Runbook)
}
