package redismove

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/ballastdb/ballast/doors/redis/scripts"
	"github.com/ballastdb/ballast/internal/render"
	"github.com/ballastdb/ballast/migrate/reconcile"
	"github.com/ballastdb/ballast/migrate/redisbook"
	"github.com/ballastdb/ballast/migrate/standby"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

// This file settles after an operator has gone back without Ballast (leave.go). Redis serves, and
// lacks the entries after its position. Their callers may have sent them to Redis again, so one
// script looks for an entry's id, books or lists the entry, and advances the position.

// Unbooked is an operation that Ballast has booked, and that Redis may lack.
type Unbooked struct {
	// Entry is the sequence number of its first entry.
	Entry   uint64    `json:"entry"`
	Time    time.Time `json:"time"`
	ID      string    `json:"id"`
	Reason  string    `json:"reason"`
	Changes []Change  `json:"changes"`
	// Action is credit, debit or transfer, and empty for any other operation.
	Action scripts.Action `json:"action,omitempty"`
	// IDMissing means that Redis lacked the id when the operation was listed. If Redis gets the id
	// later, a caller has sent the operation again.
	IDMissing bool `json:"id_missing,omitempty"`

	suffix string // sets it apart from an earlier entry with its number: see write.lua
}

// field returns the name of its field in Redis's list.
func (u Unbooked) field() string { return strconv.FormatUint(u.Entry, 10) + u.suffix }

// Change is what an operation has added to a balance, as a decimal and in minor units.
type Change struct {
	Account string `json:"account"`
	Amount  string `json:"amount"`
	Units   int64  `json:"units,string"`
}

// Why an operation is listed instead of booked.
const (
	reasonNoID      = "no_id"     // Redis keeps no such ids
	reasonExpired   = "expired"   // Redis may have forgotten the id
	reasonFunds     = "funds"     // Redis may have refused a repeat for lack of money
	reasonChanged   = "changed"   // the balance has changed, so Redis may have lacked the money for a while
	reasonClaimed   = "claimed"   // Redis has the id, but the program may have claimed it for Ballast
	reasonOtherForm = "other"     // Redis has no such operation, so a caller would have sent another
	reasonAutomatic = "automatic" // Redis's programs may have made the same expiry or renewal
	reasonKey       = "key"       // a balance cannot be written
	reasonCopy      = "copy"      // Redis is no true copy, so it may have the top-up's payment
	reasonLost      = "lost"      // Redis has gone back to a time before it got the entry
	reasonHistory   = "history"   // the entries from here on have expired, so no one knows their changes
)

// forgetSlack is for how much longer an id must last, so that it cannot expire during the check.
const forgetSlack = time.Minute

// AllEntries, in Request.Book or Request.Drop, stands for the whole list.
const AllEntries = "all"

var errWentBack = errors.New("an operator has gone back without Ballast")

// beginSettling puts the ledger on standby, and ends the session.
func (m *mover) beginSettling(ctx context.Context) error {
	m.board.showLeft(m.state.Entry)
	return cmp.Or(m.record(ctx, Settling), errWentBack)
}

// operationsIn divides entries by operation, and leaves out those that have no effect in Redis.
func operationsIn(entries []*ballastv1.Entry) (operations [][]*ballastv1.Entry) {
	type name struct {
		id        string
		time      int64
		automatic bool
	}
	places := map[name]int{}
	for _, e := range entries {
		if len(effectsOf([]*ballastv1.Entry{e})) == 0 {
			continue
		}
		of := name{e.GetOperationId(), e.GetLogTime(), standby.IsAutomatic(e)}
		if _, begun := places[of]; !begun {
			places[of], operations = len(operations), append(operations, nil)
		}
		operations[places[of]] = append(operations[places[of]], e)
	}
	return operations
}

// settleEntries books entries in a Redis that serves, or lists them. With a reason, it books none.
func (m *mover) settleEntries(ctx context.Context, entries []*ballastv1.Entry, next moveState, reason string) error {
	balances, err := m.lookUp(ctx, slices.Collect(maps.Keys(effectsOf(entries))))
	if err != nil {
		return err
	}
	s, own := m.scriptWithList(), m.funds.ownBalances(balances)
	for _, operation := range operationsIn(entries) {
		doubt := reason
		if reason == "" {
			doubt = m.funds.doubt(operation, own)
		}
		b, err := m.bookingOf(s, operation, balances, doubt)
		if err != nil {
			return err
		}
		s.Bookings = append(s.Bookings, b)
	}
	done, err := m.commit(ctx, s, next)
	if err == nil && len(s.Bookings) > 0 {
		m.board.note("Settled up to entry %d: %d booked in Redis, %d that Redis had already, %d listed.",
			next.Entry, done.booked, done.skipped, len(s.Bookings)-done.booked-done.skipped)
	}
	return err
}

