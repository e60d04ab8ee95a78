package redismove

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/reconcile"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
)

// This file keeps Redis current while Ballast serves. Redis gets what each entry has added to a
// balance, and not the balance itself. So whatever a forgotten program writes stays in Redis, as a
// constant distance from the ledger, and any later mover can report it.

// effect is what entries have done to one account.
type effect struct{ added, posted int64 }

// effectsOf returns the effects of entries on the accounts that have keys in Redis.
func effectsOf(entries []*ballastv1.Entry) map[string]effect {
	effects := map[string]effect{}
	note := func(account string, added, posted int64) {
		if !activity.IsSystem(account) {
			effects[account] = effect{effects[account].added + added, posted}
		}
	}
	for _, e := range entries {
		switch moved := reconcile.Moved(e); {
		case standby.IsCopy(e):
		case moved != 0:
			note(e.GetDebitAccount(), -moved, e.GetDebitPosted())
			note(e.GetCreditAccount(), moved, e.GetCreditPosted())
		case e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED && e.GetParent() == "":
			note(e.GetCreditAccount(), 0, 0)
		}
	}
	return effects
}

// copyArrived writes the entries that have arrived to Redis, and runs steps before each script.
func (m *mover) copyArrived(ctx context.Context, between ...func(context.Context) error) error {
	for {
		if err := inOrder(ctx, between...); err != nil {
			return err
		}
		entries, err := m.copyNext(ctx, noLimit)
		if err != nil || len(entries) < perScript {
			return err
		}
	}
}

// copyDuring goes on writing entries while it reads Ballast, because an overloaded cluster delays
// its reads first. It returns the newest balances among those entries.
func (m *mover) copyDuring(ctx context.Context, read func(context.Context) error) (map[string]effect, error) {
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan error, 1)
	go func() { done <- read(reading) }()
	effects := map[string]effect{}
	for pause := passEvery; ; {
		select {
		case err := <-done:
			return effects, err
		case <-time.After(pause):
		}
		entries, err := m.copyNext(ctx, noLimit)
		if err != nil {
			cancel()
			<-done //nolint:errcheck // the first error is the cause
			return nil, err
		}
		maps.Copy(effects, effectsOf(entries))
		if pause = passEvery; len(entries) >= perScript {
			pause = 0
		}
	}
}

// copyUpTo waits until Redis has all entries up to a sequence number, and writes none after a
// limit. It returns the newest balances among the entries that it has written.
func (m *mover) copyUpTo(ctx context.Context, sequence, limit uint64) (map[string]effect, error) {
	effects := map[string]effect{}
	for {
		entries, err := m.copyNext(ctx, limit)
		if err != nil {
			return nil, err
		}
		maps.Copy(effects, effectsOf(entries))
		if m.tail.reached() >= sequence {
			m.board.setTrouble("")
			return effects, nil
		}
		if len(entries) > 0 {
			continue
		}
		switch came, err := m.tail.await(ctx); {
		case err != nil:
			return nil, m.skipExpired(ctx, err)
		case !came:
			m.board.setTrouble(feedIsSilent)
		}
	}
}

// copyNext writes the next entries that have arrived, and returns them.
func (m *mover) copyNext(ctx context.Context, limit uint64) ([]*ballastv1.Entry, error) {
	if m.tail == nil {
		if err := m.openTail(ctx); err != nil {
			return nil, err
		}
	}
	if m.tail.stored != m.state.Entry {
		return nil, errStateChanged
	}
	entries, err := m.tail.take(limit)
	if err != nil {
		return nil, m.skipExpired(ctx, err)
	}
	if len(entries) > 0 {
		next, last := m.state, entries[len(entries)-1]
		next.Entry, next.Time = last.GetSequence(), last.GetLogTime()
		if m.phase == Settling {
			err = m.settleEntries(ctx, entries, next, "")
		} else {
			err = m.mirror(ctx, entries, next)
		}
		if err != nil {
			return nil, err
		}
		m.tail.stored = next.Entry
	}
	m.board.copied(m.state.Entry, m.currentAsOf())
	return entries, nil
}

// currentAsOf returns a time before which Redis has all changes; zero if none is known.
func (m *mover) currentAsOf() time.Time {
	switch t := m.tail; {
	case len(t.pending) == 0 && len(t.parts) == 0:
		return earliest(time.Now(), t.current)
	case m.state.Time == 0:
		return time.Time{}
	}
	return time.Now().Add(-max(0, m.age(m.state.Time)))
}

