package model

import (
	"slices"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// holdFilter reports whether the grant at a place in Books.grants waits for a hold to time out.
type holdFilter func(h hold, grant int) bool

func anyHold(hold, int) bool { return true }

func (h hold) pinsGrant(grant int) bool {
	return slices.ContainsFunc(h.pins, func(p part) bool { return p.grant == grant && p.amount > 0 })
}

// passTime starts the caps' new windows, ends grants and renews allowances, instant by instant.
// Holds that expire by such an instant give their pins back in time.
func (b *Books) passTime(now int64, awaits holdFilter) {
	before := b.now
	b.now = max(b.now, now)
	b.startWindows(b.now)
	for _, a := range b.accounts {
		for at := b.nextDue(a, before, awaits); at <= b.now; at = b.nextDue(a, at, awaits) {
			b.expireHolds(a, at)
			b.endAndRenew(a, at)
			b.startAndWarn(a, at)
		}
	}
}

// startWindows moves the daily caps on to the windows that a time lies in.
func (b *Books) startWindows(now int64) {
	for _, a := range b.accounts {
		for _, c := range []*spendingCap{&a.calendar, &a.coded} {
			for c.since != 0 && !c.total && c.start+day <= now {
				c.start, c.used, c.extra = c.start+day, 0, 0
			}
		}
	}
}

// nextDue returns the first instant after a time at which one of an account's grants starts, warns
// or ends with money in it, an allowance renews, or a hold may give money back to an ended grant.
func (b *Books) nextDue(a *account, after int64, awaits holdFilter) int64 {
	due := int64(never)
	for _, own := range a.allowances {
		if own.terms != nil {
			due = min(due, own.end)
		}
	}
	for i := range b.grants {
		switch g := &b.grants[i]; {
		case g.account != a.id || g.left+g.held+g.waiting == 0:
		case g.waiting > 0:
			due = min(due, g.starts)
		case g.warnsAt() > after:
			due = min(due, g.warnsAt())
		case g.expires > after && g.held > 0 && b.excessOf(g) > 0:
			due = min(due, g.expires, b.nextTimeout(a, i, awaits))
		case g.expires > after:
			due = min(due, g.expires)
		default:
			due = min(due, b.nextTimeout(a, i, awaits))
		}
	}
	return due
}

// nextTimeout returns when the first of the holds that a grant waits for times out.
func (b *Books) nextTimeout(a *account, grant int, awaits holdFilter) int64 {
	for _, id := range b.openHolds(a) {
		if h := b.holds[id]; awaits(h, grant) {
			return h.expires
		}
	}
	return never
}

// Instants returns the books' own time, and the later ones up to a limit from which an answer may
// be different although no entry is written. That may also depend on what is asked.
func (b *Books) Instants(until int64, asked ...*ballastv1.Operation) []int64 {
	var all []int64
	for _, op := range asked {
		g := op.GetCreateGrant()
		all = append(all, g.GetExpiresAt())
		if g.GetStartsAt() != 0 {
			all = append(all, g.GetStartsAt(), g.GetStartsAt()+g.GetExpiresIn())
		}
	}
	for _, a := range b.accounts {
		all = append(all, a.calendar.start+day, a.coded.start+day, a.allowances[0].end, a.allowances[1].end)
	}
	for i := range b.grants {
		all = append(all, b.grants[i].expires, b.grants[i].starts, b.grants[i].warnsAt())
	}
	for _, h := range b.holds {
		all = append(all, h.expires)
	}
	for _, t := range b.topUps {
		all = append(all, t.leasedUntil)
	}
	all = slices.DeleteFunc(all, func(at int64) bool { return at <= b.now || at > until })
	slices.Sort(all)
	return append([]int64{b.now}, slices.Compact(all)...)
}
