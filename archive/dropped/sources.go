package dropped

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/ballastdb/ballast/archive/oldhistory"
	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/timetext"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// Source is an old history with its state: an archive, a data directory or a backup.
type Source interface {
	fmt.Stringer
	Outline(ctx context.Context) (*oldhistory.Outline, error)
	// Rest returns what follows the entry with a sequence number.
	Rest(ctx context.Context, after uint64) (*oldhistory.Rest, error)
}

// Tables are a sink's copy of an old history. They have entries and labels, but no operations.
type Tables interface {
	fmt.Stringer
	// Last is the number of the newest entry. They have all entries from the first one.
	Last() uint64
	Entry(ctx context.Context, sequence uint64) (*ballastv1.Entry, error)
	Rest(ctx context.Context, after uint64) (*oldhistory.Rest, error)
	// Abandoned returns the entries that an earlier run has moved aside.
	Abandoned(ctx context.Context) (*oldhistory.Rest, error)
	// Unsettled returns those that any run has moved aside, and may have left for a person.
	Unsettled(ctx context.Context) ([]oldhistory.Step, error)
}

// Sources are the copies of one old history. Histories must not be empty.
type Sources struct {
	Histories []Source
	Tables    []Tables
}

// Copy is what one source has of the old history.
type Copy struct {
	Name string
	// Shared is the last entry that the cluster has too. Later counts its dropped entries.
	Shared uint64
	Later  int

	rest *oldhistory.Rest
}

// after returns the number before the first of its steps.
func (c *Copy) after() uint64 { return c.rest.Steps[0].Entry.GetSequence() - 1 }

// read sets Shared and Old from all sources. It fails if they are not copies of one history.
func (l *Loss) read(ctx context.Context, sources Sources) error {
	for _, source := range sources.Histories {
		found, err := readHistory(ctx, l.client, source)
		if err != nil {
			return err
		}
		l.Histories = append(l.Histories, found)
	}
	l.Shared = slices.MaxFunc(l.Histories, func(a, b *Copy) int { return cmp.Compare(a.Shared, b.Shared) }).Shared
	l.Old = &oldhistory.Rest{}
	for _, found := range l.Histories {
		if err := l.merge(found); err != nil {
			return err
		}
	}
	l.takeState()
	for _, tables := range sources.Tables {
		found, err := l.readTables(ctx, tables)
		if err != nil {
			return err
		}
		l.Tables = append(l.Tables, found)
	}
	l.followTopUps()
	return nil
}

func readHistory(ctx context.Context, c *client.Client, source Source) (*Copy, error) {
	outline, err := source.Outline(ctx)
	if err != nil {
		return nil, err
	}
	found := &Copy{Name: source.String()}
	if found.Shared, err = lastShared(ctx, c, outline); err != nil {
		return nil, fmt.Errorf("%s: %w", source, err)
	}
	found.rest, err = source.Rest(ctx, found.Shared)
	return found, err
}

// readTables merges what tables have beyond the cluster, or had before they were rewound.
func (l *Loss) readTables(ctx context.Context, tables Tables) (found *Copy, err error) {
	found = &Copy{Name: tables.String()}
	if found.Shared, err = lastSharedRow(ctx, l.client, tables); err != nil {
		return nil, fmt.Errorf("%s: %w", tables, err)
	}
	isAhead := found.Shared < tables.Last()
	if isAhead {
		found.rest, err = tables.Rest(ctx, found.Shared)
	} else {
		found.rest, err = tables.Abandoned(ctx)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", tables, err)
	}
	if len(found.rest.Steps) == 0 {
		return found, nil
	}
	known := l.end()
	// The entries that were moved aside may be those of another abandoned history.
	if err := l.merge(found); err != nil && isAhead {
		return nil, err
	}
	l.endsInTables = l.endsInTables || l.end() > known
	l.takeLabels(found, known)
	return found, nil
}

// merge adds a copy's steps to the old history. Of two steps with the same number, the one that
// says more stays. If the copy does not fit, nothing changes.
func (l *Loss) merge(c *Copy) error {
	steps := c.rest.Steps
	for len(steps) > 0 && steps[0].Unreadable() && steps[0].Entry.GetSequence() <= l.Shared {
		steps = steps[1:]
	}
	if len(steps) == 0 {
		return nil
	}
	const advice = "so nothing was done. One of them has an earlier abandoned history, or that of a drill. " +
		"Give only the sources of one history at a time. In an archive, --history chooses the history. " +
		"If you have restored twice, see docs/operating/dropped.md#after-a-second-restore"
	switch first := steps[0].Entry.GetSequence(); {
	case first > l.Shared+1:
		return fmt.Errorf("nothing was done, because %s and the cluster share the entries up to %d, but the other sources only up to %d. "+
			"Also name the backup or the old data directory that the cluster was restored or recovered from", c.Name, first-1, l.Shared)
	case first <= l.Shared:
		return fmt.Errorf("%s and the cluster differ after entry %d, but another source shares the cluster's entries up to %d, %s",
			c.Name, c.after(), l.Shared, advice)
	}
	for i, step := range steps[:min(len(steps), len(l.Old.Steps))] {
		if known := l.Old.Steps[i]; !step.Unreadable() && !known.Unreadable() && markOf(step.Entry) != markOf(known.Entry) {
			return fmt.Errorf("entry %d is the operation %q of %s in %s, but %q of %s in another source, %s",
				step.Entry.GetSequence(), step.Entry.GetOperationId(), timetext.Format(step.Entry.GetLogTime()), c.Name,
				known.Entry.GetOperationId(), timetext.Format(known.Entry.GetLogTime()), advice)
		}
	}
	for i, step := range steps {
		if i == len(l.Old.Steps) {
			l.Old.Steps = append(l.Old.Steps, step)
		} else if detailOf(step) > detailOf(l.Old.Steps[i]) {
			l.Old.Steps[i] = step
		}
		l.Old.Time = max(l.Old.Time, step.Entry.GetLogTime())
	}
	c.Later = len(steps)
	return nil
}