func earliest(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func (m *mover) age(logTime int64) time.Duration { return m.client.Now().Sub(time.Unix(0, logTime)) }

// lookUp reads balances from Redis.
func (m *mover) lookUp(ctx context.Context, accounts []string) (map[string]redisbook.Balance, error) {
	if err := m.connect(ctx); err != nil {
		return nil, err
	}
	balances, err := m.Book.Lookup(ctx, m.conn, accounts)
	found := make(map[string]redisbook.Balance, len(balances))
	for _, b := range balances {
		found[b.Account] = b
	}
	return found, err
}

func isWritable(b redisbook.Balance) bool { return b.Key != "" && b.Problem == "" }

// mirror writes entries to Redis behind the fence. An account that Redis cannot take becomes a
// difference when it is compared.
func (m *mover) mirror(ctx context.Context, entries []*ballastv1.Entry, next moveState) error {
	effects := effectsOf(entries)
	balances, err := m.lookUp(ctx, slices.Collect(maps.Keys(effects)))
	if err != nil {
		return err
	}
	s, all := m.newScript(), booking{}
	for account, effect := range effects {
		switch b := balances[account]; {
		case !isWritable(b):
			if effect.added != 0 { // Ballast may fail before the account is compared
				next.Flaw = cmp.Or(next.Flaw, "an account has no key or no readable balance")
				m.changed.add(account)
				m.unwritten = true
			}
		case !b.Exists:
			all.Changes = append(all.Changes, s.add(b, effect.posted))
		case effect.added != 0:
			all.Changes = append(all.Changes, s.add(b, effect.added))
		}
	}
	all.IDs = m.markersOf(s, entries)
	s.Bookings = []booking{all}
	return m.write(ctx, s, next)
}

func (m *mover) markersOf(s *script, entries []*ballastv1.Entry) (markers []idMarker) {
	for _, e := range entries {
		if reconcile.Moved(e) != 0 && !standby.IsCopy(e) && !standby.IsAutomatic(e) {
			markers = append(markers, m.markers(s, e.GetOperationId(), actionOf[e.GetKind()], m.age(e.GetLogTime()))...)
		}
	}
	return markers
}

// mirrorIDsUpTo writes the ids of the entries that Redis has. The mover that copied those entries
// had other rules for ids, or none.
func (m *mover) mirrorIDsUpTo(ctx context.Context, position uint64) error {
	if !m.bringsIDs() {
		return nil
	}
	return m.readSinceSwitch(ctx, func(entries []*ballastv1.Entry) error {
		entries = slices.DeleteFunc(entries, func(e *ballastv1.Entry) bool { return e.GetSequence() > position })
		for some := range slices.Chunk(entries, perScript) {
			s := m.newScript()
			s.Bookings = []booking{{IDs: m.markersOf(s, some)}}
			if err := m.write(ctx, s, m.state); err != nil {
				return err
			}
		}
		return nil
	})
}

// overwrite gives keys the balances of the ledger, after an operator has accepted that.
func (m *mover) overwrite(ctx context.Context, pairs []pair) error {
	s, all := m.newScript(), booking{}
	for _, p := range pairs {
		all.Changes = append(all.Changes, s.add(p.theirs, p.posted-p.theirs.Units))
		delete(m.accepted, p.theirs.Account)
	}
	s.Bookings = []booking{all}
	return m.write(ctx, s, m.state)
}

// noteFlaw tells Redis whether its copy is true, because going back without Ballast cannot compare.
func (m *mover) noteFlaw(ctx context.Context) error {
	next := m.state
	switch n := m.board.status().Differ; {
	case n > 0:
		next.Flaw = render.Count(n, "account differs", "accounts differ") + " from the ledger"
	case m.servers.notes.LostData && m.bringsIDs():
		next.Flaw = "it has lost data since the switch, and may lack ids"
	case len(m.lackingRules()) > 0:
		next.Flaw = "the mover does not know where Redis keeps all its ids, so a repeated change may take effect twice"
	case !m.unwritten:
		next.Flaw = ""
	}
	if next == m.state {
		return nil
	}
	return m.setState(ctx, next)
}
