package laws

import (
	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
)

// This file has law 8 for the alerts of allowances.

// levels is what the entries say of the alerts of an allowance's newest period.
type levels struct {
	start, end int64
	// highest is the highest level that was written, and last the same since credit was added.
	highest, last uint8
}

func (j *Judge) followAllowanceAlert(a *account, alert *format.AllowanceAlert) {
	w := a.allowanceNamed(alert.Name)
	if w.levels.start != alert.Start || w.levels.end != alert.End {
		w.levels = levels{start: alert.Start, end: alert.End}
	}
	switch {
	case alert.Spent > alert.Credit || !isReached(alert.Percent, alert.Spent, alert.Credit):
		j.report(8, a, "an allowance's alert comes before the credit is spent", "has %+v", *alert)
	case alert.Percent <= w.levels.last:
		j.report(8, a, "an allowance's alert comes twice", "has %+v", *alert)
	}
	w.levels.last = alert.Percent
	w.levels.highest = max(w.levels.highest, alert.Percent)
}

func isReached(percent uint8, spent, credit int64) bool {
	return spent > 0 && spent*100 >= credit*int64(percent)
}

func (j *Judge) judgeAllowanceAlerts(a *account, r *ledger.Allowance) {
	written := a.allowanceNamed(r.Name).levels
	if written.start != r.Start || written.end != r.End {
		written = levels{}
	}
	for _, level := range r.Alerts.List() {
		if level > written.highest && isReached(level, r.Spent, r.Credit) {
			j.report(8, a, "an allowance's alert is missing", "has spent %d of %d, with an alert at %d%%", r.Spent, r.Credit, level)
		}
	}
}
