package storage

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/procstat"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

// Memory returns the benchmark of a member's memory.
func Memory() *cobra.Command {
	accounts := driver.Accounts{Count: 10_000_000}
	cmd := &cobra.Command{Use: "memory", Short: "Measure a member's memory after its slowest restart, with 64 MiB of operation ids"}
	accounts.Flags(cmd)
	grants := cmd.Flags().Bool("grants", false, "give each account a grant")
	measure := func(ctx context.Context, t *driver.Turn, p driver.Program) error {
		s, err := startSingle(ctx, t, p, accounts, driver.FewIDs())
		if err == nil && *grants {
			terms := client.GrantTerms{Expires: client.Expiry{In: 30 * 24 * time.Hour}}
			err = s.Bulk(ctx, accounts.Count, func(i int) []*ballastv1.Operation {
				return []*ballastv1.Operation{client.NewCreateGrant(accounts.ID(i), 1000, terms)}
			})
		}
		if err != nil {
			return err
		}
		if err := s.Snapshot(ctx, s.voter); err != nil {
			return err
		}
		if err := s.slowestRestart(ctx); err != nil {
			return err
		}
		if err := wait.For(ctx, t.Scaled(20*time.Second)); err != nil {
			return err
		}
		memory, err := procstat.MemoryOf(s.voter.PID())
		t.Add("memory after it, MB", float64(memory.Resident)/driver.MB)
		t.Add("memory after it, bytes an account", float64(memory.Resident)/float64(accounts.Count))
		t.Add("the most memory during it, MB", float64(memory.Peak)/driver.MB)
		return err
	}
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) error {
		if err := accounts.Check(); err != nil {
			return err
		}
		return r.Alternate(ctx, accounts.String(), r.EachProgram(measure)...)
	})
}

// started describes a start, until the member has answered a read.
type started struct {
	driver.Cost
	// snapshot is the index of the snapshot that it loaded, and loading how long that took.
	snapshot uint64
	loading  time.Duration
}

func (s *single) start(ctx context.Context) (started, error) {
	cost, err := costWithStart(s.PIDs, s.voter.Start, func() error {
		if err := driver.Await(ctx, "answers", func(*ballastv1.StatusResponse) bool { return true }, s.voter); err != nil {
			return err
		}
		_, err := s.Client.Account(ctx, s.accounts.ID(0))
		return err
	})
	if err != nil {
		return started{}, err
	}
	type loaded struct {
		Index uint64
		Took  string
	}
	lines, err := driver.Logged[loaded](s.voter, "the newest snapshot is loaded")
	if len(lines) == 0 {
		return started{}, errors.Join(errors.New("the member's log does not say that it has loaded a snapshot"), err)
	}
	last := lines[len(lines)-1]
	loading, err := time.ParseDuration(last.Took)
	return started{cost, last.Index, loading}, err
}

// slowestRestart writes at full load until the member, at its default settings, begins its next
// snapshot. Then it kills the member, and measures its start.
func (s *single) slowestRestart(ctx context.Context) error {
	usual := &ballastv1.Settings{SnapshotMinLogBytes: s.defaults.SnapshotMinLogBytes, SnapshotMaxLogBytes: s.defaults.SnapshotMaxLogBytes}
	if s.turn.Smoke {
		usual.SnapshotMinLogBytes = new(uint64(256 << 10))
	}
	before, err := s.voter.Status(ctx)
	if err := errors.Join(err, s.Set(ctx, usual)); err != nil {
		return err
	}
	newest := before.GetSnapshot().GetIndex()
	load := s.turn.StartLoad(ctx, driver.Calls(s.accounts.Count, driver.Credits, 0), s.accounts.Credits(s.Target()))
	err = driver.Await(ctx, "begins a snapshot", func(now *ballastv1.StatusResponse) bool {
		return now.GetSnapshotWriting() != nil || now.GetSnapshot().GetIndex() > newest
	}, s.voter)
	if err != nil {
		return err
	}
	written, err := driver.Flawless(load.Stop())
	if err := errors.Join(err, s.voter.Kill()); err != nil {
		return err
	}
	start, err := s.start(ctx)
	if err != nil {
		return err
	}
	if start.snapshot != newest && !s.turn.Smoke {
		s.turn.Tell("the slowest restart has no figures, because the snapshot was done before the kill: use more accounts")
		return nil
	}
	s.turn.Add("the slowest restart, s", start.Took.Seconds())
	s.turn.Add("the slowest restart: loading, s", start.loading.Seconds())
	s.turn.Add("the slowest restart, times the loading", start.Took.Seconds()/start.loading.Seconds())
	s.turn.Add("the slowest restart: operations after the snapshot", float64(written.Operations))
	return nil
}
