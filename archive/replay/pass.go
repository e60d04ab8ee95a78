package replay

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/ballastdb/ballast/archive"
	"github.com/ballastdb/ballast/fsm"
	"github.com/ballastdb/ballast/fsm/journal"
	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/fsm/proposal"
)

// stop is where a pass ends: after so many operations of a log entry.
type stop struct {
	index      uint64
	operations int
}

// whole returns the stop after a whole log entry.
func whole(index uint64) stop { return stop{index: index, operations: fsm.AllOperations} }

// pass builds a state by one plan. Errors about an object are an *archive.DamagedError.
type pass struct {
	*restore
	plan *archive.Plan
	stop stop
	// journal gets the entries. nil: the base's journal is not even read.
	journal Journal
	// search sees every log entry. May be nil.
	search *search

	state *fsm.Copy
}

// object is an object that was read.
type object struct {
	name    string
	header  archive.Header
	content []byte
}

// each passes objects to use, in order.
func (p *pass) each(ctx context.Context, names []string, use func(i int, o object) error) error {
	read := func(ctx context.Context, name string) (o object, err error) {
		o.name = name
		o.header, o.content, err = p.catalog.Read(ctx, name)
		return o, err
	}
	return archive.Each(ctx, names, read, func(i int, o object) error {
		if p.read += uint64(len(o.content)); p.progress != nil {
			p.progress(p.read)
		}
		return use(i, o)
	})
}

// blame names the object that caused an error, unless this program is too old for it.
func (p *pass) blame(name string, err error) error {
	if errors.Is(err, proposal.ErrNewerVersion) || errors.Is(err, proposal.ErrUnknownKind) {
		return fmt.Errorf("%s: %w: restore with the program that the cluster ran, or a newer one", name, err)
	}
	return p.catalog.Damaged(name, err)
}

func (p *pass) run(ctx context.Context) error {
	if err := p.loadBase(ctx); err != nil {
		return err
	}
	var names []string
	for _, l := range p.plan.Logs {
		if l.First <= p.stop.index {
			names = append(names, l.Name())
		}
	}
	if err := p.each(ctx, names, func(i int, o object) error { return p.applyLog(p.plan.Logs[i], o) }); err != nil {
		return err
	}
	return p.state.CheckBooks()
}

