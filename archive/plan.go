package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Until is the moment to restore. Set at most one field. The zero value is the newest moment.
type Until struct {
	// Time includes everything with a log time up to it.
	Time time.Time
	// Sequence includes the journal's entries up to it.
	Sequence uint64
	// Index includes the log's entries up to it.
	Index uint64
}

// Compare returns a negative number if m is before the wanted moment, 0 if it is the wanted one,
// and a positive number if it goes too far. The zero Until must be replaced first: see Newest.
func (u Until) Compare(m Moment) int {
	switch {
	case !u.Time.IsZero():
		return time.Unix(0, m.Time).Compare(u.Time)
	case u.Sequence > 0:
		return cmp.Compare(m.Sequence, u.Sequence)
	}
	return cmp.Compare(m.Index, u.Index)
}

// Plan lists the objects that lead to a moment.
type Plan struct {
	// From names the base, and Base is its content. Index 0: the state begins empty.
	From BaseName
	Base *Base
	// Logs continue the base without a gap, and may overlap.
	Logs []Log
	// End is the first moment with a known digest that has all that is wanted.
	End Moment
}

// ErrUnreachable: the archive lacks something that the wanted moment needs.
var ErrUnreachable = errors.New("this moment cannot be restored")

// Plan returns the shortest way to a moment, or an error that wraps ErrUnreachable and says why
// there is none.
func (c *Catalog) Plan(ctx context.Context, until Until) (*Plan, error) {
	for _, name := range slices.Backward(slices.Clone(c.Bases)) {
		if until.Compare(name.Moment) > 0 {
			continue
		}
		base, err := c.Whole(ctx, name)
		if err != nil {
			return nil, err
		}
		if base != nil {
			return c.planFrom(name, base, until)
		}
	}
	return nil, fmt.Errorf("%w: the archive has no intact base from before that moment", ErrUnreachable)
}

func (c *Catalog) planFrom(name BaseName, base *Base, until Until) (*Plan, error) {
	plan := &Plan{From: name, Base: base, End: name.Moment}
	chain, reached := c.chain(name.Index)
	ends := c.ends(name)
	// Log time can stand still, so later entries may have the wanted time too.
	byTime := !until.Time.IsZero()
	if name.Index > 0 && until.Compare(name.Moment) == 0 && (!byTime || len(ends) == 0) {
		return plan, nil
	}
	i := slices.IndexFunc(ends, func(l Log) bool { return until.Compare(l.End) >= 0 })
	if i < 0 {
		return nil, c.gapAfter(reached)
	}
	for byTime && i+1 < len(ends) && until.Compare(ends[i].End) == 0 {
		i++
	}
	for at := name.Index; at+1 < ends[i].First; chain = chain[1:] {
		plan.Logs, at = append(plan.Logs, chain[0]), chain[0].End.Index
	}
	plan.Logs, plan.End = append(plan.Logs, ends[i]), ends[i].End
	return plan, nil
}

// gapAfter says why the log does not go on after an index.
func (c *Catalog) gapAfter(reached uint64) error {
	i := slices.IndexFunc(c.Logs, func(l Log) bool { return l.First > reached })
	if i < 0 {
		return fmt.Errorf("%w: the archive's log ends before that moment", ErrUnreachable)
	}
	return fmt.Errorf("%w: the archive has no intact copy of the log from index %d to %d (%s/%020d-...)",
		ErrUnreachable, reached+1, c.Logs[i].First-1, c.path(logFolder), reached+1)
}
