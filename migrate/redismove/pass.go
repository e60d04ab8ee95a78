package redismove

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/doors/redis/keys"
	"github.com/ballastdb/ballast/migrate/importer"
)

const (
	// perCall is how many accounts one call reads or writes. A read of Ballast takes no more.
	perCall = 1000
	// batchAccounts is how many accounts are compared at a time. Their calls to Ballast overlap, so
	// that the mover keeps up even if a round trip is slow.
	batchAccounts = 16 * perCall
)

// markAll has the next pass compare every account of both sides.
func (m *mover) markAll(ctx context.Context) error {
	m.Book.Server = m.servers.primary.server
	m.tracker.restart(m.servers.primary.info.Keys())
	balances := 0
	for row, err := range m.Book.Rows(ctx) {
		if errors.As(err, new(*importer.UsageError)) {
			return fatalError{err}
		}
		if err != nil {
			return err
		}
		if !row.Stray {
			balances++
		}
		m.changed.add(row.Account)
	}
	if balances > 0 || m.phase != notBegun {
		if err := m.Book.DecideUnit(); err != nil {
			return fatalError{err}
		}
	}
	m.tracker.keys.add(m.Book.SharedKeys()...)
	m.changed.add(m.board.differing()...)
	m.board.update(func(s *Status) { s.Balances = balances })
	return m.retry(ctx, func() error {
		for a, err := range m.client.ListAccounts(ctx, client.Filter{Ledger: m.Ledger}, client.WithPageSize(perCall)) {
			if err != nil {
				return err
			}
			m.changed.add(a.GetId())
		}
		return nil
	})
}

// takeChanged returns all accounts that have changed on either side since the last call.
func (m *mover) takeChanged(ctx context.Context) ([]string, error) {
	if err := m.feed.awaitEntry(ctx, m.newest); err != nil {
		return nil, err
	}
	if err := inOrder(ctx, m.tracker.flush, m.connect); err != nil {
		return nil, err
	}
	changed, complete := m.tracker.take()
	if !complete {
		if err := inOrder(ctx, m.markAll, m.connect); err != nil {
			return nil, err
		}
		changed = m.tracker.keys.take() // markAll has added the shared hashes
	}
	for _, key := range changed {
		accounts, err := m.Book.AccountsOf(ctx, m.conn, key)
		if err != nil {
			return nil, err
		}
		m.changed.add(accounts...)
		if place, _ := m.Book.Find(key); place == keys.Fields {
			m.changed.add(m.hashes[key]...) // their fields may have been deleted
			m.hashes[key] = accounts
		}
	}
	return m.changed.take(), nil
}

// compareChanged compares the accounts that have changed, and returns their number. After an error
// the rest is forgotten, so the session must end.
func (m *mover) compareChanged(ctx context.Context, between ...func(context.Context) error) (int, error) {
	if m.phase == Settling {
		return 0, m.settlePass(ctx, between...)
	}
	prepare := func() error { return inOrder(ctx, between...) }
	if m.phase.copiesToRedis() {
		prepare = func() error { return m.copyArrived(ctx, between...) }
	}
	if err := prepare(); err != nil {
		return 0, err
	}
	started := time.Now()
	m.unwritten = false
	accounts, err := m.takeChanged(ctx)
	if err != nil {
		return 0, err
	}
	left := len(accounts)
	for batch := range slices.Chunk(accounts, batchAccounts) {
		m.board.progress(left)
		if err := prepare(); err != nil {
			return 0, err
		}
		if err := m.compare(ctx, batch); err != nil {
			return 0, err
		}
		left -= len(batch)
	}
	if m.phase.copiesToRedis() {
		err = m.noteFlaw(ctx)
	} else if m.servers.notes.Rewound {
		m.servers.notes.Rewound = false
		err = m.servers.save()
	}
	m.board.caughtUp(started)
	return len(accounts), err
}

func (m *mover) guardIfDue(ctx context.Context) error {
	if time.Since(m.guarded) < guardEvery {
		return nil
	}
	return m.guard(ctx)
}

func (m *mover) pass(ctx context.Context) error {
	if err := m.carryIDsIfDue(ctx); err != nil {
		return err
	}
	_, err := m.compareChanged(ctx, m.guardIfDue)
	return err
}

// catchUp makes passes while one side serves, until they are small or get no smaller. A single pass
// does not show that: the one after a large pass reads its copies back.
func (m *mover) catchUp(ctx context.Context) error {
	const patience = 4
	for smallest, tries := math.MaxInt, 0; tries < patience; tries++ {
		if err := m.carryIDs(ctx); err != nil {
			return err
		}
		settling := m.phase == Settling // if that ends, everything is yet to be compared
		n, err := m.compareChanged(ctx, m.guardIfDue)
		if settling && err == nil && m.phase != Settling {
			continue
		}
		if err != nil || n <= perCall {
			return err
		}
		if n < smallest {
			smallest, tries = n, 0
		}
	}
	return nil
}

// drain makes passes while neither side serves, until nothing has changed. Each account has then
// been read on both sides after its last change.
func (m *mover) drain(ctx context.Context) error {
	if err := m.carryIDs(ctx); err != nil {
		return err
	}
	for {
		n, err := m.compareChanged(ctx)
		if err != nil || n == 0 {
			return err
		}
	}
}
