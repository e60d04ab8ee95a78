// Package refill measures how fast a new member gets the history, and what callers notice of it.
package refill

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/wait"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const (
	accounts = 1000
	// phase is how long the load runs with a copy at most, and without one in all.
	phase = 30 * time.Second
)

// Command returns the command "refill".
func Command() *cobra.Command {
	cmd := &cobra.Command{Use: "refill", Short: "A new member copies the history: idle beside cp, and under load"}
	entries := cmd.Flags().Int("entries", 50_000_000, "entries of the history")
	return driver.Command(cmd, 1, func(ctx context.Context, r *driver.Run, _ []string) error {
		err := driver.AtLeast("entries", *entries, 1)
		if err != nil {
			return err
		}
		title := fmt.Sprintf("A new member copies %s entries", driver.Number(float64(*entries)))
		return r.Alternate(ctx, title, r.EachProgram(func(ctx context.Context, t *driver.Turn, p driver.Program) error {
			return measure(ctx, t, p, *entries)
		})...)
	})
}

// trial is a cluster of one voter, and a member that joins it.
type trial struct {
	*driver.Turn
	cluster      *driver.Cluster
	voter, spare *driver.Member
}

func measure(ctx context.Context, turn *driver.Turn, p driver.Program, entries int) error {
	c, err := turn.StartCluster(ctx, p, driver.Shape{Voters: 1, Spares: 1})
	if err != nil {
		return err
	}
	t := trial{turn, c, c.Members[0], c.Members[1]}
	all := driver.Accounts{Count: accounts}
	debit := func(i int) []*ballastv1.Operation {
		return []*ballastv1.Operation{client.NewDebit(all.ID(i%accounts), 1)}
	}
	for _, step := range []func() error{
		func() error { return c.Set(ctx, driver.FewIDs()) },
		func() error { return c.Open(ctx, all) },
		func() error { return c.Bulk(ctx, entries, debit) },
		func() error { return c.Snapshot(ctx, t.voter) },
		func() error { return c.TrimLog(ctx, t.voter) },
		func() error { return t.awaitCompressed(ctx) },
		func() error { return t.Settle(ctx, c.PIDs()) },
		func() error { return t.idle(ctx) },
		func() error { return c.Remove(ctx, t.spare) },
		func() error { return t.underLoad(ctx) },
	} {
		err := step()
		if err != nil {
			return err
		}
	}
	return nil
}

// awaitCompressed waits until the size of the voter's journal no longer changes.
func (t trial) awaitCompressed(ctx context.Context) error {
	for before := -1.0; ; {
		size := driver.FilesIn(t.voter.DataDir(), "journal").Bytes()
		if size == before {
			return nil
		}
		before = size
		err := wait.For(ctx, t.Scaled(3*time.Second))
		if err != nil {
			return err
		}
	}
}

// copyFiles returns how long cp and sync take for the voter's journal. It reads the files first, so
// that cp and the voter both find them in the kernel's cache.
func (t trial) copyFiles(ctx context.Context) (time.Duration, error) {
	from := filepath.Join(t.voter.DataDir(), "journal")
	to, err := t.NewFolder("copy-")
	if err != nil {
		return 0, err
	}
	shell := func(script string) error { return exec.CommandContext(ctx, "sh", "-c", script, "sh", from, to).Run() }
	err = shell(`cat "$1"/* >/dev/null`)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	err = shell(`cp --reflink=never "$1"/* "$2" && sync "$2"/*`)
	took := time.Since(began)
	return took, errors.Join(err, os.RemoveAll(to))
}

// join adds the spare member, and waits until it has the balances.
func (t trial) join(ctx context.Context) error {
	err := t.cluster.Add(ctx, t.spare)
	if err != nil {
		return err
	}
	return t.cluster.CaughtUp(ctx, t.spare)
}

func (t trial) idle(ctx context.Context) error {
	plain, err := t.copyFiles(ctx)
	if err != nil {
		return err
	}
	began := time.Now()
	err = t.join(ctx)
	if err != nil {
		return err
	}
	joined := time.Since(began)
	err = driver.Await(ctx, "has all entries", func(s *ballastv1.StatusResponse) bool { return s.GetJournal().GetHoles() == 0 }, t.spare)
	if err != nil {
		return err
	}
	whole := time.Since(began)
	t.Add("until it has all entries, s", whole.Seconds())
	t.Add("of that, to start and get the balances, s", joined.Seconds())
	t.Add("cp and sync, s", plain.Seconds())
	t.Add("times cp and sync", whole.Seconds()/plain.Seconds())
	t.Add("journal, MB", driver.FilesIn(t.voter.DataDir(), "journal").Bytes()/1e6)
	err = driver.Await(ctx, "has indexed them", func(s *ballastv1.StatusResponse) bool { return s.GetUnsearchableEntries() == 0 }, t.spare)
	t.Add("until it has indexed them too, s", time.Since(began).Seconds())
	return err
}

// underLoad compares a copy at the default rate with the time before and after it, in which the
// lowest rate all but stops it. So the same two members apply the load throughout.
func (t trial) underLoad(ctx context.Context) error {
	c := t.cluster
	usual, err := c.Client.Operator().Settings(ctx)
	if err != nil {
		return err
	}
	stopped := &ballastv1.Settings{BackfillRate: new(uint64(512 << 10))}
	err = errors.Join(c.Set(ctx, stopped), t.join(ctx))
	if err != nil {
		return err
	}
	rate, err := t.Capacity(ctx, accounts, driver.Mixed, c.Target())
	if err != nil {
		return err
	}
	load := t.StartLoad(ctx, driver.Calls(accounts, driver.Mixed, rate/2), c.Target())
	err = errors.Join(wait.For(ctx, t.Scaled(phase/2)), c.Set(ctx, &ballastv1.Settings{BackfillRate: usual.BackfillRate}))
	if err != nil {
		return err
	}
	began := time.Now()
	var before, missing uint64
	err = driver.Await(ctx, "has copied for a while", func(s *ballastv1.StatusResponse) bool {
		missing = s.GetJournal().GetMissingBytes()
		before = max(before, missing)
		return missing <= before/10 || time.Since(began) > t.Scaled(phase) // indexing would follow the end
	}, t.spare)
	ended := time.Now()
	err = errors.Join(err, c.Set(ctx, stopped), wait.For(ctx, t.Scaled(phase/2)))
	_, flaw := driver.Flawless(load.Stop())
	first, last := load.Second(began), load.Second(ended)
	t.Add("load, operations/s", rate/2)
	t.Add("copied under load, MB/s", float64(before-missing)/1e6/ended.Sub(began).Seconds())
	t.Add("p99 with the copy, ms", load.Between(first, last).P99)
	t.Add("p99 without, ms", load.During(func(second int) bool { return second < max(first, 1) || second > last }).P99)
	return errors.Join(err, flaw)
}
