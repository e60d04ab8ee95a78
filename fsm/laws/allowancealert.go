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
	// shrunk means that credit was taken back since the last use, also by the correction of an
	// opening balance. That fires no alert (law 13).
	shrunk bool
}

// followUse notes what a part of an entry means for the alerts of the grant's allowance.
func (g *grant) followUse(e *format.Entry, p *format.Part) {
	switch a := g.account.allowances[g.Allowance]; {
	case a == nil || g.origin != format.OriginAllowance && g.origin != format.OriginRollover:
	case e.Kind == format.EntryReversal && p.ChargedBack:
		a.levels.last = 0
	case e.Kind == format.EntryDebit:
		a.levels.shrunk = e.More().OpeningBalance
	}
}

func (j *Judge) followAllowanceAlert(a *account, alert *format.AllowanceAlert) {
	w := a.allowanceNamed(alert.Name)
	if w.levels.start != alert.Start || w.levels.end != alert.End {
		w.levels = levels{start: alert.Start, end: alert.End, shrunk: w.levels.shrunk}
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
	if written.shrunk {
		return
	}
	if written.start != r.Start || written.end != r.End {
		written = levels{}
	}
	for _, level := range r.Alerts.List() {
		if level > written.highest && isReached(level, r.Spent, r.Credit) {
			j.report(8, a, "an allowance's alert is missing", "has spent %d of %d, with an alert at %d%%", r.Spent, r.Credit, level)
		}
	}
}
