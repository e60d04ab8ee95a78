package reconcile

import (
	"context"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/report"
)

// explain finds the entries behind each reported difference.
func (c *comparison) explain(ctx context.Context, ours Ours) error {
	for i := range c.report.Differences {
		d := &c.report.Differences[i]
		if d.ours.absent || c.options.Entries == 0 {
			continue
		}
		if err := c.explainOne(ctx, ours, d); err != nil {
			return fmt.Errorf("entries of account %q: %w", d.Account, err)
		}
	}
	return nil
}

// explainOne walks back from the compared point to the newest entry after which our balance
// equalled theirs. Everything after it is what they lack, or have differently. If there is no such
// entry, it keeps the newest ones.
func (c *comparison) explainOne(ctx context.Context, ours Ours, d *Difference) error {
	walked, uncounted := 0, 0
	upToThen := &ballastv1.Period{Until: c.options.Time + 1, By: ballastv1.TimeBasis_TIME_BASIS_EVENT_TIME}
	byEventTime := d.ours.units // the balance after the next entry that counts by event time
	for e, err := range ours.Statement(ctx, d.Account, max(c.report.Sequence, c.late[d.Account])+1) {
		if errors.Is(err, client.ErrExpired) {
			d.Expired = true
			break // the newest entries explain as much as possible
		}
		if err != nil {
			return err
		}
		side := activity.SideOf(e, d.Account)
		if c.options.ByEventTime && !report.Contains(upToThen, e) {
			if uncounted++; uncounted > c.options.Depth {
				break
			}
			continue
		}
		if c.options.ByEventTime && hasBalance(e, d.Account) {
			side.Posted, byEventTime = byEventTime, byEventTime-side.Units
		}
		if c.options.Balance == Posted && !d.theirs.absent && c.options.tolerates(side.Posted, d.theirs) {
			d.AgreedAt = e.GetSequence()
			break
		}
		if walked++; walked > c.options.Depth {
			break
		}
		if len(d.entries) < c.options.Entries {
			d.entries = append(d.entries, postedEntry{e, side.Posted})
		}
		d.Since++
	}
	if d.AgreedAt == 0 {
		d.Since = 0 // there is no such entry
	}
	return nil
}

// hasBalance reports whether an entry is booked on the account. One with a parent only spends.
func hasBalance(e *ballastv1.Entry, account string) bool {
	return e.GetDebitAccount() == account || e.GetCreditAccount() == account
}

// Moved returns how much an entry moved from one account to another; 0 if it concerns a single
// account.
func Moved(e *ballastv1.Entry) int64 {
	if e.GetDebitAccount() == "" || e.GetCreditAccount() == "" {
		return 0
	}
	return e.GetAmount()
}