func (m *mover) scriptWithList() *script {
	s := m.newScript()
	s.key(m.servers.markerKey + unbookedSuffix)
	return s
}

// bookingOf decides what the script does with the entries of one operation. doubt is the caller's
// reason to list it, or empty.
func (m *mover) bookingOf(s *script, entries []*ballastv1.Entry, balances map[string]redisbook.Balance, doubt string) (booking, error) {
	first, effects := entries[0], effectsOf(entries)
	u := Unbooked{Entry: first.GetSequence(), Time: time.Unix(0, first.GetLogTime()).UTC(), ID: first.GetOperationId()}
	u.Action = actionOf[first.GetKind()]
	for _, account := range slices.Sorted(maps.Keys(effects)) {
		u.Changes = append(u.Changes, Change{account, m.format(effects[account].added), effects[account].added})
	}
	changes, writable := s.changesFor(u, balances)
	b := booking{Changes: changes, IfNew: doBook, IfKnown: doSkip, Entry: strconv.FormatUint(u.Entry, 10)}
	if !slices.ContainsFunc(entries, func(e *ballastv1.Entry) bool { return reconcile.Moved(e) != 0 }) { // it only opens an account
		return booking{Changes: changes}, nil
	}
	if first.GetKind() != ballastv1.EntryKind_ENTRY_KIND_TOP_UP_SUCCEEDED { // no caller knows a top-up's id
		u.Reason = m.whyNotBook(first)
		if u.Reason != reasonAutomatic && !strings.HasPrefix(u.ID, settledPrefix) {
			b.IDs = m.markers(s, u.ID, u.Action, m.age(first.GetLogTime()))
		}
	} else if m.state.Flaw != "" { // a restored cluster settles its open top-ups a second time
		u.Reason = reasonCopy
	}
	u.Reason = cmp.Or(u.Reason, doubt)
	if !writable {
		u.Reason = reasonKey
	}
	if u.Reason != "" {
		b.IfNew = doList
	}
	if len(b.IDs) > 0 && m.NoFence && m.IDs.Memory(m.operation(u.ID, u.Action)).Claimed {
		claimed := u
		claimed.Reason = reasonClaimed
		listing, err := json.Marshal(claimed)
		if err != nil {
			return b, err
		}
		b.IfKnown, b.ListingIfKnown = doList, string(listing)
	}
	u.Reason = cmp.Or(u.Reason, reasonKey) // if Redis refuses the amount
	u.IDMissing = len(b.IDs) > 0
	listing, err := json.Marshal(u)
	b.Listing = string(listing)
	return b, err
}

// listExpired skips the entries up to the next position, and lists the gap. Nothing compares the
// balances while the mover settles, so the gap would otherwise go unnoticed.
func (m *mover) listExpired(ctx context.Context, next moveState) error {
	first := m.state.Entry + 1
	listing, err := json.Marshal(Unbooked{Entry: first, Reason: reasonHistory, Changes: []Change{}})
	if err != nil {
		return err
	}
	s := m.scriptWithList()
	s.Bookings = []booking{{IfNew: doList, Entry: strconv.FormatUint(first, 10), Listing: string(listing)}}
	_, err = m.commit(ctx, s, next)
	return err
}

// whyNotBook says why a missing id does not prove that Redis lacks an entry; empty if it does.
func (m *mover) whyNotBook(e *ballastv1.Entry) string {
	id := e.GetOperationId()
	action, isPlain := actionOf[e.GetKind()]
	memory := m.IDs.Memory(m.operation(id, action))
	switch {
	case standby.IsAutomatic(e):
		return reasonAutomatic
	case !isPlain, e.GroupPlace != nil, strings.Contains(id, "/part"), strings.HasPrefix(id, settledPrefix):
		return reasonOtherForm
	case len(m.IDs.Markers(id)) == 0:
		return reasonNoID
	case memory.Varies, memory.Claimed && m.feed.idsExpire(), memory.Lifetime > 0 && m.age(e.GetLogTime())+forgetSlack > memory.Lifetime:
		return reasonExpired
	case m.servers.primary.mayHaveEvicted(memory.Lifetime > 0, m.age(e.GetLogTime())):
		return reasonExpired
	}
	return ""
}

