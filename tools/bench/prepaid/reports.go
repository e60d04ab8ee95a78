package prepaid

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/procstat"
	"github.com/ballastdb/ballast/internal/testing/testcluster"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// reportMonth begins the month that Reports fills.
var reportMonth = time.Date(2026, time.November, 1, 0, 0, 0, 0, time.UTC)

// ForReports describes the cluster that Reports needs. One member serves a report by itself.
var ForReports = testcluster.Options{Members: 1, Clock: reportMonth}

const (
	reportDays = 30
	// busy is the account that has a hundredth of all entries.
	busy = "customer-0"
	// summaryEntries is how many entries a member puts into one summary file.
	summaryEntries = 1 << 16
)

// Reports fills a month with entries, and compares its report with an export of them. It also
// measures the usage of an account that has a hundredth of them, and the memory of a report after a
// third of the month and at its end.
func (c *Cluster) Reports(ctx context.Context, accounts, entries, rounds int) error {
	ids := names("customer", accounts)
	err := c.load(ctx, accounts, func(i int) []*ballastv1.Operation {
		return []*ballastv1.Operation{client.NewCreateAccount(ids[i], ledger, client.Limits{Floor: new(int64(-plenty))})}
	})
	if err != nil {
		return err
	}
	month := wholeMonth()
	used, err := c.fillMonth(ctx, ids, entries, func(used int64) error {
		return c.memoryOf("a report", func() (*ballastv1.ReportHead, error) {
			head, _, err := c.report(ctx, month, used)
			return head, err
		})
	})
	if err == nil {
		err = c.measureUsage(ctx, month)
	}
	if err != nil {
		return err
	}
	return c.compareWithExport(ctx, month, used, rounds)
}

func wholeMonth() *ballastv1.Period {
	return &ballastv1.Period{From: reportMonth.UnixNano(), Until: reportMonth.AddDate(0, 1, 0).UnixNano(), Timezone: "UTC"}
}

// fillMonth writes about so many entries, and returns how much was used. It calls measure after a
// third of the month, and at its end.
func (c *Cluster) fillMonth(ctx context.Context, ids []string, entries int, measure func(used int64) error) (used int64, err error) {
	for day := 1; day <= reportDays && err == nil; day++ {
		var today int64
		if today, err = c.fillDay(ctx, ids, entries/reportDays); err == nil {
			_, err = c.client.AdvanceClock(ctx, 24*time.Hour)
		}
		if used += today; err == nil && (day == reportDays/3 || day == reportDays) {
			err = measure(used)
		}
	}
	return used, err
}

// fillDay writes about n entries, each of which uses 1 or holds it. A fifth of them are holds, and
// a fifth their captures, which have no code. It returns how much was used.
func (c *Cluster) fillDay(ctx context.Context, ids []string, n int) (used int64, err error) {
	const entriesInStep, usedInStep = 5, 4
	pick := func() string {
		if rand.IntN(100) == 0 {
			return busy
		}
		return ids[rand.IntN(len(ids))]
	}
	code := func() client.OpOption { return client.WithCode(1 + rand.Uint32N(8)) }
	steps := (n + entriesInStep - 1) / entriesInStep
	return int64(steps) * usedInStep, c.load(ctx, steps, func(int) []*ballastv1.Operation {
		hold := client.NewID()
		return []*ballastv1.Operation{
			client.NewHold(pick(), 1, client.HoldTerms{}, code(), client.WithID(hold)),
			client.NewDebit(pick(), 1, code()), client.NewDebit(pick(), 1, code()), client.NewDebit(pick(), 1, code()),
			client.NewCaptureHold(hold, client.Capture{}),
		}
	})
}

func count[T any](rows iter.Seq2[T, error]) (n int, err error) {
	for _, err := range rows {
		if n++; err != nil {
			return n, err
		}
	}
	return n, nil
}

