package archive

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/archive/store"
)

// Catalog is a listing of a history. Objects that are found damaged are taken out of it. Use it
// from one goroutine.
type Catalog struct {
	*Archive
	// Bases are sorted by index, and begin with the empty state if the log begins at index 1. Logs
	// are sorted by their first index. They overlap if two archivers ran.
	Bases []BaseName
	Logs  []Log
	// Blobs has the time at which each blob was written.
	Blobs map[string]time.Time
	// Trials has the times of good trial restores, oldest first.
	Trials []time.Time
	// Bytes is the size of all objects. Written is when the newest was written.
	Bytes   uint64
	Written time.Time
	// extended is when the newest log object or base was written.
	extended time.Time
	// Cold has the objects that the listing shows in a cold storage class.
	Cold map[string]bool
	// Damage has the objects that were found damaged or missing.
	Damage []*DamagedError
}

// Catalog lists the history. It ignores objects whose names it does not know.
func (a *Archive) Catalog(ctx context.Context) (*Catalog, error) {
	c := &Catalog{Archive: a, Blobs: map[string]time.Time{}, Cold: map[string]bool{}}
	// A base is written after its blobs and its log. In this order, all that it needs is listed
	// too.
	for _, folder := range []string{basesFolder, logFolder, PagesFolder, JournalFolder, TailsFolder, trialsFolder} {
		objects, err := a.Store.List(ctx, a.path(folder), "")
		if err != nil {
			return nil, err
		}
		slices.SortFunc(objects, func(x, y store.Object) int { return x.Written.Compare(y.Written) })
		for _, o := range objects {
			c.add(folder, o)
		}
	}
	slices.SortFunc(c.Logs, func(x, y Log) int {
		return cmp.Or(cmp.Compare(x.First, y.First), cmp.Compare(x.End.Index, y.End.Index))
	})
	if len(c.Logs) > 0 && c.Logs[0].First == 1 {
		c.Bases = append(c.Bases, BaseName{})
	}
	slices.SortStableFunc(c.Bases, func(x, y BaseName) int { return cmp.Compare(x.Index, y.Index) })
	slices.SortFunc(c.Trials, time.Time.Compare)
	return c, nil
}

func (c *Catalog) add(folder string, o store.Object) {
	name := strings.TrimPrefix(o.Name, c.path(""))
	c.Bytes += uint64(o.Size)
	if o.Cold {
		c.Cold[name] = true
	}
	if o.Written.After(c.Written) {
		c.Written = o.Written
	}
	if (folder == logFolder || folder == basesFolder) && o.Written.After(c.extended) {
		c.extended = o.Written
	}
	if l, ok := parseLog(name); ok {
		c.Logs = append(c.Logs, l)
	} else if b, ok := parseBaseName(name); ok {
		c.Bases = append(c.Bases, b)
	} else if at, ok := parseTrial(name); ok {
		c.Trials = append(c.Trials, at)
	} else if folder == PagesFolder || folder == JournalFolder || folder == TailsFolder {
		c.Blobs[name] = o.Written
	}
}

// Warm returns a copy of the catalog without the cold objects. A restore tries them, because they
// may have been brought back for a while. An archiver cannot rely on that.
func (c *Catalog) Warm() *Catalog {
	warm := *c
	warm.Bases = slices.DeleteFunc(slices.Clone(c.Bases), func(b BaseName) bool { return c.Cold[b.Name()] })
	warm.Logs = slices.DeleteFunc(slices.Clone(c.Logs), func(l Log) bool { return len(c.Cold) > 0 && c.Cold[l.Name()] })
	warm.Blobs = maps.Clone(c.Blobs)
	maps.DeleteFunc(warm.Blobs, func(name string, _ time.Time) bool { return c.Cold[name] })
	warm.Damage = slices.Clone(c.Damage)
	return &warm
}

// Lost returns one of these objects that is missing or cold, or "". It lists only the part of each
// folder that has them.
func (a *Archive) Lost(ctx context.Context, names []string) (string, error) {
	present := map[string]bool{}
	listed := ""
	for _, name := range slices.Sorted(slices.Values(names)) {
		if folder := path.Dir(name); folder != listed {
			objects, err := a.Store.List(ctx, a.path(folder), a.path(name[:len(name)-1]))
			if err != nil {
				return "", err
			}
			for _, o := range objects {
				present[o.Name] = !o.Cold
			}
			listed = folder
		}
		if !present[a.path(name)] {
			return name, nil
		}
	}
	return "", nil
}

