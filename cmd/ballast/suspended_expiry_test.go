package main

import (
	"fmt"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/roster"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

func TestACopyKeepsOldEntriesUntilAnOperatorDecides(t *testing.T) {
	m, s := startMember(t)
	for i := range 40 {
		m.Submit(t, "APPLIED", m.Stamped(fakes.Credit(fmt.Sprint("old-", i), "ann", 1)))
	}
	m.Pass(t, 30*24*time.Hour)
	after := func(command string, expires bool, says ...string) {
		t.Helper()
		s.says(command, says...)
		if _, ok, err := m.Fsm.Expirable(m.Now.UnixNano()); ok != expires || err != nil {
			t.Errorf("after %s, entries expire: %t, %v", command, ok, err)
		}
	}
	after("settings set journal_retention_time=10d --forget", true)
	for _, decision := range []string{"settings set journal_retention_time=10d --forget", "token confirm --allow-workers"} {
		if err := m.OperatorConfig.Commands.Announce(fakes.Context(t), roster.CopyRecord(true)); err != nil {
			t.Fatal(err)
		}
		after("settings set transfer_rate=16MiB", false, "not error")
		after("settings set journal_retention_time=10d", false, "repeat the command with --forget")
		after(decision, true, "not error")
		if waits := m.Fsm.Precautions().WorkersWait(); waits == (decision == "token confirm --allow-workers") {
			t.Errorf("after %s, workers wait: %t", decision, waits)
		}
	}
}
