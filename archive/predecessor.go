package archive

import (
	"cmp"
	"context"
	"maps"
	"math"
	"path"
	"slices"
	"strings"
	"time"
	"uuid"
)

// Neighbours says how a history relates to the other clusters in its store.
type Neighbours struct {
	// Predecessors are histories with entries that had ended before this cluster began. This
	// cluster may have been formed empty after one of them was lost. Each cluster has at most one,
	// and those with the most entries come first.
	Predecessors []*Catalog
	// Unrecorded has the histories that are no predecessors, and that RecordNeighbour has yet to
	// record.
	Unrecorded []History
}

// Neighbours compares the history with all histories in its store. shareWith names histories that
// are no predecessors. origin, which may be nil, returns what the cluster was restored from: a
// history's name, a cluster id, or nothing.
//
// A later epoch of the same id counts as another cluster, because a cluster that is formed again
// with a fixed id starts at epoch 0.
func (a *Archive) Neighbours(ctx context.Context, all []History, shareWith []History, origin func() string) (n Neighbours, err error) {
	lineage := []History{a.History}
	others := map[uuid.UUID][]History{}
	for _, h := range all {
		switch {
		case h.Cluster != a.History.Cluster || h.Epoch > a.History.Epoch:
			others[h.Cluster] = append(others[h.Cluster], h)
		case h != a.History:
			lineage = append(lineage, h)
		}
	}
	if len(others) == 0 {
		return n, nil
	}
	recorded, err := a.recordedBy(ctx, a.History)
	if err != nil {
		return n, err
	}
	isNew := func(h History) bool { return !recorded[h] }
	maps.DeleteFunc(others, func(_ uuid.UUID, histories []History) bool { return !slices.ContainsFunc(histories, isNew) })
	if len(others) == 0 { // the usual case, which lists no catalog
		return n, nil
	}
	began, err := a.firstTime(ctx, lineage)
	if err != nil {
		return n, err
	}
	intended, err := a.inherited(ctx, all, origin)
	if err != nil {
		return n, err
	}
	for _, histories := range others {
		last, err := a.lastWithEntries(ctx, histories)
		if err != nil {
			return n, err
		}
		harmless := last == nil || last.ranAt(began) || intended[last.History] || slices.Contains(shareWith, last.History)
		if !harmless {
			if harmless, err = a.haveMet(ctx, lineage, last.History); err != nil {
				return n, err
			}
		}
		if harmless {
			n.Unrecorded = append(n.Unrecorded, slices.DeleteFunc(histories, func(h History) bool { return recorded[h] })...)
		} else {
			n.Predecessors = append(n.Predecessors, last)
		}
	}
	slices.SortFunc(n.Predecessors, func(x, y *Catalog) int {
		return cmp.Or(cmp.Compare(y.Newest().Sequence, x.Newest().Sequence), cmp.Compare(x.History.String(), y.History.String()))
	})
	return n, nil
}

// Displaced returns the earlier histories of this cluster's id that this history does not continue:
// it begins after their end, and yet with fewer entries. That is how an empty cluster with a lost
// one's id looks after it has itself been restored or recovered.
func (c *Catalog) Displaced(ctx context.Context, all []History) (displaced []*Catalog, _ error) {
	first, known := c.beginning()
	for _, h := range all {
		if !known || h.Cluster != c.History.Cluster || h.Epoch >= c.History.Epoch {
			continue
		}
		other, err := c.of(h).Catalog(ctx)
		if err != nil {
			return nil, err
		}
		if end := other.Newest(); first.Time > end.Time && first.Sequence < end.Sequence {
			displaced = append(displaced, other)
		}
	}
	return displaced, nil
}

// beginning returns the state that was restored, or else the first point of a log that is whole. It
// is unknown if the archive begins later, as it does after retention.
func (c *Catalog) beginning() (_ Moment, known bool) {
	if len(c.Bases) > 0 && c.Bases[0].Index > 0 {
		began, known := c.History.Began()
		return c.Bases[0].Moment, known && c.Bases[0].Time <= began.UnixNano()
	}
	if i := slices.IndexFunc(c.Logs, func(l Log) bool { return l.End.Time > 0 }); i >= 0 && len(c.Bases) > 0 {
		return c.Logs[i].End, true
	}
	return Moment{}, false
}

