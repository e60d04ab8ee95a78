package archive

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// At returns the catalog of the history that this catalog's cluster had at a time. It fails if that
// cannot be told.
//
// A restored history begins with the state of an earlier time, so its span alone misleads: it
// covers times at which the old history still ran.
func (c *Catalog) At(ctx context.Context, all []History, at time.Time) (*Catalog, error) {
	until := Until{Time: at}
	var chosen *Catalog
	for _, h := range all {
		if h.Cluster != c.History.Cluster {
			continue
		}
		next := c
		if h != c.History {
			var err error
			if next, err = c.of(h).Catalog(ctx); err != nil {
				return nil, err
			}
		}
		if next.Newest().Index == 0 {
			continue
		}
		if chosen == nil {
			chosen = next
			continue
		}
		end := chosen.Newest()
		ended := until.Compare(end) < 0
		switch ran := next.ranBy(until, end); {
		case ran && !ended:
			return nil, fmt.Errorf("the histories %s and %s both ran at that time: %s", chosen.History, h, chooseHistory)
		case ran && outlasts(end, next):
			return nil, fmt.Errorf("the history %s began while %s still ran, so it may be a drill's history "+
				"(from a test restore): %s", h, chosen.History, chooseHistory)
		case ran, ended && next.beginsWith(end):
			chosen = next
		case ended && until.Compare(next.Newest()) >= 0:
			return nil, fmt.Errorf("the history %s ends before the requested time, at %v, "+
				"and the history %s may have begun after the requested time: %s",
				chosen.History, end, h, chooseHistory)
		}
	}
	if chosen == nil {
		return c, nil
	}
	return chosen, nil
}

const chooseHistory = "compare them with ballast archive list, and choose one with --history"

// ranBy reports whether the history had certainly begun by a time. A base proves that only if it is
// later than the end of the history before, because it may be the state that was restored.
func (c *Catalog) ranBy(until Until, before Moment) bool {
	return slices.ContainsFunc(c.Logs, func(l Log) bool { return l.HasPoint && until.Compare(l.End) <= 0 }) ||
		slices.ContainsFunc(c.Bases, func(b BaseName) bool { return b.Time > before.Time && until.Compare(b.Moment) <= 0 })
}

// beginsWith reports whether the history begins where another one ends. Then nothing was dropped.
func (c *Catalog) beginsWith(end Moment) bool { return len(c.Bases) > 0 && c.Bases[0].Moment == end }
