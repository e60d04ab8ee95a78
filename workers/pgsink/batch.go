package pgsink

import (
	"time"

	"github.com/ballastdb/ballast/client"
	"github.com/ballastdb/ballast/internal/opinfo"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/views/activity"
	"github.com/ballastdb/ballast/views/exporter"
)

// batch is what one transaction writes: entries in order, and the resulting changes to ledgers,
// accounts, holds, top-ups and grants.
type batch struct {
	// before is written first, in the same transaction.
	before *batch

	to      client.Position
	logTime int64
	entries newRows
	ledgers []*ballastv1.Entry
	// Changes to accounts, holds and top-ups, each listed once, in the order of their first entry.
	accounts []*accountChange
	holds    []*holdChange
	topUps   []*topUpChange
	byID     map[string]*accountChange
	byHold   map[string]*holdChange
	byTopUp  map[string]*topUpChange

	grants     grantChanges
	statements []statement
	// named has entries whose rows exist and lack their callers: see migrate_callers.go.
	named []*ballastv1.Entry
	// uncoded has the entries whose inherited codes the feed has not told: see codes.go.
	uncoded stretch
	// relabeled has the accounts whose labels must be read, with the last entry that changed them.
	relabeled map[string]uint64
}

// accountChange is what a batch changes in an account. Fields that are not valid, or not set, stay
// as they are.
type accountChange struct {
	id     string
	scale  uint32
	opened uint64 // sequence; 0: before the batch
	ledger string // if the batch opened it
	// restricted counts if posted is valid.
	posted, restricted decimal
	held               int64 // added
	limits             *ballastv1.LimitsAfter
	freeze             *ballastv1.FreezeAfter
	low                *ballastv1.LowBalanceAfter
	closed             bool
	last               uint64
}

// holdChange is what a batch changes in a hold.
type holdChange struct {
	id, account string
	spender     string
	scale       uint32
	created     uint64 // sequence; 0: before the batch
	amount      int64  // if the batch created it
	captured    int64  // added
	remaining   int64
	inParts     bool
	state       string
	expires     time.Time
	last        uint64
}

// Names of the states of holds.
const (
	holdOpen     = "open"
	holdCaptured = "captured"
	holdVoided   = "voided"
	holdExpired  = "expired"
)

func newBatch(from client.Position) *batch {
	return &batch{
		to: from, byID: map[string]*accountChange{}, byHold: map[string]*holdChange{}, byTopUp: map[string]*topUpChange{},
		grants: grantChanges{bySequence: map[uint64]*grantChange{}}, relabeled: map[string]uint64{},
	}
}

// size estimates how many bytes of memory the batch and those before it take while they are
// written.
func (b *batch) size() (bytes int) {
	// A large change keeps a whole entry, or has a statement of its own.
	const smallChange, largeChange = 512, 2048
	for ; b != nil; b = b.before {
		bytes += b.entries.size() + b.grants.parts.size()
		bytes += smallChange * (len(b.accounts) + len(b.holds) + len(b.topUps) + len(b.relabeled))
		bytes += largeChange * (len(b.ledgers) + len(b.grants.list) + len(b.statements))
	}
	return bytes
}

// full reports whether the entry must go into another batch: its hold has the id of one that ended
// in this batch.
func (b *batch) full(e *ballastv1.Entry) bool {
	h := b.byHold[e.GetHold().GetId()]
	return h != nil && h.state != holdOpen
}

// continuedAfter ends a batch in the middle of a feed's part, and returns the next one. Both share
// a transaction, because only a part's end has a link, by which a sink notices a restore.
func (b *batch) continuedAfter(sequence uint64) *batch {
	b.to = client.Position{Sequence: sequence}
	next := newBatch(b.to)
	next.before = b
	return next
}

// add adds the next entry.
func (b *batch) add(e *ballastv1.Entry) error {
	if err := opinfo.CheckKinds(e); err != nil {
		return err
	}
	b.noteUncoded(e)
	b.noteLabels(e)
	if err := b.entries.entry(e); err != nil {
		return err
	}
	b.logTime = e.GetLogTime()
	switch e.GetKind() {
	case ballastv1.EntryKind_ENTRY_KIND_LEDGER_CREATED:
		b.ledgers = append(b.ledgers, e)
		for _, side := range []string{"credits", "debits"} {
			b.open(e, "@"+e.GetLedger()+"/"+side)
		}
	case ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CREATED:
		b.open(e, e.GetCreditAccount())
	}
	b.post(e)
	if e.GetHold() != nil {
		b.hold(e)
	}
	b.applyToGrants(e)
	b.setTerms(e)
	if e.GetTopUp() != nil {
		return b.topUp(e)
	}
	return nil
}

// post applies what an entry says about its accounts.
func (b *batch) post(e *ballastv1.Entry) {
	if account := e.GetDebitAccount(); account != "" {
		c := b.change(e, account)
		c.posted = numeric(e.GetDebitPosted(), e.GetScale())
		c.restricted = restrictedOrNull(e.GetDebitRestricted(), e)
	}
	if account := e.GetCreditAccount(); account != "" {
		c := b.change(e, account)
		c.posted = numeric(e.GetCreditPosted(), e.GetScale())
		c.restricted = restrictedOrNull(e.GetCreditRestricted(), e)
		c.about(e)
	}
	for _, spender := range e.GetSpenders() {
		b.change(e, spender)
	}
}

func (b *batch) applyToGrants(e *ballastv1.Entry) {
	b.grants.add(e)
	b.setGrantExtras(e)
	b.addToGrant(e)
}