// Exclude takes the object out of the catalog if err is a *DamagedError, and reports whether it is.
func (c *Catalog) Exclude(err error) bool {
	d, damaged := errors.AsType[*DamagedError](err)
	if !damaged {
		return false
	}
	if !slices.ContainsFunc(c.Damage, func(known *DamagedError) bool { return known.Name == d.Name }) {
		c.Damage = append(c.Damage, d)
	}
	delete(c.Blobs, d.Name)
	if l, ok := parseLog(d.Name); ok {
		c.Logs = slices.DeleteFunc(c.Logs, func(other Log) bool { return other == l })
	}
	if b, ok := parseBaseName(d.Name); ok {
		c.dropBase(b)
	}
	return true
}

func (c *Catalog) dropBase(b BaseName) {
	c.Bases = slices.DeleteFunc(c.Bases, func(other BaseName) bool { return other == b })
}

// Whole reads a base and checks that all its blobs are listed. If it is damaged or incomplete,
// Whole takes it out of the catalog and returns nil.
func (c *Catalog) Whole(ctx context.Context, name BaseName) (*Base, error) {
	if name.Index == 0 {
		return &Base{}, nil
	}
	base, err := c.ReadBase(ctx, name)
	if c.Exclude(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, blob := range base.Blobs() {
		if _, listed := c.Blobs[blob]; !listed {
			c.Exclude(c.Damaged(blob, store.ErrNotFound))
			c.dropBase(name)
			return nil, nil
		}
	}
	return base, nil
}

// Newest returns the newest moment that any object names, whether it can be reached or not.
func (c *Catalog) Newest() (newest Moment) {
	if len(c.Bases) > 0 {
		newest = c.Bases[len(c.Bases)-1].Moment
	}
	for _, l := range c.Logs {
		if l.HasPoint && l.End.Index > newest.Index {
			newest = l.End
		}
	}
	return newest
}

// chain returns the fewest log objects that continue after an index without a gap, as far as they
// go, and the index that they reach.
func (c *Catalog) chain(after uint64) (chain []Log, reached uint64) {
	for rest := c.Logs; ; after = chain[len(chain)-1].End.Index {
		var best Log
		for ; len(rest) > 0 && rest[0].First <= after+1; rest = rest[1:] {
			if rest[0].End.Index > best.End.Index {
				best = rest[0]
			}
		}
		if best.End.Index <= after {
			return chain, after
		}
		chain = append(chain, best)
	}
}

// ends returns the log objects with a point that can be reached from a base, sorted by their end.
func (c *Catalog) ends(from BaseName) (ends []Log) {
	_, reached := c.chain(from.Index)
	for _, l := range c.Logs {
		if l.HasPoint && l.End.Index > from.Index && l.End.Index <= reached {
			ends = append(ends, l)
		}
	}
	slices.SortStableFunc(ends, func(x, y Log) int { return cmp.Compare(x.End.Index, y.End.Index) })
	return ends
}

// Window is a span of a history in which every moment can be restored.
type Window struct{ From, To Moment }

// Windows returns what can be restored, oldest first. Between two windows is a gap. It reads only
// bases, so it does not notice a blob or a log object whose content is damaged.
func (c *Catalog) Windows(ctx context.Context) (windows []Window, err error) {
	for _, name := range slices.Clone(c.Bases) {
		if n := len(windows); n > 0 && name.Index <= windows[n-1].To.Index {
			continue
		}
		base, err := c.Whole(ctx, name)
		if err != nil {
			return nil, err
		}
		w, ends := Window{From: name.Moment, To: name.Moment}, c.ends(name)
		if len(ends) > 0 {
			w.To = ends[len(ends)-1].End
			if name.Index == 0 { // the empty state has no time
				w.From = ends[0].End
			}
		}
		if base != nil && w.To.Index > 0 {
			windows = append(windows, w)
		}
	}
	return windows, nil
}

// Verified returns the time of the newest good trial restore, or zero if there was none.
func (a *Archive) Verified(ctx context.Context) (newest time.Time, err error) {
	objects, err := a.Store.List(ctx, a.path(trialsFolder), "")
	for _, o := range objects {
		if at, ok := parseTrial(strings.TrimPrefix(o.Name, a.path(""))); ok && at.After(newest) {
			newest = at
		}
	}
	return newest, err
}

// RecordTrial records that a trial restore arrived at a point.
func (a *Archive) RecordTrial(ctx context.Context, at time.Time, point Point) error {
	_, err := a.write(ctx, TrialName(at), Header{Point: &point}, nil)
	return err
}