// changesFor returns the changes of an operation, and whether Redis can take all of them.
func (s *script) changesFor(u Unbooked, balances map[string]redisbook.Balance) (changes []change, writable bool) {
	for _, c := range u.Changes {
		b := balances[c.Account]
		if !isWritable(b) {
			return nil, false
		}
		changes = append(changes, s.add(b, c.Units))
	}
	return changes, true
}

// readUnbooked reads the list from Redis, and shows it.
func (m *mover) readUnbooked(ctx context.Context) ([]Unbooked, error) {
	if err := m.connect(ctx); err != nil {
		return nil, err
	}
	key := m.servers.markerKey + unbookedSuffix
	listings, err := redis.StringMap(redis.DoContext(m.conn, ctx, "HGETALL", key))
	if err != nil {
		return nil, err
	}
	list := make([]Unbooked, 0, len(listings))
	for field, listing := range listings {
		u := Unbooked{suffix: strings.TrimLeft(field, "0123456789")}
		if err := json.Unmarshal([]byte(listing), &u); err != nil {
			return nil, fmt.Errorf("the field %s of %s cannot be read: %w", field, key, err)
		}
		list = append(list, u)
	}
	slices.SortFunc(list, func(a, b Unbooked) int { return cmp.Compare(a.Entry, b.Entry) })
	m.board.setUnbooked(list)
	return list, nil
}

// settlePass books what has arrived, and ends the phase if nothing is left.
func (m *mover) settlePass(ctx context.Context, between ...func(context.Context) error) error {
	started, before := time.Now(), m.state
	m.tracker.keys.take() // everything is compared afterwards
	m.changed.take()
	if err := m.copyArrived(ctx, between...); err != nil {
		return err
	}
	if _, err := m.copyUpTo(ctx, m.feed.newestEntry(), noLimit); err != nil {
		return err
	}
	if m.state != before || !m.board.status().Compared {
		if _, err := m.readUnbooked(ctx); err != nil {
			return err
		}
	}
	m.board.caughtUp(started)
	if err := m.endSettling(ctx, nil); !errors.As(err, new(refusalError)) {
		return err
	}
	return nil
}

// checkSettled says what keeps the mover from following Redis again.
func (m *mover) checkSettled(accepted []string) error {
	open := m.feed.openTopUps()
	m.board.update(func(s *Status) { s.OpenTopUps = open })
	if n := m.board.status().Unbooked; n > 0 {
		return refusef("%s for your decision", render.Count(n, "entry waits", "entries wait"))
	}
	if open > 0 && !slices.Contains(accepted, riskTerms) {
		return refusef("%s in Ballast, and a card may have been charged (ballast topup list --ledger %s). Settle or cancel each "+
			"top-up, and the mover books the payments in Redis. To leave them open, give --accept %s",
			render.Count(open, "top-up is open", "top-ups are open"), m.Ledger, riskTerms)
	}
	return nil
}

// endSettling lets the mover copy Redis to the ledger again, once Redis and its replicas have all
// entries. An entry after the record of the phase stays out of Redis, and becomes a difference.
func (m *mover) endSettling(ctx context.Context, accepted []string) error {
	if err := m.feed.awaitEntry(ctx, m.recorded); err != nil {
		return err
	}
	if err := m.checkSettled(accepted); err != nil {
		return err
	}
	switch replicated, err := m.replicate(ctx); {
	case err != nil:
		return err
	case !replicated:
		return refusef("a replica of Redis is behind, and a failover would lose the entries that were booked. Try again")
	}
	if err := m.record(ctx, Settling); err != nil {
		return err
	}
	late, err := m.copyUpTo(ctx, m.recorded, m.recorded)
	if err == nil {
		_, err = m.readUnbooked(ctx)
	}
	switch {
	case err != nil:
		return err
	case len(late) > 0:
		return m.endSettling(ctx, accepted)
	}
	if err := m.checkSettled(accepted); err != nil {
		return err
	}
	if err := inOrder(ctx, m.serveFromRedisAgain, m.markAll); err != nil {
		return err
	}
	m.board.note("Settled: Redis has all entries of ledger %s.", m.Ledger)
	return nil
}

