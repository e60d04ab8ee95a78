package redismove

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/ballastdb/ballast/client"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// perScript is about how many entries one script books. Redis serves nobody else meanwhile.
	perScript = 1000
	// partsAhead is how many parts of the feed a tail keeps while Redis is slow.
	partsAhead = 64
	heartbeat  = time.Second / 2
	// noLimit is the sequence number that no entry has passed.
	noLimit = math.MaxUint64

	removeFlag = "Remove that flag before the mover's next start"
)

// tail has the ledger's entries that Redis lacks. It hands them out in order, and never divides the
// entries of one operation or group.
type tail struct {
	parts chan tailPart
	stop  func()
	// stored is the position that Redis must have before the next entries are written.
	stored uint64

	pending []*ballastv1.Entry
	// position is up to where the feed was read. The last pending entry's group is whole once that
	// reaches wholeAt.
	position, wholeAt uint64
	// current is a time before which the member has reported no entry beyond position. goal is the
	// part whose newest entry position must reach, for that time to advance.
	current time.Time
	goal    tailPart
}

type tailPart struct {
	*ballastv1.WatchResponse
	received time.Time
	err      error
}

// newTail reads the entries after a sequence number.
func newTail(ctx context.Context, c *client.Client, ledger string, after uint64) *tail {
	ctx, cancel := context.WithCancel(ctx)
	t := &tail{parts: make(chan tailPart, partsAhead), position: after}
	ended := make(chan struct{})
	t.stop = func() {
		cancel()
		<-ended
	}
	go func() {
		defer close(ended)
		filter := client.WithFilter(&ballastv1.WatchFilter{Ledger: ledger})
		for part, err := range c.Watch(ctx, client.From(client.Position{Sequence: after}), filter, client.WithHeartbeat(heartbeat)) {
			select {
			case t.parts <- tailPart{part, time.Now(), err}:
			case <-ctx.Done():
				return
			}
		}
	}()
	return t
}

func (t *tail) add(part tailPart) error {
	if part.err != nil {
		return part.err
	}
	t.pending, t.position = append(t.pending, part.GetEntries()...), part.GetSequence()
	if len(part.GetEntries()) > 0 {
		t.wholeAt = part.GetNewestSequence()
	}
	switch {
	case t.position >= part.GetNewestSequence(): // only a longer silence may hide entries
		t.current, t.goal = part.received.Add(heartbeat), part
	case t.position >= t.goal.GetNewestSequence():
		t.current, t.goal = t.goal.received, part
	}
	return nil
}

// reached returns the sequence number up to which all entries were handed out.
func (t *tail) reached() uint64 {
	if len(t.pending) > 0 {
		return t.pending[0].GetSequence() - 1
	}
	return t.position
}

// take returns the next entries that have arrived, up to a limit, which must be the end of a group.
func (t *tail) take(limit uint64) ([]*ballastv1.Entry, error) {
	for len(t.parts) > 0 && (len(t.pending) < perScript || t.cut(limit) == 0) {
		if err := t.add(<-t.parts); err != nil {
			return nil, err
		}
	}
	n := t.cut(limit)
	taken := t.pending[:n]
	t.pending = t.pending[n:]
	return taken, nil
}

// cut returns how many pending entries can be handed out. The entries of a group have one log time.
func (t *tail) cut(limit uint64) (n int) {
	for i, e := range t.pending {
		switch {
		case e.GetSequence() > limit:
			return i
		case i > 0 && e.GetLogTime() != t.pending[i-1].GetLogTime():
			if n = i; n >= perScript {
				return n
			}
		}
	}
	if t.position >= min(t.wholeAt, limit) {
		return len(t.pending)
	}
	return n
}

// await waits up to two heartbeats for another part, and reports whether one came.
func (t *tail) await(ctx context.Context) (bool, error) {
	select {
	case part := <-t.parts:
		return true, t.add(part)
	case <-time.After(2 * heartbeat):
		return false, nil
	case <-ctx.Done():
		return false, ctx.Err()
	}
}

// openTail continues at Redis's position, or gives Redis a position if it has none for this switch.
func (m *mover) openTail(ctx context.Context) error {
	start, err := m.startingState(ctx)
	if err == nil && m.phase != Settling && start.IDRules != m.IDs.Fingerprint() {
		start.IDRules = m.IDs.Fingerprint()
		err = m.mirrorIDsUpTo(ctx, start.Entry)
	}
	if err == nil && m.phase == Settling {
		start.LeftAt = min(cmp.Or(start.LeftAt, start.Entry), start.Entry)
		err = m.recallFunds(ctx, start)
	}
	if err == nil && start != m.state {
		err = m.setState(ctx, start)
	}
	if err != nil {
		return err
	}
	m.tail = newTail(m.running, m.client, m.Ledger, m.feed.skipIdle(start.Entry))
	m.tail.stored = start.Entry
	return nil
}

