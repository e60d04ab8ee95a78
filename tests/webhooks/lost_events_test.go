package webhooks

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/conditions"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file has the events that default settings could lose or double.

// hasRival reports whether the leader says that a sink's name is taken.
func (b *bank) hasRival(name string) bool {
	status, err := b.client.Operator().LeaderStatus(b.ctx())
	must(b.t, err)
	return slices.ContainsFunc(conditions.Of(status), func(c conditions.Condition) bool {
		return conditions.SinkNameTaken.Is(c) && strings.Contains(c.What, "the sink "+name+" ")
	})
}

func testTakenName(b *bank, name string) {
	b.open(name, name+"-a")
	first, second := b.receive(acceptAll), b.receive(acceptAll)
	old := b.startSink(b.reader, name, first, "--kind=debit")
	b.awaitEvents(first, b.credit(name+"-a"))
	spare := b.start(b.reader, "sink", "webhook", "--url", first.url, "--kind=debit,credit", "--ledger", name, "--name", name)
	spare.AwaitOutput("stands by")
	if b.hasRival(name) {
		b.t.Error("a spare with its flags in another order counts as a rival")
	}
	b.startSink(b.reader, name, first).WantExit(1, "another target or filter")
	b.startSink(b.reader, name, second, "--kind=debit").WantExit(1, "another target or filter", "its own --name")
	b.start(b.operator, "cluster", "doctor").AwaitOutput("sends no events")
	if record := b.sink(name).String(); strings.Contains(record, strings.TrimPrefix(first.url, "http://")) {
		b.t.Errorf("the cluster stores the target: %s", record)
	}

	old.Kill()
	spare.AwaitOutput("sending events")
	if b.hasRival(name) {
		b.t.Error("the condition outlasts the holder")
	}
}

// A supervisor keeps starting a rival, so one may come while the holder restarts.
func testRivalDuringARestart(b *bank, name string) {
	b.open(name, name+"-a")
	first, second := b.receive(acceptAll), b.receive(acceptAll)
	old := b.startSink(b.reader, name, first, "--lease=1m")
	b.awaitEvents(first, b.credit(name+"-a"))
	rival := b.startSink(b.reader, name, second)
	rival.AwaitOutput("stands by")
	b.awaitEvents(first, b.credit(name+"-a"))
	rival.WantExit(1, "another target or filter")

	old.Stop(patience)
	rival = b.startSink(b.reader, name, second)
	rival.AwaitOutput("stands by")
	missed := b.credit(name + "-a")
	b.startSink(b.reader, name, first)
	b.awaitEvents(first, missed)
	rival.WantExit(1, "another target or filter")
}

// A holder that was killed stays in the record, and must not keep its successor out.
func testChangedTarget(b *bank, name string) {
	b.open(name, name+"-a")
	first, second := b.receive(acceptAll), b.receive(acceptAll)
	old := b.startSink(b.reader, name, first)
	b.awaitEvents(first, b.credit(name+"-a"))
	old.Kill()
	b.startSink(b.reader, name, second)
	b.awaitEvents(second, b.credit(name+"-a"))
}

func testHeldBackIsADefault(b *bank, name string) {
	b.open(name, name)
	r := b.receive(acceptAll)
	b.start(b.reader, "sink", "webhook", "--name", name, "--ledger", name, "--url", r.url, "--after=0")
	b.start(b.writer, "topup", "policy", name, "--below=20", "--charge=50", "--payment=card", "--count=1/24h").WantExit(0)
	policy, err := b.client.GetTopUpPolicy(b.ctx(), name)
	must(b.t, err)
	_, err = b.client.SettleTopUp(b.ctx(), policy.GetOpenTopUp(), client.Settlement{Outcome: ballastv1.TopUpOutcome_TOP_UP_OUTCOME_SUCCEEDED})
	must(b.t, err)
	_, err = b.client.Debit(b.ctx(), name, 50_00)
	must(b.t, err)
	b.until("the receiver hears of the limit", func() bool {
		return slices.ContainsFunc(r.events(), func(e event) bool { return e.Type == "top_up_held_back" })
	})
}

func TestARenewalKeepsItsIDAfterARestore(t *testing.T) {
	b := subscribe(t, 2)
	r := b.receive(acceptAll)
	b.start(b.reader, "sink", "webhook", "--name=plans", "--url", r.url, "--kind=allowance_granted", "--after=0", "--lease=1s")
	// pass lets time pass, and waits until everything is delivered.
	pass := func(days time.Duration) {
		_, err := b.client.AdvanceClock(b.ctx(), days*24*time.Hour)
		must(t, err)
		b.awaitSaved("plans", b.credit("c0"))
	}
	ids := func() map[string]bool {
		distinct := map[string]bool{}
		for _, e := range r.events() {
			distinct[e.id] = true
		}
		return distinct
	}
	pass(1)
	backup := filepath.Join(t.TempDir(), "backup")
	b.start(b.operator, "backup", backup).WantExit(0)
	pass(31)
	before := len(r.events())

	m := b.cluster.Member(1)
	must(t, m.Kill())
	must(t, m.Restore(b.ctx(), backup))
	must(t, m.Start())
	b.start(b.operator, "cluster", "finish-restore", "--no-source", "--yes").WantExit(0)
	b.credit("c1") // the renewals get other sequence numbers, and another log time
	pass(32)
	if len(r.events()) < before+2 || len(ids()) != 4 {
		t.Fatalf("two first periods and two renewals have the events %v", r.events())
	}
	_, err := b.client.SetAllowance(b.ctx(), "c0", client.Allowance{Amount: 2000, Every: client.Month, Now: true})
	must(t, err)
	pass(31)
	if len(ids()) != 7 {
		t.Errorf("an upgrade and two more renewals must have ids of their own: %v", r.events())
	}
}