// report reads a whole report, checks its total, and returns its head and the number of its rows.
func (c *Cluster) report(ctx context.Context, p *ballastv1.Period, used int64) (*ballastv1.ReportHead, int, error) {
	r, err := c.client.ExportReport(ctx, "", &ballastv1.ExportReportRequest{Ledger: ledger, Period: p, ByDay: true})
	if err != nil {
		return nil, 0, err
	}
	rows, err := count(r.Rows())
	if got := r.Totals.GetSums().GetUsed(); err == nil && (got != used || slices.ContainsFunc(r.Totals.GetCodes(), usedWithoutCode)) {
		err = fmt.Errorf("the report has the totals %v, want %d used, all with a code", r.Totals.GetCodes(), used)
	}
	return r.Head, rows, err
}

func usedWithoutCode(c *ballastv1.CodeSums) bool {
	return c.GetCode() == 0 && c.GetSums().GetUsed() != 0
}

// memoryOf prints how far the member's memory rises during a report.
func (c *Cluster) memoryOf(what string, report func() (*ballastv1.ReportHead, error)) error {
	member := []int{c.members.Members[0].PID()}
	before, done, peak := procstat.Resident(member), make(chan struct{}), make(chan int64)
	go func() {
		for most := before; ; most = max(most, procstat.Resident(member)) {
			select {
			case <-done:
				peak <- most
				return
			case <-time.After(10 * time.Millisecond):
			}
		}
	}()
	head, err := report()
	close(done)
	c.printf("%s of %d entries raises the member's memory by %d MiB, from %d MiB", what, head.GetSequence(), (<-peak-before)>>20, before>>20)
	return err
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}

func timed(times *[]time.Duration, do func() error) error {
	began := time.Now()
	err := do()
	*times = append(*times, time.Since(began))
	return err
}

// measureUsage measures right after the load, and when the member has written all its summaries.
func (c *Cluster) measureUsage(ctx context.Context, p *ballastv1.Period) error {
	var times []time.Duration
	var answer *ballastv1.GetUsageResponse
	usage := func() (err error) {
		answer, err = c.client.Usage(ctx, busy, p)
		return err
	}
	if err := timed(&times, usage); err != nil {
		return err
	}
	began := time.Now()
	err := testcluster.Until(ctx, "the summaries are written", func(context.Context) error {
		files, _ := filepath.Glob(filepath.Join(c.members.Members[0].DataDir(), "derived", "sums", "*.sums"))
		if want := int(answer.GetHead().GetSequence() / summaryEntries); len(files) < want {
			return fmt.Errorf("there are %d of %d", len(files), want)
		}
		return nil
	})
	waited := time.Since(began)
	for range 11 {
		err = errors.Join(err, timed(&times, usage))
	}
	if err != nil {
		return err
	}
	account, err := c.client.Account(ctx, busy)
	c.printf("usage of an account with %d entries: %v right after the load; %.0f s later, with all summaries, %v at first, median %v",
		account.GetVersion(), times[0].Round(time.Millisecond), waited.Seconds(),
		times[1].Round(100*time.Microsecond), median(times[1:]).Round(100*time.Microsecond))
	return err
}

func (c *Cluster) compareWithExport(ctx context.Context, p *ballastv1.Period, used int64, rounds int) (err error) {
	var exports, reports []time.Duration
	var rows, entries int
	export := func() error {
		books, err := c.client.ExportEntries(ctx, c.members.Endpoints()[0], &ballastv1.ExportEntriesRequest{Ledger: ledger})
		if err == nil {
			entries, err = count(books.Rows())
		}
		return err
	}
	report := func() (err error) {
		_, rows, err = c.report(ctx, p, used)
		return err
	}
	for range rounds {
		if err := errors.Join(timed(&exports, export), timed(&reports, report)); err != nil {
			return err
		}
	}
	e, r := median(exports).Seconds(), median(reports).Seconds()
	c.printf("export of %d entries: %.2f s; report of %d accounts: %.2f s, %.2f times the export", entries, e, rows, r, r/e)
	return nil
}