// detailOf ranks how much a step says.
func detailOf(step oldhistory.Step) int {
	switch {
	case step.Unreadable():
		return 0
	case step.Partial:
		return 1
	case step.Operation == nil:
		return 2
	}
	return 3
}

// takeState takes what has no entries from the newest history whose end is known, and the damage
// from all of them.
func (l *Loss) takeState() {
	endOf := func(c *Copy) uint64 { return c.Shared + uint64(len(c.rest.Steps)) }
	byAge := slices.SortedStableFunc(slices.Values(l.Histories), func(a, b *Copy) int {
		return cmp.Or(cmp.Compare(endOf(a), endOf(b)), cmp.Compare(a.rest.Time, b.rest.Time))
	})
	old := l.Old
	old.Damage.EndUnknown = true
	for _, c := range byAge {
		rest := c.rest
		old.Time = max(old.Time, rest.Time)
		old.ClusterVersion = max(old.ClusterVersion, rest.ClusterVersion)
		old.HighestLost = max(old.HighestLost, rest.HighestLost)
		old.Damage.Findings = append(old.Damage.Findings, rest.Damage.Findings...)
		old.Damage.Stopped = cmp.Or(rest.Damage.Stopped, old.Damage.Stopped)
		if doubt := rest.Damage.Doubt; doubt != nil && (old.Damage.Doubt == nil || doubt.SafeFor == "") {
			old.Damage.Doubt = doubt
		}
		if rest.Damage.EndUnknown {
			if endOf(c) > l.stateEnd {
				old.Damage.EndUnknown = true
				l.takeLabels(c, l.stateEnd)
			}
			continue
		}
		if endOf(c) < l.Shared { // it ends before the restored moment
			continue
		}
		old.Cards, old.Tokens, old.Labels, old.StaffLimits = rest.Cards, rest.Tokens, rest.Labels, rest.StaffLimits
		old.Damage.EndUnknown = false
		l.State, l.StateTime, l.stateEnd = c, rest.Time, endOf(c)
	}
}

// takeLabels gives the labels that change after an entry the values that a copy ends with. If the
// copy has no values, they are not known.
func (l *Loss) takeLabels(from *Copy, after uint64) {
	for _, step := range l.Old.Steps[max(after, l.Shared)-l.Shared:] {
		for _, changed := range labelsChangedBy(step.Entry) {
			if l.Old.Labels == nil {
				l.Old.Labels = map[string]map[string]string{}
			}
			labels := map[string]string{}
			maps.Copy(labels, l.Old.Labels[changed.account])
			labels[changed.key] = from.rest.Labels[changed.account][changed.key]
			l.Old.Labels[changed.account] = labels
		}
	}
}

func markOf(e *ballastv1.Entry) uint64 {
	return oldhistory.Mark(e.GetLogTime(), e.GetOperationId(), e.GetAmount(), e.GetDebitPosted(), e.GetCreditPosted())
}

// entries is what lastShared needs of a client.
type entries interface {
	Entry(ctx context.Context, sequence uint64, options ...client.ReadOption) (*ballastv1.Entry, error)
}

// lastShared returns the last readable entry that the cluster has in common with an old history.
func lastShared(ctx context.Context, c entries, old *oldhistory.Outline) (uint64, error) {
	return searchShared(ctx, c, old.After, old.After+uint64(len(old.Marks)), func(sequence uint64) (uint64, error) {
		return old.Marks[sequence-old.After-1], nil
	})
}

// lastSharedRow is lastShared for tables. If their last entry has expired in the cluster, they are
// only behind.
func lastSharedRow(ctx context.Context, c entries, tables Tables) (uint64, error) {
	if tables.Last() == 0 {
		return 0, nil
	}
	if _, err := c.Entry(ctx, tables.Last()); errors.Is(err, client.ErrExpired) {
		return tables.Last(), nil
	}
	return searchShared(ctx, c, 0, tables.Last(), func(sequence uint64) (uint64, error) {
		e, err := tables.Entry(ctx, sequence)
		return markOf(e), err
	})
}

// searchShared searches the old entries after one and up to another.
func searchShared(ctx context.Context, c entries, after, last uint64, markAt func(sequence uint64) (uint64, error)) (uint64, error) {
	low, high := after, last
	expired := false // the cluster does not have entry low any more
	for low < high {
		half := high - (high-low)/2
		middle := half
		mark, err := markAt(middle)
		for err == nil && mark == oldhistory.Unreadable && middle < high {
			middle++
			mark, err = markAt(middle)
		}
		if err != nil {
			return 0, err
		}
		if mark == oldhistory.Unreadable {
			high = half - 1
			continue
		}
		e, err := c.Entry(ctx, middle)
		if err != nil && !errors.Is(err, client.ErrUnknownEntry) && !errors.Is(err, client.ErrExpired) {
			return 0, err
		}
		if errors.Is(err, client.ErrExpired) || err == nil && markOf(e) == mark {
			low = middle
			expired = err != nil
		} else {
			high = half - 1
		}
	}
	if expired {
		return 0, fmt.Errorf("the cluster's entries up to %d have expired, and none of its later entries is in the old history: "+
			"cannot tell which entries are missing, or whether the old history belongs to this cluster", low)
	}
	if low == after && last > after {
		return 0, fmt.Errorf("the cluster has none of the old history's entries, which begin with number %d: "+
			"check that the endpoints are those of the restored cluster", after+1)
	}
	return low, nil
}