// inherited returns the histories of the other cluster from which this one was restored, and the
// neighbours that those have recorded. A history that has only recorded the origin is not among
// them, because it may have continued the origin with entries that this cluster lacks.
func (a *Archive) inherited(ctx context.Context, all []History, origin func() string) (map[History]bool, error) {
	if origin == nil {
		return nil, nil
	}
	name := origin()
	origins := slices.DeleteFunc(slices.Clone(all), func(h History) bool {
		return h.Cluster == a.History.Cluster || !strings.HasPrefix(name, h.Cluster.String())
	})
	known, err := a.recordedBy(ctx, origins...)
	if err != nil {
		return nil, err
	}
	for _, h := range origins {
		known[h] = true
	}
	return known, nil
}

// RecordNeighbour records that another history is no predecessor. The times that prove this do not
// last, because retention deletes the beginning of a history.
func (a *Archive) RecordNeighbour(ctx context.Context, other History) error {
	_, err := a.write(ctx, neighboursFolder+"/"+other.String(), Header{}, nil)
	return err
}

// recordedBy returns the neighbours that these histories have recorded.
func (a *Archive) recordedBy(ctx context.Context, histories ...History) (map[History]bool, error) {
	recorded := map[History]bool{}
	for _, h := range histories {
		objects, err := a.Store.List(ctx, a.of(h).path(neighboursFolder), "")
		if err != nil {
			return nil, err
		}
		for _, o := range objects {
			if neighbour, ok := ParseHistory(path.Base(o.Name)); ok {
				recorded[neighbour] = true
			}
		}
	}
	return recorded, nil
}

// haveMet reports whether either side has recorded the other one. A quiet cluster uploads no log,
// so its archiver's record is the only proof that it still ran.
func (a *Archive) haveMet(ctx context.Context, lineage []History, other History) (bool, error) {
	ours, err := a.recordedBy(ctx, lineage...)
	if err != nil {
		return false, err
	}
	theirs, err := a.recordedBy(ctx, other)
	return ours[other] || slices.ContainsFunc(lineage, func(h History) bool { return theirs[h] }), err
}

// firstTime returns the earliest log time in these histories. A restored history begins with a time
// of its origin. If there is no time yet, the result is later than any.
func (a *Archive) firstTime(ctx context.Context, histories []History) (int64, error) {
	first := int64(math.MaxInt64)
	note := func(m Moment) {
		if m.Time > 0 {
			first = min(first, m.Time)
		}
	}
	for _, h := range histories {
		c, err := a.of(h).Catalog(ctx)
		if err != nil {
			return 0, err
		}
		for _, base := range c.Bases {
			note(base.Moment)
		}
		for _, l := range c.Logs {
			note(l.End)
		}
	}
	return first, nil
}

// lastWithEntries returns the history with entries that ends last, or nil.
func (a *Archive) lastWithEntries(ctx context.Context, histories []History) (last *Catalog, _ error) {
	for _, h := range histories {
		c, err := a.of(h).Catalog(ctx)
		if err != nil {
			return nil, err
		}
		if end := c.Newest(); end.Sequence > 0 && (last == nil || end.Time >= last.Newest().Time) {
			last = c
		}
	}
	return last, nil
}

// ranAt reports whether the history reaches a log time. Its clock may have been ahead, so the
// store's clock must agree, unless the time is the history's very end, with which a restored
// cluster begins. An end in the future proves nothing, because a copied store has later times.
func (c *Catalog) ranAt(at int64) bool {
	end := c.Newest()
	return !end.inFuture() && (end.Time == at || end.Time > at && !c.extended.Before(time.Unix(0, at)))
}

// inFuture reports whether the moment's time is that of a test clock, or of a wrong one.
func (m Moment) inFuture() bool { return time.Until(time.Unix(0, m.Time)) >= time.Minute }
