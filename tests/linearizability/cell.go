package linearizability

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"
	"uuid"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opid"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/tests/linearizability/history"
)

// scale is that of a round's ledger.
const scale = 2

// cell is a set of accounts between which money moves, and what the workers know about them.
type cell struct {
	ledger, name string
	number       int
	// roots have money of their own. team is a child of the first, and key a child of team.
	roots     []string
	team, key string
	// buyer has only priced grants, credits, debits, write-offs, and reversible chargebacks.
	buyer string
	// debtor has only debits on a large overdraft, and write-offs. The buyer rarely owes.
	debtor string
	// boundary is when allowances renew and the caps' day ends.
	boundary time.Time
	noTopUps bool

	mu sync.Mutex
	// closed counts the short-lived accounts that were closed: see guest.
	closed int
	// holds and grants have the ids that were asked for, and entries the sequence numbers of
	// movements that were acknowledged. The newest is last.
	holds, grants []string
	entries       []booked
	// holders has the account that asked for each hold.
	holders map[string]string
	// jobs has the changes with a charge, which any worker may repeat. derivedIDs has the ids that
	// they have taken from holds.
	jobs       [][]*ballastv1.Operation
	derivedIDs map[string]bool
	// charges has the ids of charges that took effect.
	charges  []string
	topUp    *ballastv1.TopUpRecord
	versions map[string]uint64
	// groupIDs says which charges began a group.
	groupIDs map[string]bool
	// packs and chargebacks are those of buyer that were acknowledged.
	packs, chargebacks []booked
}

// booked is an operation that took effect. Calls name its id with its number, because a restored
// cluster refuses a number alone.
type booked struct {
	id       string
	sequence uint64
}

func newCell(ledger string, number int, boundary time.Time) *cell {
	name := fmt.Sprintf("%s/c%d", ledger, number)
	return &cell{
		ledger: ledger, name: name, number: number, roots: []string{name + "/a0", name + "/a1", name + "/a2"},
		team: name + "/team", key: name + "/key", buyer: name + "/buyer", debtor: name + "/debtor",
		boundary: boundary.Truncate(time.Second),
		holds:    []string{name + "/no hold"}, grants: []string{name + "/no grant"}, versions: map[string]uint64{},
		topUp: &ballastv1.TopUpRecord{Id: uuid.Max().String()}, holders: map[string]string{}, derivedIDs: map[string]bool{},
		groupIDs: map[string]bool{},
	}
}

// opening returns the group that opens the cell's accounts.
func (c *cell) opening() (ops []*ballastv1.Operation) {
	debtLimits := []*int64{new(int64(40)), new(int64(40)), nil}
	for i, id := range c.roots {
		ops = append(ops, operationOf(&ballastv1.CreateAccount{Account: id, Ledger: c.ledger, Floor: int64(-i * 50), DebtLimit: debtLimits[i]}))
	}
	ops = append(ops,
		operationOf(&ballastv1.CreateAccount{Account: c.team, Parent: c.roots[0]}),
		operationOf(&ballastv1.CreateAccount{Account: c.key, Parent: c.team}),
		operationOf(&ballastv1.CreateAccount{Account: c.buyer, Ledger: c.ledger}),
		operationOf(&ballastv1.CreateAccount{Account: c.debtor, Ledger: c.ledger, Floor: -1_000_000}))
	identify(ops, c.name, time.Now())
	return ops
}

// guest returns the id of a short-lived account, which may not be open yet. The caller has the
// lock.
func (c *cell) guest() string { return fmt.Sprintf("%s/guest%d", c.name, c.closed) }

// ledgerName returns the name of another ledger, which only this cell asks for.
func (c *cell) ledgerName(n int) string { return fmt.Sprintf("%s.%d.%d", c.ledger, c.number, n) }

// accounts returns those that a read asks for.
func (c *cell) accounts() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return append(slices.Clone(c.roots), c.team, c.key, c.buyer, c.debtor, c.guest())
}