func (m *mover) closeTail() {
	if m.tail != nil {
		m.tail.stop()
		m.tail = nil
	}
}

// startingState returns the state with the position from which Redis gets the entries.
func (m *mover) startingState(ctx context.Context) (moveState, error) {
	start := m.state
	switched, err := m.lastSwitch(ctx)
	if err != nil {
		return start, err
	}
	if start.Entry < max(switched, 1) { // Redis has lost its position, or an older mover has switched
		start.Entry, start.Time, start.Flaw = max(switched, 1), 0, "the mover has not compared it with the ledger yet"
		start.Since = 0
		start.Sharded, err = m.tryWriting(ctx)
		return start, err
	}
	if start.Time == 0 {
		return start, nil
	}
	var isOurs bool
	err = m.retry(ctx, func() error {
		e, err := m.client.Entry(ctx, start.Entry)
		isOurs = e.GetLogTime() == start.Time || errors.Is(err, client.ErrExpired)
		if errors.Is(err, client.ErrUnknownEntry) || errors.Is(err, client.ErrExpired) {
			return nil
		}
		return err
	})
	switch {
	case err != nil || isOurs:
	case !slices.Contains(m.Accept, riskRestore):
		err = fatalf("Redis has entry %d of %s, but this cluster has not, as after a restore. So Redis may have changes that the "+
			"ledger has lost. To go on from the newest entry that both have, give --accept %s",
			start.Entry, time.Unix(0, start.Time).UTC().Format(time.RFC3339), riskRestore)
	default:
		m.caution("this cluster lacks Redis's entry %d, and --accept %s lets the mover go on. "+removeFlag, start.Entry, riskRestore)
		start, err = m.lastCommonState(ctx)
		start.Entry = max(start.Entry, switched, 1)
	}
	return start, err
}

// lastCommonState returns the state with the newest entry that a restored cluster shares with
// Redis. Whatever that cluster has booked since the restore is younger than Redis's entry.
func (m *mover) lastCommonState(ctx context.Context) (moveState, error) {
	common := m.state
	common.Entry, common.Time, common.Flaw = 0, 0, "Ballast was restored, and may lack changes that Redis has"
	err := m.readSinceSwitch(ctx, func(entries []*ballastv1.Entry) error {
		for _, e := range entries {
			if e.GetLogTime() <= m.state.Time {
				common.Entry, common.Time = e.GetSequence(), e.GetLogTime()
			}
		}
		return nil
	})
	return common, err
}

// readSinceSwitch passes on the ledger's entries, beginning with the record before the switch.
func (m *mover) readSinceSwitch(ctx context.Context, take func([]*ballastv1.Entry) error) error {
	switched, err := m.lastSwitch(ctx)
	if err != nil {
		return err
	}
	position := max(switched, 1) - 1
	return m.readEntries(ctx, &ballastv1.WatchFilter{Ledger: m.Ledger}, &position, take)
}

// skipExpired handles an error of the tail. If the entries that Redis lacks have expired, and the
// operator accepts that, the next session continues after them.
func (m *mover) skipExpired(ctx context.Context, failure error) error {
	status, isStatus := errors.AsType[*client.StatusError](failure)
	switch {
	case !isStatus || !errors.Is(failure, client.ErrExpired):
		return failure
	case !slices.Contains(m.Accept, riskGap):
		return fatalf("Redis is current up to entry %d, and the entries before %d have expired, so Redis cannot get their changes and "+
			"ids. To go on without them, give --accept %s", m.state.Entry, status.OldestSequence, riskGap)
	}
	m.caution("the entries from %d to %d have expired, and --accept %s lets the mover skip them. "+removeFlag,
		m.state.Entry+1, status.OldestSequence-1, riskGap)
	next := m.state
	next.Entry, next.Time, next.Flaw = status.OldestSequence-1, 0, "entries have expired before they were copied"
	m.servers.notes.LostData = true
	skip := m.setState
	if m.phase == Settling {
		skip = m.listExpired
	}
	return errors.Join(failure, m.servers.save(), skip(ctx, next))
}
