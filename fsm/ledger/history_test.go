package ledger

import (
	"bytes"
	"fmt"
	"slices"
	"sync"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

// foundIn returns what history knows about an operation that is in no group.
func foundIn(s *State, op *Operation, e *Entry) *Found {
	ops := []Operation{*op}
	s.SetFound(ops, []*Entry{e})
	return ops[0].Found
}

// cluster is a state with its history, and a leader that searches it. It has ledger usd with the
// accounts a and b, which have 1,000 each.
type cluster struct {
	*testing.T
	s       *State
	index   uint64
	now     int64
	history []Entry
	made    int
}

func newCluster(t *testing.T, version uint32) *cluster {
	c := &cluster{T: t, s: New(), now: storyStart}
	c.raise(version)
	c.want(CodeApplied, Operation{Kind: KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")})
	c.open("a", 1000)
	c.open("b", 1000)
	return c
}

func (c *cluster) raise(version uint32) {
	c.index++
	c.s.RaiseVersion(c.index, c.now, version)
}

func (c *cluster) open(account string, balance int64) {
	c.want(CodeApplied, Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte(account)})
	if balance > 0 {
		c.want(CodeApplied, credit("", account, balance))
	}
}

func credit(id, account string, amount int64) Operation {
	return Operation{ID: []byte(id), Kind: KindCredit, Credit: []byte(account), Amount: amount}
}

func debit(id, account string, amount int64) Operation {
	return Operation{ID: []byte(id), Kind: KindDebit, Debit: []byte(account), Amount: amount}
}

func issuedAt(op Operation, at int64) Operation { op.IssuedAt = at; return op }

func asAttempt(op Operation, n uint32) Operation { op.Attempt = n; return op }

// do applies operations as one group, a millisecond after the last one.
func (c *cluster) do(unit ...Operation) []Result {
	c.Helper()
	c.index, c.now = c.index+1, c.now+1e6
	unit = slices.Clone(unit)
	entries := make([]*Entry, len(unit))
	for i := range unit {
		op := &unit[i]
		if len(op.ID) == 0 {
			c.made++
			op.ID = fmt.Appendf(nil, "made-%d", c.made)
		}
		if op.IssuedAt == 0 {
			op.IssuedAt = c.now
		}
		op.Attempt, op.Linked, op.Searched = max(op.Attempt, 1), i < len(unit)-1, c.now
		entries[i] = c.entry(op.ID)
	}
	c.s.SetFound(unit, entries)
	var out Output
	c.s.Apply(c.index, c.now, unit, &out)
	for b := out.Entries; len(b) > 0; {
		e, n, err := DecodeEntry(b)
		if err != nil {
			c.Fatal(err)
		}
		c.history, b = append(c.history, e), b[n:]
	}
	return out.Results
}

func (c *cluster) entry(id []byte) *Entry {
	at := slices.IndexFunc(c.history, func(e Entry) bool { return Asked(e.Kind) && bytes.Equal(e.OperationID, id) })
	if at < 0 {
		return nil
	}
	return &c.history[at]
}

// want applies a group and returns the result with this code.
func (c *cluster) want(code Code, unit ...Operation) Result {
	c.Helper()
	results := c.do(unit...)
	at := slices.IndexFunc(results, func(r Result) bool { return r.Code == code })
	if at < 0 {
		c.Fatalf("%s: %+v, want %s", unit[0].ID, results, codeNames[code])
	}
	return results[at]
}

func (c *cluster) wantBalance(account string, want int64) {
	c.Helper()
	if a, _ := c.s.Account([]byte(account)); a.Posted != want {
		c.Errorf("%s has %d, want %d", account, a.Posted, want)
	}
}

// forget has the state forget every id that took effect, as the id budget does.
func (c *cluster) forget() {
	c.now += 1e6
	marks := c.s.ids.Flush()
	marks.Horizon = c.now
	if err := c.s.ids.Rebuild(c.s.log(), c.s.settings, marks, nil); err != nil {
		c.Fatal(err)
	}
}

// operationsOfKind has, for each kind, functions that prepare a cluster and return an operation of
// that kind which then takes effect.
func operationsOfKind() map[Kind][]func(*cluster) Operation {
	a, b := []byte("a"), []byte("b")
	just := func(op Operation) func(*cluster) Operation { return func(*cluster) Operation { return op } }
	onHold := func(op Operation) func(*cluster) Operation {
		return func(c *cluster) Operation {
			c.want(CodeApplied, Operation{ID: []byte("h"), Kind: KindHold, Debit: a, Amount: 300, Timeout: 60 * second, Parts: true})
			op.Hold = []byte("h")
			return op
		}
	}
	reversalOf := func(op Operation) func(*cluster) Operation {
		return func(c *cluster) Operation {
			sequence := c.want(CodeApplied, op).Sequence
			e := &c.history[sequence-1]
			if op.Kind == KindGrant {
				return Operation{Entry: sequence, Original: OriginalOf(e), Facts: &Facts{Source: SourceOf(e)}}
			}
			return Operation{Entry: sequence, Original: OriginalOf(e)}
		}
	}
	ofDebt := func(amount int64) func(*cluster) Operation {
		return func(c *cluster) Operation {
			c.want(CodeApplied, Operation{Kind: KindSetLimits, Credit: a, Terms: &Terms{HasDebtLimit: true, DebtLimit: 50}})
			c.want(CodeApplied, Operation{Kind: KindCharge, Debit: a, Amount: 100_000})
			return Operation{Credit: a, Amount: amount}
		}
	}
	policy := Operation{
		Kind: KindSetTopUp, Credit: a, Debit: b, Amount: 30,
		Caps:  [MaxCaps]Cap{{Window: 60 * second, Limit: 9}, {Window: 3600 * second, Limit: 500}},
		TopUp: &TopUpFields{Threshold: 2000, BackOff: 60 * second, KeyLifetime: 3600 * second},
	}
	onTopUp := func(timeout int64, outcome TopUpOutcome) func(*cluster) Operation {
		return func(c *cluster) Operation {
			c.want(CodeApplied, policy)
			p, _, _ := c.s.TopUpPolicy(a)
			return Operation{Timeout: timeout, TopUp: &TopUpFields{ID: []byte(p.Open), Outcome: outcome}}
		}
	}
	onGrant := func(terms Terms) func(*cluster) Operation {
		return func(c *cluster) Operation {
			c.want(CodeApplied, Operation{ID: []byte("g"), Kind: KindGrant, Credit: a, Amount: 70, Terms: &Terms{Lifetime: 60 * second}})
			terms.Grant = []byte("g")
			return Operation{Terms: &terms}
		}
	}
	monthly := &AllowanceTerms{Amount: 20, Period: PeriodMonth}
	return map[Kind][]func(*cluster) Operation{
		KindGrant:        {just(Operation{Credit: a, Amount: 5, Terms: &Terms{Lifetime: 60 * second, Free: true}})},
		KindExtendGrant:  {onGrant(Terms{Lifetime: 90 * second})},
		KindRevokeGrant:  {onGrant(Terms{})},
		KindSetAllowance: {just(Operation{Credit: a, Terms: &Terms{Allowance: monthly}})},
		KindSetLabels:    {just(Operation{Credit: a, Terms: &Terms{Labels: NewLabels(map[string]string{"plan": "pro"})}})},
		KindAddExtra: {func(c *cluster) Operation {
			c.want(CodeApplied, Operation{Kind: KindSetVelocity, Credit: a, Terms: &Terms{Caps: []CalendarCap{{Schedule: monthly.Schedule}}}})
			return Operation{Credit: a, Amount: 5, Terms: &Terms{Period: PeriodMonth}}
		}},
		KindWriteOff:      {ofDebt(0), ofDebt(5)},
		KindPayout:        {just(Operation{Debit: a}), just(Operation{Debit: a, Amount: 5})},
		KindChargeback:    {reversalOf(credit("", "a", 7)), reversalOf(Operation{Kind: KindGrant, Credit: a, Amount: 7})},
		KindRefund:        {refundOfOverrun(0), refundOfOverrun(2), refundOfOverrun(9)},
		KindCredit:        {just(Operation{Credit: a, Amount: 5})},
		KindDebit:         {just(Operation{Debit: a, Amount: 5}), just(Operation{Debit: a, Amount: 5, IfVersion: 2})},
		KindTransfer:      {just(Operation{Debit: a, Credit: b, Amount: 5})},
		KindUpTo:          {just(Operation{Debit: a, Credit: b, Amount: 5000})},
		KindBoundedCredit: {just(Operation{Credit: a, Amount: 50, HasCeiling: true, Ceiling: 1020, Parts: true})},
		KindBoundedDebit:  {just(Operation{Debit: a, Amount: 50, HasCeiling: true, Ceiling: 990, Parts: true})},
		KindReverse: {
			reversalOf(credit("", "a", 7)), reversalOf(debit("", "a", 7)), reversalOf(Operation{Kind: KindTransfer, Debit: a, Credit: b, Amount: 7}),
		},
		KindCreateLedger:    {just(Operation{Ledger: []byte("eur"), Asset: []byte("EUR")})},
		KindCreateAccount:   {just(Operation{Ledger: []byte("usd"), Credit: []byte("c"), HasFloor: true, Floor: -9})},
		KindSetLedgerLimits: {just(Operation{Ledger: []byte("usd"), Terms: &Terms{HasDebtLimit: true, DebtLimit: 9}})},
		KindSetLimits:       {just(Operation{Credit: a, HasFloor: true, Floor: -9})},
		KindSetFrozen:       {just(Operation{Credit: a, Frozen: true})},
		KindCloseAccount:    {func(c *cluster) Operation { c.open("c", 0); return Operation{Credit: []byte("c")} }},
		KindSetVelocity:     {just(Operation{Credit: a, Caps: [MaxCaps]Cap{{Window: 60 * second, Limit: 50}}})},
		KindSetLowBalance:   {just(Operation{Credit: a, Amount: 5000})},
		KindHold:            {just(Operation{Debit: a, Amount: 300, Timeout: 60 * second})},
		KindCapture:         {onHold(Operation{Amount: 100}), onHold(Operation{Credit: b})},
		KindCharge:          {just(Operation{Debit: a, Amount: 5}), just(Operation{Debit: a, Amount: 5000})},
		KindVoid:            {onHold(Operation{})},
		KindExtend:          {onHold(Operation{Timeout: 90 * second})},
		KindSetTopUp:        {just(policy)},
		KindLeaseTopUp:      {onTopUp(30*second, 0)},
		KindSettleTopUp:     {onTopUp(0, OutcomeSucceeded), onTopUp(0, OutcomeDeclined), onTopUp(0, OutcomeUnknown)},
	}
}

// The answer from history is the answer from memory, for a retry and for a look-up, also if the
// entry is from before cluster version 3.
func TestHistoryAnswersLikeMemory(t *testing.T) {
	for _, kind := range Kinds() {
		prepares := operationsOfKind()[kind]
		if len(prepares) == 0 {
			t.Errorf("kind %d is missing from operationsOfKind", kind)
		}
		for i, prepare := range prepares {
			for version := max(Version2, kind.Since()); version <= max(Version3, kind.Since()); version++ {
				t.Run(fmt.Sprintf("kind %d example %d version %d", kind, i, version), func(t *testing.T) {
					c := newCluster(t, version)
					op := prepare(c)
					op.ID, op.Kind = []byte("it"), kind
					if version >= Version3 && i == 0 {
						op.Attempt = 3
					}
					c.compareWithMemory(op, version < Version3)
				})
			}
		}
	}
}

// refundOfOverrun prepares the refund of a capture of 12, which is 7 above its hold.
func refundOfOverrun(amount int64) func(*cluster) Operation {
	return func(c *cluster) Operation {
		hold := []byte("h")
		c.want(CodeApplied, Operation{ID: hold, Kind: KindHold, Debit: []byte("a"), Amount: 5, Timeout: 60 * second})
		n := c.want(CodeApplied, Operation{Kind: KindCapture, Hold: hold, Amount: 12, Terms: &Terms{Overrun: true}}).Sequence
		facts := &Facts{Payment: n, Source: SourceOf(&c.history[n-1]), Overrun: OverrunOf(&c.history[n])}
		return Operation{Amount: amount, Terms: &Terms{Payment: hold}, Original: OriginalOf(&c.history[n-1]), Facts: facts}
	}
}

// The same holds for the fields that cluster version 3 added to older kinds.
func TestHistoryAnswersLikeMemoryWithTerms(t *testing.T) {
	key, hold := []byte("key"), []byte("h")
	for name, op := range map[string]Operation{
		"a key's debit": debit("", "key", 5),
		"a key's hold":  {Kind: KindHold, Debit: key, Amount: 5, Timeout: second},
		"a key's void":  {Kind: KindVoid, Hold: hold},
		"a key's cap": {
			Kind: KindSetVelocity, Credit: key, Terms: &Terms{Caps: []CalendarCap{{Period: PeriodDay, Limit: 9}}},
		},
		"a new key":         {Kind: KindCreateAccount, Credit: []byte("other"), Terms: &Terms{Parent: key}},
		"an overrun":        {Kind: KindDebit, Debit: []byte("b"), Amount: 5, Terms: &Terms{Overrun: true}},
		"a capture above":   {Kind: KindCapture, Hold: hold, Amount: 120, Terms: &Terms{Overrun: true}},
		"grants that pay b": {Kind: KindTransfer, Debit: key, Credit: []byte("b"), Amount: 5, Terms: &Terms{SpendGrants: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, Version3)
			c.want(CodeApplied, Operation{Kind: KindGrant, Credit: []byte("a"), Amount: 70})
			c.want(CodeApplied, Operation{Kind: KindCreateAccount, Credit: key, Terms: &Terms{Parent: []byte("a")}})
			c.want(CodeApplied, Operation{ID: hold, Kind: KindHold, Debit: key, Amount: 50, Timeout: 60 * second})
			op.ID = []byte("it")
			c.compareWithMemory(op, false)
		})
	}
}

func (c *cluster) compareWithMemory(op Operation, legacy bool) {
	c.want(CodeApplied, op)
	c.raise(Version3)
	others := [][]Operation{{op}}
	others[0][0].Code = 1
	if !legacy { // an older entry does not record these
		conditional := op
		conditional.IfVersion = 77
		others = append(others, []Operation{op, credit("", "b", 1)})
		if op.Kind != KindCreateLedger && op.Kind != KindSetLedgerLimits && op.Kind != KindCreateAccount {
			others = append(others, []Operation{conditional})
		}
	}
	memory := c.want(CodeApplied, op)
	for _, forgotten := range []bool{false, true} {
		for _, other := range others {
			if r := c.do(other...)[0]; r.Code != CodeConflict || r.Sequence != memory.Sequence {
				c.Errorf("another operation with the id (from history: %t): %+v", forgotten, r)
			}
		}
		c.forget()
	}
	if history := c.do(asAttempt(op, 1))[0]; history != memory {
		c.Errorf("retry from history: %+v\nfrom memory: %+v", history, memory)
	}
	if legacy && op.Kind.Bounded() { // its entry is that of a plain credit or debit
		return
	}
	if history := c.s.AnswerOf(c.entry(op.ID)); history != memory {
		c.Errorf("look-up from history: %+v\nfrom memory: %+v", history, memory)
	}
}

// A part of a group is a conflict, from history as from memory.
func TestHistoryKnowsTheGroup(t *testing.T) {
	c := newCluster(t, Version3)
	group := []Operation{debit("INV-17", "a", 1), debit("INV-17/2", "a", 2), debit("INV-17/3", "a", 3)}
	c.want(CodeApplied, group...)
	for range 2 {
		c.want(CodeConflict, group[1])
		c.want(CodeConflict, group[0])
		c.want(CodeConflict, group[:2]...)
		if r := c.want(CodeApplied, group...); !r.Replayed {
			t.Errorf("%+v", r)
		}
		c.forget()
	}
	c.wantBalance("a", 994)
}

// TestVersion3Golden pins the bytes that cluster version 3 adds for ids: entries with fingerprints,
// the records of a refused group, and a horizon.
func TestVersion3Golden(t *testing.T) {
	c := newCluster(t, Version3)
	c.crowd()
	c.flood(CodeInsufficientFunds, 0, debit("", "b", 5000))
	var out Output
	group := []Operation{asAttempt(debit("g", "a", 1), 2), asAttempt(debit("g/2", "a", 2), 2)}
	for i := range group {
		group[i].IssuedAt, group[i].Searched, group[i].Linked = c.now, c.now, i == 0
	}
	c.s.Apply(c.index, c.now, group, &out)
	c.want(CodeInsufficientFunds, debit("r", "a", 1), debit("r/2", "a", 5000))
	golden(t, "fingerprint.golden", fmt.Sprintf("entries %x\nrefused with its group %x\nits cause %x\nhorizon %x\n",
		out.Entries, refusalRecord(c.s, "r"), refusalRecord(c.s, "r/2"), storedRecords(c.s, tableHorizons, ids.HorizonBytes)[0]))
}

// storedRecords returns the records on a table's pages, including empty ones after the last.
func storedRecords(s *State, table uint8, size int) (all [][]byte) {
	v := s.space.ViewOf(new(sync.Mutex), table)
	defer v.Close()
	_ = records(v, size, func() error { return nil }, func(rec []byte) error {
		all = append(all, slices.Clone(rec))
		return nil
	})
	return all
}

// refusalRecord returns the stored record of a refusal whose id is shorter than 16 bytes.
func refusalRecord(s *State, id string) []byte {
	for b := range uint8(ids.Buckets) {
		for _, rec := range storedRecords(s, tableRefused+b, ids.RecordBytes) {
			if bytes.HasPrefix(rec[8:], []byte(id+"\x00")) {
				return rec
			}
		}
	}
	return nil
}