// decide books and drops listed entries as an operator says, and ends the phase if it can.
func (m *mover) decide(ctx context.Context, r *request) error {
	list, err := m.readUnbooked(ctx)
	if err != nil {
		return err
	}
	book, drop, err := choose(list, r.Book, r.Drop)
	if err != nil {
		return err
	}
	if r.DryRun {
		return nil
	}
	for some := range slices.Chunk(book, perScript) {
		if err := m.bookListed(ctx, some); err != nil {
			return err
		}
	}
	if err := m.dropListed(ctx, drop, m.state); err != nil {
		return err
	}
	if len(book)+len(drop) > 0 {
		m.board.note("An operator has booked %s in Redis, and dropped %d.", render.Count(len(book), "entry", "entries"), len(drop))
	}
	left, err := m.readUnbooked(ctx)
	if slices.Contains(r.Book, AllEntries) && slices.ContainsFunc(left, func(u Unbooked) bool { return u.Reason == reasonClaimed }) {
		m.caution("--book all has left out the entries whose ids Redis has. Book or drop those by their numbers")
	}
	if err != nil || len(left) > 0 && len(book)+len(drop) > 0 {
		return err
	}
	return m.endSettling(ctx, r.Accept)
}

// dropListed takes entries off the list, and stores a state.
func (m *mover) dropListed(ctx context.Context, list []Unbooked, next moveState) error {
	s := m.scriptWithList()
	for _, u := range list {
		s.Bookings = append(s.Bookings, booking{Entry: u.field()})
	}
	_, err := m.commit(ctx, s, next)
	return err
}

// choose returns the entries to book and to drop. AllEntries stands for those that are not named,
// but books none whose id Redis has.
func choose(list []Unbooked, toBook, toDrop []string) (book, drop []Unbooked, _ error) {
	listed := map[string]bool{AllEntries: true}
	for _, u := range list {
		entry := strconv.FormatUint(u.Entry, 10)
		listed[entry] = true
		switch {
		case slices.Contains(toBook, entry), slices.Contains(toBook, AllEntries) && !slices.Contains(toDrop, entry) && u.Reason != reasonClaimed:
			book = append(book, u)
		case slices.Contains(toDrop, entry), slices.Contains(toDrop, AllEntries):
			drop = append(drop, u)
		}
	}
	for _, entry := range slices.Concat(toBook, toDrop) {
		switch {
		case !listed[entry]:
			return nil, nil, refusef("nothing was changed, because entry %s is not listed. It may be booked or dropped already", entry)
		case slices.Contains(toBook, entry) && slices.Contains(toDrop, entry):
			return nil, nil, refusef("nothing was changed, because both --book and --drop name %s", entry)
		}
	}
	return book, drop, nil
}

// bookListed books entries and takes them off the list, in one script.
func (m *mover) bookListed(ctx context.Context, list []Unbooked) error {
	var accounts []string
	for _, u := range list {
		for _, c := range u.Changes {
			accounts = append(accounts, c.Account)
		}
	}
	balances, err := m.lookUp(ctx, accounts)
	if err != nil {
		return err
	}
	s := m.scriptWithList()
	for _, u := range list {
		if u.Reason == reasonHistory {
			return refusef("entry %d cannot be booked, because it stands for entries that have expired. Book their changes in Redis "+
				"from your own records, and drop the entry", u.Entry)
		}
		changes, writable := s.changesFor(u, balances)
		if !writable {
			return refusef("entry %d cannot be booked, because an account has no key or no readable balance in Redis. "+
				"Correct that, or drop the entry", u.Entry)
		}
		b := booking{Changes: changes, Entry: u.field()}
		if u.Reason != reasonAutomatic {
			b.IDs = m.markers(s, u.ID, u.Action, 0)
		}
		if u.Reason != reasonClaimed && !strings.HasPrefix(u.ID, settledPrefix) { // the id of either is only a claim
			b.IfNew, b.IfKnown = doBook, doSkip
		}
		s.Bookings = append(s.Bookings, b)
	}
	done, err := m.commit(ctx, s, m.state)
	if done.skipped > 0 {
		m.caution("%s dropped instead of booked, because a caller has sent the same id to Redis meanwhile",
			render.Count(done.skipped, "entry was", "entries were"))
	}
	return err
}
