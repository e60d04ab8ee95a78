package redismove

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/redisids"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file keeps Ballast from applying an id that Redis has applied. Ids come to Ballast all the
// time, so that only the last ones are left for the stop. They go to Redis with their entries.

// sweepEvery is how often the mover forgets expired ids while Ballast serves.
const sweepEvery = 10 * time.Second

func (m *mover) bringsIDs() bool {
	return len(m.IDs.Prefixes()) > 0
}

// trackIDs starts a tracker for the keys that may have ids.
func (m *mover) trackIDs(ctx context.Context) (*tracker, error) {
	var book redisbook.Book
	for _, prefix := range m.IDs.Prefixes() {
		// The * stands for at least one byte, and a key may be just the prefix.
		end := strings.IndexAny(prefix[:max(len(prefix)-1, 0)]+"*", `*?[]\`)
		rules, _ := keys.OfGlob(prefix[:end]+"*", "") // it has one *, and no other sign of a pattern
		book.Rules = append(book.Rules, rules...)
	}
	return track(ctx, m.servers.primary.server, &book, m.Timeout)
}

// bringAllIDs compares all ids of both sides.
func (m *mover) bringAllIDs(ctx context.Context) error {
	if !m.bringsIDs() {
		return nil
	}
	recorded, err := m.recordedIDs(ctx)
	if err == nil {
		err = m.connect(ctx)
	}
	if err == nil {
		m.idTracker.restart(m.servers.primary.info.Keys())
		err = m.carrier.Follow(recorded, func() error { return m.carrier.BringAll(ctx, m.conn, m.guardIfDue) })
	}
	if err == nil {
		m.idsScanned = time.Now()
	}
	return err
}

// recordedIDs returns the ids that were brought to Ballast, and have not expired. They matter only
// while Redis serves.
func (m *mover) recordedIDs(ctx context.Context) (map[string]redisids.Record, error) {
	recorded := map[string]redisids.Record{}
	if err := m.feed.awaitEntry(ctx, m.newest); err != nil || !m.phase.copiesFromRedis() || !m.feed.hasIDs() {
		return recorded, err
	}
	filter := &ballastv1.WatchFilter{Ledger: m.Ledger, Kinds: []ballastv1.EntryKind{ballastv1.EntryKind_ENTRY_KIND_FROZEN_SET}}
	var position uint64
	return recorded, m.readEntries(ctx, filter, &position, func(entries []*ballastv1.Entry) error {
		for _, e := range entries {
			if opinfo.AppliedElsewhere(e) {
				id := e.GetOperationId()
				released := m.doubts.Reasons[id] == Released || m.doubts.Reasons[id] == unlisted
				if expires := e.GetEventTime(); released || expires == 0 || m.age(expires) < 0 {
					recorded[id] = redisids.Record{Brought: e.GetLogTime(), Expires: expires, Released: released}
				}
			}
		}
		return m.guardIfDue(ctx)
	})
}

// carryIDs brings over the ids that were applied since the last call.
func (m *mover) carryIDs(ctx context.Context) error {
	if !m.bringsIDs() {
		return nil
	}
	if !m.phase.copiesFromRedis() { // all ids are read again when Redis serves
		m.idTracker.keys.take()
		if time.Since(m.idsSwept) >= sweepEvery {
			m.idsSwept = time.Now()
			m.carrier.ForgetExpired()
		}
		m.showIDs()
		return nil
	}
	err := inOrder(ctx, m.idTracker.flush, m.connect)
	if err != nil {
		return err
	}
	if changed, complete := m.idTracker.take(); complete && !m.idsScanned.IsZero() {
		err = m.carrier.Bring(ctx, m.conn, changed)
	} else {
		err = m.bringAllIDs(ctx)
	}
	if err != nil {
		return err
	}
	m.showIDs()
	return m.updateDoubts()
}

func (m *mover) showIDs() {
	var sources []string
	for _, source := range m.IDs.Sources() {
		sources = append(sources, source.Text)
	}
	m.board.update(func(s *Status) { s.IDs, s.IDSources = m.carrier.Count(), sources })
}

// carryIDsIfDue takes at most a fifth of the time, because each change of a set reads all of it.
func (m *mover) carryIDsIfDue(ctx context.Context) error {
	started := time.Now()
	if started.Before(m.idsDue) {
		return nil
	}
	err := m.carryIDs(ctx)
	m.idsDue = started.Add(5 * time.Since(started))
	return err
}

// lastSwitch returns the sequence number after which Ballast has served. Ids from before it are
// Redis's own, or those of a rehearsal. It returns 0 if that entry has expired.
func (m *mover) lastSwitch(ctx context.Context) (sequence uint64, err error) {
	err = m.retry(ctx, func() error {
		for e, err := range m.client.Statement(ctx, limits.StandbyAccount(m.Ledger), 0) {
			if errors.Is(err, client.ErrExpired) {
				return nil
			}
			if err != nil || e.GetReference() == phasePrefix+string(Following) {
				sequence = e.GetSequence()
				return err
			}
		}
		return nil
	})
	return sequence, err
}

// readEntries passes on the entries after a position, up to the ledger's newest one, and advances
// the position. It skips entries that have expired; the operator has accepted that.
func (m *mover) readEntries(
	ctx context.Context, filter *ballastv1.WatchFilter, position *uint64, take func([]*ballastv1.Entry) error,
) error {
	for newest := m.feed.newestEntry(); *position < newest && ctx.Err() == nil; {
		for part, err := range m.client.Watch(ctx, client.From(client.Position{Sequence: *position}), client.WithFilter(filter)) {
			if status, is := errors.AsType[*client.StatusError](err); is && errors.Is(err, client.ErrExpired) {
				*position = status.OldestSequence - 1
				break
			}
			if err == nil {
				err = take(part.GetEntries())
			}
			if err != nil {
				return err
			}
			*position = max(*position, part.GetSequence())
			if *position >= newest {
				break
			}
		}
	}
	return ctx.Err()
}

// lackingRules says why the mover does not know where Redis has all its ids.
func (m *mover) lackingRules() []string {
	if m.lacksFlags() {
		return []string{lackingFlags}
	}
	return slices.Clone(m.IDs.Unknown)
}

const lackingFlags = "ids were brought to this ledger before, but this mover runs without --scripts and --ids. Start it with both flags"

func (m *mover) lacksFlags() bool {
	return len(m.IDs.Prefixes())+len(m.IDs.Unknown) == 0 && m.feed.hasIDs()
}

// checkIDsKept refuses to go back if Redis would lack ids that either side has applied.
func (m *mover) checkIDsKept(r *request) error {
	if slices.Contains(r.Accept, riskIDs) {
		return nil
	}
	unknown := m.lackingRules()
	if m.bringsIDs() && m.servers.notes.LostData {
		unknown = append(unknown, "Redis has lost data since the switch, or entries have expired before it got them. So it may lack ids "+
			"that Ballast has, and the mover can neither name nor write them. If you have a backup of Redis from after the switch, "+
			"restart Redis from it first, because the fence refuses a restore by commands. This refusal stays even then"+
			m.servers.adviceOnACLs())
	}
	if len(unknown) > 0 {
		return refusef("%s. If you accept that a repeated change may take effect twice, "+
			"give --accept %s", strings.Join(unknown, ".\nAlso, "), riskIDs)
	}
	return nil
}
