package laws

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/fsm/sums"
	"github.com/ballastdb/ballast/internal/vfs"
)

// This file has law 6 for reports: paid and free credit each add up by themselves.

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// replay returns a whole state machine that has applied the run's log. The caller must close it.
func (r *run) replay() *fsm.FSM {
	machine, err := fsm.Open(fsm.Config{Dir: "/", FS: vfs.NewMem(), SegmentBytes: 1 << 16, Fatal: must})
	must(err)
	for i, c := range r.log {
		machine.Apply(&raft.Log{Index: uint64(i + 1), Term: 1, Type: raft.LogCommand, Data: c.encode(machine.ClusterVersion())})
	}
	return machine
}

// encode returns the call as a proposal at a cluster version.
func (c *call) encode(version uint32) []byte {
	switch {
	case c.version != 0:
		return proposal.EncodeRaiseVersion(c.now, version, c.version)
	case len(c.ops) == 0:
		return proposal.EncodeTick(c.now, version)
	}
	b := proposal.NewBuilder(version)
	b.SetCaller(string(c.ops[0].Caller))
	for i := range c.ops {
		must(b.Add(proposal.AppendOperation(nil, &c.ops[i]), 1))
	}
	return b.Finish(c.now)
}

// rowsOf returns a report's sums by account. Without accounts it has all, which are added up in
// another way.
func rowsOf(store *sums.Store, p sums.Period, accounts ...string) map[string]sums.Sums {
	report, err := store.OpenReport(sums.Query{Period: p, Accounts: accounts, Preserve: 1 << 20})
	must(err)
	rows := map[string]sums.Sums{}
	err = report.Each(func() error { return nil }, func(row *sums.Row) error {
		rows[row.Account] = row.Sums
		return nil
	})
	must(errors.Join(err, report.Close()))
	return rows
}

func (r *run) checkReports() (found []Violation) {
	machine := r.replay()
	defer machine.Close()
	dir, err := os.MkdirTemp("", "laws")
	must(err)
	defer os.RemoveAll(dir)
	store := sums.New(sums.Config{
		Machine: machine, Dir: dir, Logger: hclog.NewNullLogger(), SummaryEntries: 1 + machine.Head().Sequence/4,
	})
	if len(r.log)%2 == 0 { // the other histories are read from the journal
		must(store.Summarize(context.Background(), false))
	}
	check := func(ok bool, rule, account, period string, row sums.Sums) {
		if !ok {
			found = append(found, Violation{6, rule, fmt.Sprintf("%s in %s: %+v", account, period, row)})
		}
	}
	for id, row := range rowsOf(store, sums.Period{}) {
		check(row.All.Opening == 0 && row.Free.Opening == 0, "a report does not add up", id, "all time", row)
		check(row == rowsOf(store, sums.Period{}, id)[id], "two reports differ", id, "all time", row)
		if r.raisedAt != 0 { // the rest is not true of older entries
			continue
		}
		check(row.Free.Moved[sums.TransferredIn] <= row.Free.Moved[sums.TransferredOut], "a transfer gives free credit", id, "all time", row)
		used := row.All.Moved[sums.Used] - row.All.Moved[sums.Refunded]
		free := row.Free.Moved[sums.Used] - row.Free.Moved[sums.Refunded]
		check(free >= 0 && free <= used+r.judge.byID[id].unexplained(), "paid or free usage is below 0", id, "all time", row)
	}
	for month := time.Date(2027, time.January, 1, 0, 0, 0, 0, time.UTC); month.UnixNano() <= r.now; month = month.AddDate(0, 1, 0) {
		if month.UnixNano() <= r.raisedAt {
			continue
		}
		name := MonthOf(month.UnixNano())
		for id, row := range rowsOf(store, sums.Period{From: month.UnixNano(), Until: month.AddDate(0, 1, 0).UnixNano()}) {
			var want Flows
			if flows := r.judge.Flows(id)[name]; flows != nil {
				want = *flows
			}
			column := func(c sums.Column) Credit { return Credit{row.All.Moved[c], row.Free.Moved[c]} }
			got := Flows{column(sums.Granted), column(sums.Expired), column(sums.Revoked)}
			check(got == want, "a report differs from the entries", id, fmt.Sprintf("%s, with %+v", name, want), row)
			check(row.Free.Closing >= 0 && row.Free.Moved[sums.PaidIn] == 0, "free credit is paid in or below 0", id, name, row)
		}
	}
	return append(found, r.checkRevenue(store)...)
}
