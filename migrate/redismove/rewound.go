package redismove

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/limits"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file handles a Redis that goes back in time while it serves. The ledger may then have the
// only trace of two kinds of change. Those that Ballast has acknowledged are entries, so they are
// listed as in settling. Those that the mover has copied cannot be told from Redis's newer changes,
// so each account that differs waits for an operator.

// rewoundError says that Redis has come back empty or with old data.
type rewoundError struct{ error }

func rewoundf(format string, args ...any) error {
	return fatalError{rewoundError{fmt.Errorf(format, args...)}}
}

// period is a range of sequence numbers in which the ledger's own entries are real money.
type period struct{ from, to uint64 }

// position returns the entry up to which Redis has the ledger's own entries; 0: not known.
func (s moveState) position() uint64 { return max(s.Entry, s.Since) }

// ballastsPeriods returns the periods that end after an entry. One that lasts ends at noLimit.
func (m *mover) ballastsPeriods(ctx context.Context, after uint64) (periods []period, _ error) {
	err := m.retry(ctx, func() error {
		periods = nil
		end := uint64(noLimit)
		for e, err := range m.client.Statement(ctx, limits.StandbyAccount(m.Ledger), 0) {
			if errors.Is(err, client.ErrExpired) {
				return nil
			}
			if err != nil {
				return err
			}
			if phase := recordedPhase(e); phase == notBegun || phase.copiesFromRedis() {
				end = e.GetSequence()
			} else {
				periods = append(periods, period{e.GetSequence(), end})
			}
			if e.GetSequence() <= after {
				break
			}
		}
		return nil
	})
	return periods, err
}

// stopAtOldData returns the error with which the mover ends. If Redis lacks a time in which Ballast
// has served, it gets the fence. Otherwise the loss is Redis's own, and no reason to stop a shop.
func (m *mover) stopAtOldData(ctx context.Context, cause error) error {
	s := m.servers
	if !m.phase.redisServes() {
		return cause
	}
	if err := s.noteRewound(); err != nil || m.NoFence {
		return errors.Join(cause, err)
	}
	s.survey(ctx, s.all)
	if s.choosePrimary("") != nil || s.checkMarker(s.primary.marker) == nil {
		return cause
	}
	missed, err := m.ballastsPeriods(ctx, s.primary.move.position())
	if err != nil || len(missed) == 0 {
		return errors.Join(cause, err)
	}
	if err := inOrder(ctx, m.checkInCharge, m.fenceAll); err != nil {
		return errors.Join(cause, err)
	}
	return fmt.Errorf("%w. Redis refuses writes until the mover runs again, because it may lack changes that Ballast has acknowledged", cause)
}

func (s *servers) noteRewound() error {
	s.notes.Rewound = true
	return s.save()
}

// checkForLoss runs at the start of a session, before the state in Redis is mended.
func (m *mover) checkForLoss(ctx context.Context) error {
	s := m.servers
	if m.run != "" {
		return nil
	}
	if !s.trusted && s.primary.marker < s.notes.Marker {
		m.board.note("warning: Redis has lost its last seconds, as in a failover, and the ledger follows it. Each account's statement " +
			"keeps the earlier balance, and the switch lists the lost ids.")
	}
	if err := m.listLost(ctx); err != nil || !s.notes.Rewound || m.phase == Settling {
		return err
	}
	if list, err := m.readUnbooked(ctx); err != nil || len(list) == 0 {
		return err
	}
	if err := m.record(ctx, Following); err != nil { // settling goes on from this record
		return err
	}
	return m.record(ctx, Settling)
}

// listLost lists the operations of Ballast's past periods that Redis lacks. It books none, because
// an operator may have repaired Redis by hand. Settling takes care of a period that lasts.
func (m *mover) listLost(ctx context.Context) error {
	if m.state.position() == 0 {
		return nil
	}
	periods, err := m.ballastsPeriods(ctx, m.state.position())
	periods = slices.DeleteFunc(periods, func(p period) bool { return p.to == noLimit })
	if err != nil || len(periods) == 0 {
		return err
	}
	lost, err := m.operationsDuring(ctx, periods, m.state.position())
	if err != nil || len(lost) == 0 && m.state.Entry > 0 { // a mover was killed on the way back
		return err
	}
	if err := m.servers.noteRewound(); err != nil {
		return err
	}
	for some := range slices.Chunk(lost, perScript) {
		entries, next := slices.Concat(some...), m.state
		next.Entry, next.Time = entries[len(entries)-1].GetSequence(), 0
		if err := m.settleEntries(ctx, entries, next, reasonLost); err != nil {
			return err
		}
	}
	return nil
}

// operationsDuring returns the operations after an entry that lie in some periods.
func (m *mover) operationsDuring(ctx context.Context, periods []period, after uint64) ([][]*ballastv1.Entry, error) {
	if err := m.feed.awaitEntry(ctx, m.recorded); err != nil {
		return nil, err
	}
	var found []*ballastv1.Entry
	err := m.readEntries(ctx, &ballastv1.WatchFilter{Ledger: m.Ledger}, &after, func(entries []*ballastv1.Entry) error {
		for _, e := range entries {
			if slices.ContainsFunc(periods, func(p period) bool { return p.from < e.GetSequence() && e.GetSequence() < p.to }) {
				found = append(found, e)
			}
		}
		return nil
	})
	return operationsIn(found), err
}

// noteIfLost keeps an account from being copied if it differs in the first comparison after a loss.
// What has moved in Ballast since the last copy was never in Redis, so it is left out.
func (m *mover) noteIfLost(p pair) {
	account, copied, notes := p.theirs.Account, p.posted, &m.servers.notes
	if movement, moved := m.feed.moved(account); moved {
		copied = movement.Before
	}
	setOrDelete(notes.Lost, account, (notes.Rewound || notes.Lost[account]) && p.ours != nil && p.theirs.Units != copied)
}
