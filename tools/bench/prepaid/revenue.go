package prepaid

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/testing/procstat"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Revenue fills a month like Reports, but each account pays from a grant with a price. It compares
// the revenue report with the report, and measures its memory.
func (c *Cluster) Revenue(ctx context.Context, accounts, entries, rounds int) error {
	const pack, yenPerUnit = 1 << 24, 3
	ids, month := names("customer", accounts), wholeMonth()
	err := c.load(ctx, accounts, func(i int) []*ballastv1.Operation {
		return []*ballastv1.Operation{
			client.NewCreateAccount(ids[i], ledger, client.Limits{}),
			client.NewCreateGrant(ids[i], pack, client.GrantTerms{}, client.WithPrice(pack*yenPerUnit, "JPY")),
		}
	})
	if err != nil {
		return err
	}
	revenue := func(used int64) (*ballastv1.ReportHead, error) {
		r, err := c.client.ExportRevenue(ctx, "", &ballastv1.ExportRevenueRequest{Ledger: ledger, Period: month})
		if err != nil {
			return nil, err
		}
		if yen := r.Currencies[len(r.Currencies)-1]; yen.GetEarned() != used*yenPerUnit || yen.GetOpening() != 0 {
			err = fmt.Errorf("the revenue is %v, want %d earned", yen, used*yenPerUnit)
		}
		return r.Head, err
	}
	used, err := c.fillMonth(ctx, ids, entries, func(used int64) error {
		return c.memoryOf("a revenue report", func() (*ballastv1.ReportHead, error) { return revenue(used) })
	})
	var reports, revenues costs
	for i := 0; i < rounds && err == nil; i++ {
		err = errors.Join(
			c.costOf(&reports, func() error { _, _, err := c.report(ctx, month, used); return err }),
			c.costOf(&revenues, func() error { _, err := revenue(used); return err }))
	}
	if err != nil {
		return err
	}
	compare := func(what string, reports, revenues []time.Duration) {
		all, money := median(reports).Seconds(), median(revenues).Seconds()
		c.printf("%s: report of %d accounts %.2f s; revenue report %.2f s, %.2f times the report", what, accounts, all, money, money/all)
	}
	compare("time", reports.waits, revenues.waits)
	compare("the member's CPU", reports.cpu, revenues.cpu)
	return nil
}

// costs has, for each call, how long it took and how much CPU the member used meanwhile.
type costs struct{ waits, cpu []time.Duration }

func (c *Cluster) costOf(to *costs, call func() error) error {
	member := []int{c.members.Members[0].PID()}
	before, err := procstat.Of(member)
	if err != nil {
		return err
	}
	if err := timed(&to.waits, call); err != nil {
		return err
	}
	after, err := procstat.Of(member)
	to.cpu = append(to.cpu, after.Minus(before).CPU)
	return err
}
