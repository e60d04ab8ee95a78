package outgrown

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/ballastdb/ballast/admin/workload"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/procstat"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// measureJobs measures everything besides writes that could grow with the history.
func (t *trial) measureJobs(ctx context.Context, turn *driver.Turn) error {
	for _, job := range []struct {
		name string
		do   func(context.Context) error
	}{
		{"the oldest page of a statement", t.oldStatement},
		{"the month's report", t.report},
		{"a snapshot, and trimming the log", t.snapshot},
		{"a backup", t.backup},
		{"a new member's copy, with its index", t.copy},
		{"a restart, until the first write", t.restart},
	} {
		before, err := t.reads()
		began := time.Now()
		if err := errors.Join(err, job.do(ctx)); err != nil {
			return fmt.Errorf("%s: %w", job.name, err)
		}
		turn.Add(job.name+", s", time.Since(began).Seconds())
		after, err := t.reads()
		if err != nil {
			return err
		}
		turn.Add(job.name+": read, MiB", (after.bytes-before.bytes)/mib)
		if err := t.addHeld(ctx, turn, job.name); err != nil {
			return err
		}
	}
	turn.Add("history with its indexes, MiB",
		(driver.FilesIn(t.voters[0].DataDir(), "journal").Bytes()+driver.FilesIn(t.voters[0].DataDir(), "derived").Bytes())/mib)
	return nil
}

// addHeld adds what the leader holds after a job.
func (t *trial) addHeld(ctx context.Context, turn *driver.Turn, job string) error {
	leader, _, err := t.Leader(ctx)
	if err != nil {
		return err
	}
	files, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", leader.PID()))
	memory, also := procstat.MemoryOf(leader.PID())
	turn.Add(job+": open files afterwards", float64(len(files)))
	turn.Add(job+": allocated afterwards, MiB", float64(memory.Anonymous)/mib)
	return errors.Join(err, also)
}

func (t *trial) oldStatement(ctx context.Context) error {
	page, err := t.Client.StatementPage(ctx, anyAccount(), client.Stretch{Forward: true})
	if err == nil && len(page.GetEntries()) == 0 {
		err = errors.New("the page is empty")
	}
	return err
}

// report reads the report of a month that has the whole history.
func (t *trial) report(ctx context.Context) error {
	until := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 1)
	period := &ballastv1.Period{From: until.AddDate(0, -1, 0).UnixNano(), Until: until.UnixNano(), Timezone: "UTC"}
	report, err := t.Client.ExportReport(ctx, "", &ballastv1.ExportReportRequest{Ledger: workload.Ledger, Period: period})
	if err != nil {
		return err
	}
	for _, err := range report.Rows() {
		if err != nil {
			return err
		}
	}
	return nil
}

func (t *trial) backup(ctx context.Context) error {
	backup, err := t.Client.Operator().Backup(ctx, t.voters[0].ClientAddress, 0, true)
	if err != nil {
		return err
	}
	defer backup.Close()
	_, err = io.Copy(io.Discard, backup)
	return err
}

// snapshot gives the backup its snapshot. It also makes sure that a new member copies the history,
// and does not replay the log.
func (t *trial) snapshot(ctx context.Context) error {
	if err := t.Snapshot(ctx, t.voters...); err != nil {
		return err
	}
	return t.TrimLog(ctx, t.voters...)
}

func (t *trial) copy(ctx context.Context) error {
	spare := t.Members[t.members]
	if err := t.Add(ctx, spare); err != nil {
		return err
	}
	if err := t.CaughtUp(ctx, spare); err != nil {
		return err
	}
	err := driver.Await(ctx, "has indexed all entries", func(s *ballastv1.StatusResponse) bool {
		return s.GetJournal().GetHoles() == 0 && s.GetJournal().GetUnindexedEntries() == 0
	}, spare)
	return errors.Join(err, t.Remove(ctx, spare))
}

func (t *trial) restart(ctx context.Context) error {
	if err := t.stop(ctx); err != nil {
		return err
	}
	for _, m := range t.voters {
		if err := m.Start(); err != nil {
			return err
		}
	}
	return t.Apply(ctx, ownCredit())
}
