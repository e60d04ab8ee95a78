package laws

import (
	"maps"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// This file has law 8 for the alerts of calendar caps, and for their first refusals.

// written is what entries have told of a cap since the last reading.
type written struct {
	levels   []uint8
	refusals int
	extras   int
	// refusedAt is the time of the newest refusal.
	refusedAt int64
}

// notices is what is known of a cap's alerts and refusals in its window.
type notices struct {
	// sent has the levels that have had their alert. It is true if an edit lets one come again.
	sent map[uint8]bool
	// lowestSent is set once the level in AlertPercent has had it. An edit of the share keeps it.
	lowestSent bool
	// refused is set if a refusal was written, and mayRepeat if an edit lets another one come.
	refused, mayRepeat bool
	// A total cap reports again from quietUntil on, if it was charged since its last entry.
	// spent is its amount at the last reading.
	quietUntil, spent int64
	charged           bool
	// unknown is set if older rules, or the edits of a group, may have used up an alert.
	unknown bool
}

func (a *account) followNotice(e *format.Entry) {
	x, key := e.More(), capKey{only: onlyOf(e)}
	if x.Refusing != nil {
		key.period = x.Refusing.Period
	} else {
		key.period = x.Alert.Period
	}
	w := a.written[key]
	switch e.Kind {
	case format.EntryCapAlert:
		w.levels = append(w.levels, x.Alert.AlertPercent)
	case format.EntryCapRefused:
		w.refusals++
		w.refusedAt = e.Time
	default:
		w.extras++
	}
	a.written[key] = w
}

// spent returns what was spent of a cap's use. It is a span if the cap's age is not known, because
// a hold from before the last edit counts only if the cap is older than that edit.
func (a *account) spent(key capKey, since uint64, use *format.CalendarCapUse) span {
	_, most := a.counted(key, use.Start, since)
	least := most
	if since == 0 {
		_, least = a.counted(key, use.Start, a.capsSet)
	}
	return span{use.Used - most, use.Used - least}
}

func (j *Judge) judgeNotices(a *account, key capKey, c *followedCap, use *format.CalendarCapUse, s *Step) {
	inGroup := len(s.Operations) > 1
	w, spent, allowed := a.written[key], a.spent(key, c.since, use), use.Limit+use.Extra
	reaches := func(spent int64, level uint8) bool {
		return level != 0 && spent > 0 && spent*100 >= allowed*int64(level)
	}
	if c.sent == nil {
		c.sent = map[uint8]bool{}
	}
	if use.CalendarCap != c.use.CalendarCap || w.extras > 0 {
		for level := range c.sent {
			c.sent[level] = true
		}
		c.mayRepeat = true
	}
	// In a group, the spent amount may have fallen after the edit, and not by it.
	if !inGroup && allowed > c.use.Limit+c.use.Extra {
		maps.DeleteFunc(c.sent, func(level uint8, _ bool) bool { return !reaches(spent.most, level) })
		c.lowestSent = c.lowestSent && (use.AlertPercent == 0 || reaches(spent.most, use.AlertPercent))
		c.refused = false
	}
	for _, level := range w.levels {
		if again, sent := c.sent[level]; sent && !again {
			j.report(8, a, "an alert comes twice", "has spent %d of %d, with an alert at %d%%", spent.most, allowed, level)
		}
		if !reaches(spent.most, level) {
			j.report(8, a, "an alert comes before the money is spent", "has spent %d of %d, with an alert at %d%%", spent.most, allowed, level)
		}
		c.sent[level] = false
	}
	if _, sent := c.sent[use.AlertPercent]; sent || c.lowestSent {
		c.lowestSent = true
		c.sent[use.AlertPercent] = !sent || c.sent[use.AlertPercent]
	}
	for _, level := range use.Levels() {
		if _, sent := c.sent[level]; reaches(spent.least, level) && !sent && !c.unknown {
			j.report(8, a, "an alert is missing", "has spent %d of %d, with an alert at %d%%", spent.least, allowed, level)
		}
	}
	if key.period == format.PeriodTotal {
		c.followTotal(spent.most, s)
	}
	if w.refusals > 1 || w.refusals == 1 && c.refused && !c.mayRepeat {
		j.report(8, a, "a cap tells of its refusal twice", "has the cap %v", key)
	}
	if w.refusals > 0 {
		c.refused, c.mayRepeat = true, false
		c.charged = false
		if s.Version >= format.Version12 {
			c.quietUntil = w.refusedAt + int64(24*time.Hour)
		}
	}
}

// followTotal expects another refusal of a total cap, a day after the last one and after a charge.
func (n *notices) followTotal(spent int64, s *Step) {
	n.charged = n.charged || spent > n.spent && s.Version >= format.Version12
	n.spent = spent
	if n.charged && s.Time >= n.quietUntil {
		n.refused = false
	}
}
