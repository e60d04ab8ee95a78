package redismove

import (
	"context"
	"maps"
	"math"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/internal/limits"
	"github.com/ballastdb/ballast/internal/opinfo"
	"github.com/ballastdb/ballast/migrate/importer"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

var asCopy = client.WithReference(limits.StandbyReference)

// pair is an account on both sides.
type pair struct {
	theirs redisbook.Balance
	ours   *ballastv1.Account // nil: it does not exist
	// posted is the account's balance in Ballast. After the switch, it is that at Redis's position.
	posted int64
}

// compare reads accounts on both sides. It corrects the side that does not serve, or shows why it
// may not.
func (m *mover) compare(ctx context.Context, accounts []string) error {
	read := m.readPairs
	if m.phase.copiesToRedis() {
		read = m.readPairsAtPosition
	}
	pairs, err := read(ctx, accounts)
	if err != nil {
		return err
	}
	var copies, accepted []pair
	for _, p := range pairs {
		if m.phase.copiesFromRedis() {
			m.noteIfLost(p)
		}
		d := m.difference(p)
		m.board.setAccount(p.theirs.Account, d, m.termsOf(p.ours))
		setOrDelete(m.debtors, p.theirs.Account, p.theirs.Units < p.ours.GetFloor())
		differs := p.theirs.Units != p.posted
		switch {
		case d.Kind != "", p.theirs.Problem != "", m.isElsewhere(p.ours):
		case m.phase.copiesFromRedis() && (differs || p.ours == nil && p.theirs.Exists):
			copies = append(copies, p)
		case differs:
			accepted = append(accepted, p)
		default:
			delete(m.accepted, p.theirs.Account)
		}
	}
	for some := range slices.Chunk(accepted, perScript) {
		if err := m.overwrite(ctx, some); err != nil {
			return err
		}
	}
	return inParallel(copies, func(some []pair) error { return m.copyBalances(ctx, some) })
}

// inParallel makes one call for each perCall items.
func inParallel[T any](items []T, call func([]T) error) error {
	var group errgroup.Group
	for some := range slices.Chunk(items, perCall) {
		group.Go(func() error { return call(some) })
	}
	return group.Wait()
}

func (m *mover) isElsewhere(a *ballastv1.Account) bool { return a != nil && a.GetLedger() != m.Ledger }

// readPairs reads both sides, and waits until the feed has shown how Ballast's came about.
func (m *mover) readPairs(ctx context.Context, accounts []string) ([]pair, error) {
	if err := m.connect(ctx); err != nil {
		return nil, err
	}
	theirs, err := m.Book.Lookup(ctx, m.conn, accounts)
	if err != nil {
		return nil, err
	}
	marker, err := readMarker(ctx, m.conn, m.servers.markerKey) // afterwards, so that it vouches for them
	if err == nil {
		err = m.servers.checkMarker(marker)
	}
	if err != nil {
		return nil, err
	}
	ours, newest, err := m.readOurs(ctx, accounts)
	if err != nil {
		return nil, err
	}
	pairs := make([]pair, len(accounts))
	for i, account := range accounts {
		pairs[i] = pair{theirs[i], ours[account], ours[account].GetPosted()}
	}
	return pairs, m.feed.awaitEntry(ctx, newest)
}

// readPairsAtPosition reads Ballast, brings Redis at least that far, and reads Redis.
func (m *mover) readPairsAtPosition(ctx context.Context, accounts []string) ([]pair, error) {
	var ours map[string]*ballastv1.Account
	var newest uint64
	later, err := m.copyDuring(ctx, func(ctx context.Context) (err error) {
		ours, newest, err = m.readOurs(ctx, accounts)
		return err
	})
	if err != nil {
		return nil, err
	}
	rest, err := m.copyUpTo(ctx, newest, noLimit)
	if err != nil {
		return nil, err
	}
	maps.Copy(later, rest)
	theirs, err := m.lookUp(ctx, accounts)
	if err != nil {
		return nil, err
	}
	switch state, err := readState(ctx, m.conn, m.servers.markerKey); { // afterwards, so that it vouches for them
	case err != nil:
		return nil, err
	case state != m.state:
		return nil, errStateChanged
	}
	pairs := make([]pair, len(accounts))
	for i, account := range accounts {
		pairs[i] = pair{theirs[account], ours[account], ours[account].GetPosted()}
		if effect, moved := later[account]; moved {
			pairs[i].posted = effect.posted
		}
	}
	return pairs, m.feed.awaitEntry(ctx, newest)
}

// readOurs reads accounts in Ballast, and returns their newest entry too.
func (m *mover) readOurs(ctx context.Context, accounts []string) (_ map[string]*ballastv1.Account, newest uint64, _ error) {
	ours, err := m.readAccounts(ctx, slices.DeleteFunc(slices.Clone(accounts), func(id string) bool { return !importer.IsAccount(id) }))
	for _, a := range ours {
		newest = max(newest, a.GetLastSequence())
	}
	return ours, newest, err
}

func (m *mover) readAccounts(ctx context.Context, ids []string) (map[string]*ballastv1.Account, error) {
	found := make(map[string]*ballastv1.Account, len(ids))
	var mu sync.Mutex
	return found, inParallel(ids, func(some []string) error {
		return m.retry(ctx, func() error {
			answer, err := m.client.Accounts(ctx, some)
			mu.Lock()
			defer mu.Unlock()
			for _, a := range answer.GetAccounts() {
				found[a.GetId()] = a
			}
			return err
		})
	})
}

// difference returns what an operator has to decide about an account. Its kind is empty if nothing.
func (m *mover) difference(p pair) Difference {
	theirs, posted := p.theirs, p.posted
	movement, moved := m.feed.moved(theirs.Account)
	var d Difference
	switch {
	case theirs.Stray:
		return m.describe(p, Stray, theirs.Problem)
	case theirs.Problem != "" && m.SkipBad && p.ours == nil, m.isElsewhere(p.ours) && !theirs.Exists:
	case theirs.Problem != "":
		return m.describe(p, Unreadable, theirs.Problem)
	case m.isElsewhere(p.ours):
		return m.describe(p, Refused, "the account belongs to ledger "+p.ours.GetLedger())
	case m.phase.copiesFromRedis() && moved:
		d = m.describe(p, Charged, "moved by "+m.format(posted-movement.Before)+" in Ballast")
		if m.servers.notes.Lost[theirs.Account] {
			d = m.describe(p, Lost, "Redis has lost data, and Ballast had "+m.format(movement.Before)+" before the balance "+d.Detail)
		}
		d.last = movement.Last
		return d
	case m.phase.copiesFromRedis() && !theirs.Exists && posted != 0 && !m.MissingAsZero:
		d = m.describe(p, Missing, "Redis has no key for it")
		if theirs.Key == "" {
			d.Detail = "--exclude or the rules leave its key out"
		}
	case m.phase.copiesFromRedis() && m.servers.notes.Lost[theirs.Account]:
		return m.describe(p, Lost, "Ballast had "+m.format(posted)+" when Redis lost data")
	case m.phase.copiesFromRedis() && !fitsOneOperation(posted, theirs.Units):
		return m.describe(p, Refused, "it differs by more than one operation can move")
	case !m.phase.copiesFromRedis() && theirs.Key == "" && posted != 0:
		return m.describe(p, Refused, "no rule has a key for it")
	case m.phase.copiesFromRedis(), theirs.Units == posted:
	case !theirs.Exists:
		d = m.describe(p, Written, "its key is gone")
	default:
		d = m.describe(p, Written, "changed by "+m.format(theirs.Units-posted)+" in Redis")
		d.distance = theirs.Units - posted
	}
	if seen, accepted := m.accepted[theirs.Account]; accepted && (seen.Redis == "") == (d.Redis == "") && seen.distance == d.distance {
		return Difference{}
	}
	return d
}

func fitsOneOperation(from, to int64) bool {
	return to-from != math.MinInt64 && (to-from > 0) == (to > from)
}

func (m *mover) describe(p pair, kind Kind, detail string) Difference {
	d := Difference{Account: p.theirs.Account, Kind: kind, Detail: detail}
	if p.ours != nil {
		d.Ballast = amount.Format(p.posted, p.ours.GetScale())
	}
	if p.theirs.Exists && p.theirs.Problem == "" {
		d.Redis = m.format(p.theirs.Units)
	}
	return d
}

func (m *mover) format(units int64) string { return amount.Format(units, m.Book.Scale) }

// copyBalances gives accounts the balances that they have in Redis.
func (m *mover) copyBalances(ctx context.Context, pairs []pair) error {
	var ops []*ballastv1.Operation
	var owners []*pair
	for i := range pairs {
		for _, op := range m.operationsFor(pairs[i]) {
			ops, owners = append(ops, op), append(owners, &pairs[i])
		}
	}
	results, err := m.submit(ctx, ops...)
	for i, result := range results {
		switch p := owners[i]; result.GetCode() {
		case ballastv1.ResultCode_RESULT_CODE_APPLIED, ballastv1.ResultCode_RESULT_CODE_GROUP_REFUSED:
		case ballastv1.ResultCode_RESULT_CODE_VERSION_MISMATCH, ballastv1.ResultCode_RESULT_CODE_ACCOUNT_EXISTS:
			m.changed.add(p.theirs.Account)
		default:
			reason := opinfo.CodeName(result.GetCode())
			if terms := m.termsOf(p.ours); terms != "" {
				reason += "; it has " + terms
			}
			m.board.setAccount(p.theirs.Account, m.describe(*p, Refused, "Ballast answers "+reason), m.termsOf(p.ours))
		}
	}
	return err
}

// operationsFor returns the group that copies one balance.
func (m *mover) operationsFor(p pair) []*ballastv1.Operation {
	b := standby.Balance{Ledger: m.Ledger, Account: p.theirs.Account, Ours: p.ours, Units: p.theirs.Units}
	return b.Operations(m.debtLimitAfter(p, b.RaisesDebtLimit()))
}

// debtLimitAfter returns the option that takes back a limit which the mover has raised for a debt,
// or nil. If that limit stayed, it would write off later charges.
func (m *mover) debtLimitAfter(p pair, raises bool) client.OpOption {
	own, floor := p.ours.GetDebtLimit(), p.ours.GetFloor()
	stated := p.ours.GetOwnDebtLimit()
	if raisedBefore := own != 0 && own == floor-p.ours.GetPosted() && !holdsOrGrants(p.ours); raisedBefore {
		own = m.feed.ownDebtLimit(p.theirs.Account)
		stated = own != 0
	}
	switch {
	case !raises && (!p.ours.GetOwnDebtLimit() || own == p.ours.GetDebtLimit()):
		return nil
	case stated:
		return client.WithDebtLimit(own)
	}
	return client.WithNoDebtLimit()
}

// submit sends operations until they are answered.
func (m *mover) submit(ctx context.Context, ops ...*ballastv1.Operation) (results []*ballastv1.Result, err error) {
	err = m.retry(ctx, func() (err error) {
		results, err = m.client.Submit(ctx, ops...)
		return err
	})
	m.submitted.Lock()
	defer m.submitted.Unlock()
	for _, result := range results {
		m.newest = max(m.newest, result.GetSequence())
	}
	return results, err
}