// invent makes a new change: one operation, an atomic group, or a transaction with WATCH.
func (c *cell) invent(r *rand.Rand) *change {
	c.mu.Lock()
	defer c.mu.Unlock()
	made, d := &change{cell: c, watched: r.IntN(100) < 8}, &drawer{cell: c, Rand: r}
	count := 1
	if d.chance(15) {
		count = 2 + r.IntN(2)
	}
	for len(made.ops) < count {
		op := d.operation()
		// A prorated amount depends on the exact time, which no entry tells if a group is refused.
		if c.noTopUps && op.GetSetTopUpPolicy() != nil || count > 1 && op.GetSetAllowance().GetProrate() {
			continue
		}
		if count > 1 && op.GetCredit().GetAlreadyBooked() {
			continue
		}
		// An id has one content, and the first id of a group must be its key.
		if opinfo.DeriveID(op) {
			if c.derivedIDs[op.GetId()] || made.watched || count > 1 && len(made.ops) == 0 {
				continue
			}
			c.derivedIDs[op.GetId()] = true
		}
		namesAccount := slices.Contains(c.roots, opinfo.IDOf(op, opinfo.Account))
		if !made.watched || namesAccount && redisCommand(op, "") != nil {
			made.ops = append(made.ops, op)
		}
	}
	first := made.ops[0]
	if mayCheck := first.GetCredit() != nil || first.GetDebit() != nil || first.GetHold() != nil; mayCheck && !made.watched && d.chance(10) {
		first.IfVersion = c.versions[opinfo.IDOf(first, opinfo.Account)]
	}
	now := time.Now().Truncate(time.Millisecond)
	key := uuidAt(now, r)
	if !made.watched && d.chance(30) {
		key = fmt.Sprintf("%s-%016x", c.ledger, r.Uint64())
	}
	identify(made.ops, key, now)
	for _, op := range made.ops {
		if op.GetCharge() != nil {
			c.jobs = append(c.jobs, made.ops)
		}
		switch name, _ := opinfo.Creates(op); name.Class() {
		case opinfo.Hold:
			c.holds, c.holders[name.ID] = append(c.holds, name.ID), op.GetHold().GetAccount()
		case opinfo.Grant:
			if op.GetCreateGrant().GetAccount() != c.buyer {
				c.grants = append(c.grants, name.ID)
			}
		}
	}
	return made
}

// takeOverJob returns a charge that some worker has made, and may still be sending. If there is
// none yet, it returns a new change.
func (c *cell) takeOverJob(r *rand.Rand) *change {
	c.mu.Lock()
	jobs := c.jobs
	c.mu.Unlock()
	if len(jobs) == 0 {
		return c.invent(r)
	}
	return &change{cell: c, ops: jobs[pick(r, []int{len(jobs) - 1, r.IntN(len(jobs))})]}
}

// identify links operations, and gives them the ids that every door derives from a key.
func identify(ops []*ballastv1.Operation, key string, issued time.Time) {
	for i, op := range client.Group(ops...) {
		if op.Id, op.Attempt, op.IssuedAt = key, 1, issued.UnixNano(); i > 0 {
			op.Id = opid.InGroup(key, i)
		}
		opinfo.DeriveID(op)
	}
}

// uuidAt returns a UUIDv7 whose random part follows from the seed.
func uuidAt(now time.Time, r *rand.Rand) string {
	var id uuid.UUID
	binary.BigEndian.PutUint64(id[:], uint64(now.UnixMilli())<<16|0x7000|r.Uint64N(0x1000))
	binary.BigEndian.PutUint64(id[8:], r.Uint64()>>2|1<<63)
	return id.String()
}

// learn takes from an answer what later operations can name.
func (c *cell) learn(call *history.Call) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if call.Read != nil && call.Door != history.Redis {
		for _, a := range call.Read.Accounts {
			if c.versions[a.GetId()] = a.GetVersion(); a.GetClosed() && a.GetId() == c.guest() {
				c.closed++
			}
		}
	}
	for i, r := range call.Results {
		op := call.Operations[i]
		moves := opinfo.Amount(op, r) != 0 && op.GetHold() == nil && op.GetVoidHold() == nil && op.GetExtendHold() == nil
		switch ofBuyer := opinfo.IDOf(op, opinfo.Account) == c.buyer; {
		case !call.Applied() || r.GetSequence() == 0, opinfo.IDOf(op, opinfo.Account) == c.debtor:
		case op.GetChargeback() != nil:
			c.chargebacks = append(c.chargebacks, booked{op.GetId(), r.GetSequence()})
		case ofBuyer && op.GetCreateGrant() != nil:
			c.packs = append(c.packs, booked{op.GetId(), r.GetSequence()})
		case moves && !ofBuyer:
			c.entries = append(c.entries, booked{op.GetId(), r.GetSequence()})
			if op.GetDebit() != nil || op.GetTransfer() != nil || op.GetCaptureHold() != nil || op.GetCharge() != nil {
				c.charges = append(c.charges, cmp.Or(op.GetCharge().GetHold(), op.GetId()))
				c.groupIDs[op.GetId()] = i == 0 && len(call.Operations) > 1
			}
		}
	}
}

func (c *cell) learnTopUp(t *ballastv1.TopUpRecord) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.topUp = t
}
