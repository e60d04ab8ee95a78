package archive

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// Later returns the histories among all that have entries, and that end later than this one.
func (c *Catalog) Later(ctx context.Context, all []History) (later []*Catalog, _ error) {
	for _, h := range all {
		if h == c.History {
			continue
		}
		other, err := c.of(h).Catalog(ctx)
		if err != nil {
			return nil, err
		}
		if end := other.Newest(); end.Sequence > 0 && end.Time > c.Newest().Time {
			later = append(later, other)
		}
	}
	return later, nil
}

// Successors returns the later histories that seem to continue this one with more entries: they
// begin with its end, or have recorded it. A drill does so too, but this history's archiver then
// still runs, and records the drill.
func (c *Catalog) Successors(ctx context.Context, all []History) (successors []*Catalog, _ error) {
	ours, err := c.recordedBy(ctx, c.History)
	if err != nil {
		return nil, err
	}
	later, err := c.Later(ctx, slices.DeleteFunc(slices.Clone(all), func(h History) bool { return ours[h] }))
	if err != nil {
		return nil, err
	}
	for _, other := range later {
		theirs, err := c.recordedBy(ctx, other.History)
		if err != nil {
			return nil, err
		}
		if end := c.Newest(); other.Newest().Sequence > end.Sequence && (theirs[c.History] || other.beginsWith(end)) {
			successors = append(successors, other)
		}
	}
	return successors, nil
}

// Latest returns the histories that may have the newest data of this history's cluster: the one
// with its id that has entries and ends last, and that one's successors.
func (a *Archive) Latest(ctx context.Context) ([]*Catalog, error) {
	all, err := Histories(ctx, a.Store)
	if err != nil {
		return nil, err
	}
	last, err := a.lastWithEntries(ctx, slices.DeleteFunc(slices.Clone(all), func(h History) bool { return h.Cluster != a.History.Cluster }))
	if last == nil {
		return nil, err
	}
	successors, err := last.Successors(ctx, all)
	return append(successors, last), err
}

// Ends says where each of these histories ends. Several are counted first, because a worker's
// report may be cut short.
func Ends(catalogs []*Catalog) string {
	var ends []string
	if len(catalogs) > 1 {
		ends = append(ends, fmt.Sprintf("compare %d histories", len(catalogs)))
	}
	for _, c := range catalogs {
		ends = append(ends, fmt.Sprintf("the history %s ends at %v", c.History, c.Newest()))
	}
	return strings.Join(ends, "; ")
}