func (b *batch) open(e *ballastv1.Entry, id string) {
	c := b.change(e, id)
	c.opened, c.ledger = e.GetSequence(), e.GetLedger()
}

func (b *batch) change(e *ballastv1.Entry, id string) *accountChange {
	c := b.byID[id]
	if c == nil {
		c = &accountChange{id: id, scale: e.GetScale()}
		b.byID[id] = c
		b.accounts = append(b.accounts, c)
	}
	c.last = e.GetSequence()
	return c
}

// about applies what an entry says about the account that it concerns.
func (c *accountChange) about(e *ballastv1.Entry) {
	if l := e.GetLimits(); l != nil && !activity.IsSystem(c.id) {
		c.limits = l
	}
	if f := e.GetFreeze(); f != nil {
		c.freeze = f
	}
	if l := e.GetLowBalance(); l != nil {
		c.low = l
	}
	c.closed = c.closed || e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_ACCOUNT_CLOSED
}

// hold applies what an entry says about a hold, and about the amount that its account holds.
func (b *batch) hold(e *ballastv1.Entry) {
	said := e.GetHold()
	// Only a capture has a debit account, because it moves money.
	account := e.GetDebitAccount()
	if account == "" {
		account = e.GetCreditAccount()
	}
	h := b.byHold[said.GetId()]
	if h == nil {
		h = &holdChange{id: said.GetId(), account: account, spender: activity.Spender(e), scale: e.GetScale(), state: holdOpen}
		b.byHold[h.id] = h
		b.holds = append(b.holds, h)
	}
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CREATED {
		h.created, h.amount, h.inParts = e.GetSequence(), said.GetRemaining(), said.GetInParts()
	}
	b.change(e, account).held += activity.HeldBy(e)
	if e.GetKind() == ballastv1.EntryKind_ENTRY_KIND_HOLD_CAPTURED {
		h.captured += e.GetAmount()
	}
	h.remaining, h.expires, h.last = said.GetRemaining(), time.Unix(0, said.GetExpires()).UTC(), e.GetSequence()
	if said.GetEnded() {
		h.state = ending(e.GetKind())
	}
}

func ending(kind ballastv1.EntryKind) string {
	switch kind {
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_VOIDED:
		return holdVoided
	case ballastv1.EntryKind_ENTRY_KIND_HOLD_EXPIRED:
		return holdExpired
	}
	return holdCaptured
}

// entryColumns are the columns of a row in entries, in the order of newRows.entry.
var entryColumns = []string{
	"sequence", "log_time", "log_time_ns",
	"kind", "ledger",
	"debit_account", "debit_posted",
	"credit_account", "credit_posted",
	"amount", "asked",
	"other_debt", "uncharged",
	"operation_id", "reference", "caller", "group_place",
	"code", "inherited_code", "reversed_sequence",
	"event_time", "event_time_ns",
	"due_time", "due_time_ns",
	"hold_id",
	"hold_remaining", "hold_released",
	"spenders", "details",
}

// entry adds a whole row of the table of entries.
func (r *newRows) entry(e *ballastv1.Entry) error {
	details, err := exporter.Details(e)
	if err != nil {
		return err
	}
	scale, logTime, hold := e.GetScale(), e.GetLogTime(), e.GetHold()
	r.integer(bigint(e.GetSequence())).time(time.Unix(0, logTime)).integer(logTime)
	r.text(opinfo.KindName(e.GetKind())).textOrNull(e.GetLedger())
	r.textOrNull(e.GetDebitAccount()).decimal(orNone(e.GetDebitAccount() != "", e.GetDebitPosted(), scale))
	r.textOrNull(e.GetCreditAccount()).decimal(orNone(e.GetCreditAccount() != "", e.GetCreditPosted(), scale))
	r.decimal(numeric(e.GetAmount(), scale)).decimal(orNone(e.GetAsked() != 0, e.GetAsked(), scale))
	r.decimal(otherDebt(e)).decimal(uncharged(e))
	r.text(e.GetOperationId()).text(e.GetReference()).textOrNull(e.GetCaller()).textOrNull(opinfo.GroupPlaceName(e))
	r.integer(int64(e.GetCode())).integerOrNull(int64(e.GetInheritedCode())).integerOrNull(bigint(e.GetReversedSequence()))
	r.timeOrNull(instant(e.GetEventTime())).integerOrNull(e.GetEventTime())
	r.timeOrNull(instant(e.GetDueTime())).integerOrNull(e.GetDueTime())
	r.textOrNull(hold.GetId())
	r.decimal(orNone(hold != nil, hold.GetRemaining(), scale)).decimal(orNone(hold != nil, hold.GetReleased(), scale))
	r.textsOrNull(e.GetSpenders()).textOrNull(details)
	r.end()
	return nil
}

func otherDebt(e *ballastv1.Entry) decimal {
	return orNone(e.GetOtherDebt() != 0, e.GetOtherDebt(), e.GetScale())
}

func uncharged(e *ballastv1.Entry) decimal {
	return orNone(activity.BeginsCharge(e), e.GetUncharged(), e.GetScale())
}

func orNull(s string) any {
	if s == "" {
		return nil
	}
	return s
}

// instant converts Unix nanoseconds; 0 is null.
func instant(nanoseconds int64) *time.Time {
	if nanoseconds == 0 {
		return nil
	}
	return new(time.Unix(0, nanoseconds).UTC())
}

func bigint(sequence uint64) int64 { return int64(sequence) } // sequences are far below 2^63