// loadBase builds the state at the base's point.
func (p *pass) loadBase(ctx context.Context) error {
	base := p.plan.Base
	if err := p.loadSnapshot(ctx); err != nil || base.Tail == nil {
		return err
	}
	err := p.each(ctx, base.Tail.Names, func(_ int, o object) error {
		records, err := archive.Records(o.content)
		if err != nil {
			return p.blame(o.name, err)
		}
		for _, r := range records {
			if err := p.apply(o.name, r, fsm.AllOperations, nil); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return p.check(p.plan.From.Name(), base.Point)
}

func (p *pass) loadSnapshot(ctx context.Context) (err error) {
	base, name := p.plan.Base, p.plan.From.Name()
	if base.Snapshot().Index == 0 {
		p.state = fsm.EmptyCopy()
		return p.loadJournal(ctx)
	}
	if p.state, err = fsm.NewCopy(base.Meta); err != nil {
		return p.blame(name, err)
	}
	if err := p.loadPages(ctx); err != nil {
		return err
	}
	if err := p.loadJournal(ctx); err != nil {
		return err
	}
	if err := p.state.Verify(); err != nil {
		return p.blame(name, err)
	}
	return p.check(name, base.Snapshot())
}

// check compares the state with what the member had.
func (p *pass) check(name string, want archive.Point) error {
	if got := PointOf(p.state.Point()); got != want {
		return p.catalog.Damaged(name, fmt.Errorf("replaying this object gives entry %d and digest %x at index %d, "+
			"but the cluster had entry %d and digest %x",
			got.Journal.Sequence, got.Digest, got.Index, want.Journal.Sequence, want.Digest))
	}
	if p.journal != nil {
		p.verified = want.Index
	}
	return nil
}

func (p *pass) loadPages(ctx context.Context) error {
	base := p.plan.Base
	wanted := make(map[page.ID]archive.Page, len(base.Pages))
	first := 0
	for i, one := range base.Pages {
		wanted[page.ID{Table: one.Table, Number: one.Number}] = one
		if i+1 < len(base.Pages) && base.Pages[i+1].Table == one.Table {
			continue
		}
		if err := p.state.Reserve(one.Table, base.Pages[first].Number, uint64(i+1-first)); err != nil {
			return p.blame(p.plan.From.Name(), err)
		}
		first = i + 1
	}
	return p.each(ctx, base.Blobs()[:len(base.Packs)], func(pack int, o object) error {
		records, err := archive.Records(o.content)
		if err != nil {
			return p.blame(o.name, err)
		}
		for _, r := range records {
			id := page.ID{Table: r.Tag, Number: r.Number}
			want, ok := wanted[id]
			if !ok || want.Pack != pack { // a newer version lies elsewhere
				continue
			}
			if len(r.Data) != page.Size || page.Checksum(id, r.Data) != want.Checksum {
				return p.blame(o.name, fmt.Errorf("page %d of table %d does not match the checksum that the base records for it", id.Number, id.Table))
			}
			if err := p.state.Put(page.Page{ID: id, Index: want.Index, Data: r.Data}); err != nil {
				return p.blame(o.name, err)
			}
		}
		return nil
	})
}

func (p *pass) loadJournal(ctx context.Context) error {
	if p.journal == nil {
		p.state.SkipJournal()
		return nil
	}
	if err := p.journal.Begin(p.state); err != nil {
		return err
	}
	base := p.plan.Base
	return p.each(ctx, base.Blobs()[len(base.Packs):][:len(base.Journal)], func(i int, o object) error {
		before := p.state.At()
		expired := before.Bytes - base.Journal[i].From.Bytes
		if expired > uint64(len(o.content)) {
			return p.blame(p.plan.From.Name(), fmt.Errorf("the base's journal has a hole after entry %d", before.Sequence))
		}
		if err := p.state.Entries(o.content[expired:]); err != nil {
			return p.blame(o.name, err)
		}
		return p.keep(o.content[expired:], before)
	})
}

// keep passes the entries between a position and the state's end to the journal.
func (p *pass) keep(entries []byte, before journal.Position) error {
	if p.journal == nil || len(entries) == 0 {
		return nil
	}
	at := p.state.At()
	return p.journal.Import(entries, int(at.Sequence-before.Sequence), at.Hash)
}

// applyLog applies the entries of a log object that the state lacks, up to the stop.
func (p *pass) applyLog(l archive.Log, o object) error {
	records, err := archive.Records(o.content)
	if err != nil {
		return p.blame(o.name, err)
	}
	if uint64(len(records)) != l.End.Index-l.First+1 || l.HasPoint != (o.header.Point != nil) {
		return p.blame(o.name, errors.New("the object's content does not match its name"))
	}
	for index := p.state.Point().Index + 1; index <= min(l.End.Index, p.stop.index); index++ {
		operations := fsm.AllOperations
		if index == p.stop.index {
			operations = p.stop.operations
		}
		if err := p.apply(o.name, records[index-l.First], operations, p.search); err != nil {
			return err
		}
	}
	cut := l.End.Index == p.stop.index && p.stop != whole(p.stop.index)
	if !l.HasPoint || l.End.Index != p.state.Point().Index || cut {
		return nil
	}
	return p.check(o.name, *o.header.Point)
}

// apply applies so many operations of the next log entry, which is in the object with this name.
// search may be nil.
func (p *pass) apply(name string, r archive.Record, operations int, search *search) error {
	before := p.state.Point()
	applied, err := p.state.Apply(&raft.Log{Index: before.Index + 1, Term: r.Number, Type: raft.LogType(r.Tag), Data: r.Data}, operations)
	if _, fatal := errors.AsType[*fsm.FatalEntryError](err); fatal && before.Index >= p.plan.Base.Point.Index {
		return err // before the base's point, an older base is tried instead
	}
	if err != nil {
		return p.blame(name, err)
	}
	if search != nil {
		search.see(before, p.state.Point(), applied)
	}
	return p.keep(applied.Entries, before.Journal)
}
