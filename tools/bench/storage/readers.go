package storage

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tools/bench/driver"
)

const busyReaders = 8

// Readers returns the benchmark of writes beside long reads of the history.
func Readers() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "readers",
		Short: "Measure the median write, alone and beside eight busy readers of the history",
		Long: "One member has the debits of two customers. One caller writes every 20 ms. Two readers ask for the revenue report, and\n" +
			"six search a statement for a reference that it lacks. No reader pauses.",
	}
	debits := cmd.Flags().Int("debits", 300_000, "entries of the history")
	return driver.Command(cmd, 4, func(ctx context.Context, r *driver.Run, _ []string) error {
		accounts := driver.Accounts{Count: 2}
		var subjects []driver.Subject
		for _, p := range r.Programs {
			c, err := r.StartCluster(ctx, p, driver.Shape{Voters: 1})
			if err != nil {
				return err
			}
			err = errors.Join(c.Open(ctx, accounts), c.Bulk(ctx, *debits, func(i int) []*ballastv1.Operation {
				return []*ballastv1.Operation{client.NewDebit(accounts.ID(i%accounts.Count), 1)}
			}))
			if err != nil {
				return err
			}
			account, err := c.Client.Account(ctx, accounts.ID(0))
			if err != nil {
				return err
			}
			subjects = append(subjects, driver.Subject{Name: p.Name, Measure: readers{c, account}.measure})
		}
		return r.Alternate(ctx, fmt.Sprintf("%s debits", driver.Number(float64(*debits))), subjects...)
	})
}

// readers is a member with a busy account.
type readers struct {
	*driver.Cluster
	account *ballastv1.Account
}

func (m readers) measure(ctx context.Context, t *driver.Turn) error {
	writes := map[int][]time.Duration{}
	for _, count := range []int{0, busyReaders, busyReaders, 0} {
		times, err := m.writeBeside(ctx, count, t.Scaled(3*time.Second))
		if err != nil {
			return err
		}
		writes[count] = append(writes[count], times...)
	}
	alone, beside := driver.Milliseconds(driver.Median(writes[0])), driver.Milliseconds(driver.Median(writes[busyReaders]))
	t.Add("a write alone: median, ms", alone)
	t.Add("beside the readers: median, ms", beside)
	t.Add("their ratio", beside/alone)
	return nil
}

// writeBeside returns the times of writes beside some readers.
func (m readers) writeBeside(ctx context.Context, count int, length time.Duration) (times []time.Duration, err error) {
	ctx, cancel := context.WithTimeout(ctx, length+time.Minute)
	defer cancel()
	var done atomic.Bool
	var all sync.WaitGroup
	failures := make([]error, count)
	for i := range count {
		all.Go(func() {
			for failures[i] == nil && !done.Load() {
				failures[i] = m.read(ctx, i)
			}
		})
	}
	for end := time.Now().Add(length); err == nil && (times == nil || time.Now().Before(end)); time.Sleep(20 * time.Millisecond) {
		began := time.Now()
		err = m.Apply(ctx, client.NewDebit(m.account.GetId(), 1))
		times = append(times, time.Since(began))
	}
	done.Store(true)
	all.Wait()
	return times, errors.Join(append(failures, err)...)
}

func (m readers) read(ctx context.Context, reader int) (err error) {
	if reader < 2 {
		_, err = m.Client.ExportRevenue(ctx, "", &ballastv1.ExportRevenueRequest{Ledger: m.account.GetLedger()})
	} else {
		_, err = m.Client.StatementPage(ctx, m.account.GetId(), client.Stretch{Reference: "missing"})
	}
	return err
}
