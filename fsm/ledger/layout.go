package ledger

import (
	"encoding/binary"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
	"github.com/ballastdb/ballast/fsm/page"
)

// Tables of a State. Their ids are part of every stored page, so never change or reuse them. 6 is
// reserved for future kinds of records. fsm/ledger/README.md describes the records.
const (
	tableMeta          = 0
	tableSettings      = 1
	tableLedgers       = 2
	tableAccounts      = 3
	tableQueues        = 4 // one record for each queue of operation ids
	tableCells         = 5 // horizons for refused ids
	tableHolds         = 7
	tableTopUps        = 8
	tableVelocity      = 9  // velocity caps of accounts
	tableReversal      = 10 // entries that were reversed
	tableLow           = 11 // low-balance thresholds
	tablePolicies      = 12 // top-up policies
	tableHistoryLookup = 13 // see internal/ids/historylookup.go
	tableEarly         = 14
	tableRests         = 15 // the remaining bytes of holds' long ids
	tableDone          = 16 // queue with ids of operations that took effect
	tableWallets       = 17
	tableGrants        = 18
	tableGrantRests    = 19 // the remaining bytes of grants' long ids
	tablePins          = 20
	tableZones         = 21
	tableFamilies      = 22
	tableBudgets       = 23 // calendar caps of accounts
	tableDebts         = 24
	tableSpans         = 25 // see debt.go
	tablePrices        = 26
	tableDisputes      = 27 // see chargeback.go
	tableExtras        = 28 // see grantextras.go
	tableAllowances    = 29 // see allowancetable.go
	tableCapLists      = 30 // see codecaps.go
	tableHorizons      = 41 // see internal/ids/horizons.go
	tableClock         = 42 // see testclock.go
	tableBills         = 43 // see bill.go
	tableReturns       = 44 // see returns.go
	tablePayoffs       = 45 // see payoff.go
	tableLabels        = 46 // see labeltable.go
	tableErasures      = 47 // see labels.go
	tableUnpaidDays    = 48 // see unpaiddays.go
	tableDailySums     = 50 // see dailylimit.go
	tableTopUpMemories = 53 // see topupmemory.go
	tableUnpaidDebts   = 56 // see unpaid.go
	tableUndisputed    = 57 // see disputeduse.go
	tableRefused       = 64 // queues 64 to 127 with ids of refused operations, one for each bucket
)

// Sizes of records in bytes, including the leading index.
const (
	metaBytes       = 128
	settingsBytes   = 64
	ledgerBytes     = 128
	accountBytes    = 128
	holdBytes       = 192
	velocityBytes   = 352
	reversalBytes   = 32
	lowBytes        = 32
	topUpBytes      = 240
	policyBytes     = 512
	memoryBytes     = 552
	clockBytes      = 48
	walletBytes     = 112
	grantBytes      = holdBytes
	debtBytes       = 64
	priceBytes      = 80
	disputeBytes    = 96
	extrasBytes     = offExtrasOnly + CodeSetBytes
	allowanceBytes  = 208
	billBytes       = 448
	returnsBytes    = 104
	payoffsBytes    = 32
	unpaidBytes     = 32
	unpaidDebtBytes = 24
	spanBytes       = 32
	pinBytes        = 24
	zoneBytes       = offZoneShifts + 8*MaxShifts
	familyBytes     = 16
	erasureBytes    = 16
	budgetBytes     = 16 + MaxAllCaps*calendarCapBytes
	capListBytes    = offListRolling + MaxCaps*capBytes
)

const (
	// stateFormat is the version of all records.
	stateFormat  = 1
	maxLedgers   = 1 << 16
	maxAccounts  = 1<<32 - 2
	maxHolds     = 1<<32 - 2
	maxReversals = 1<<32 - 2
	maxTopUps    = 1<<32 - 2
	maxGrants    = 1 << 31 // leaves room for renewals, which are never refused
)

var le = binary.LittleEndian

func i64(b []byte) int64 { return int64(le.Uint64(b)) }

func putI64(b []byte, v int64) { le.PutUint64(b, uint64(v)) }

// meta is the only record of tableMeta. It is kept decoded and written once per call.
type meta struct {
	version   uint32 // cluster version, from Version3 on; 0 before that
	logTime   int64  // Unix ns, never goes back
	sequence  uint64 // sequence number of the newest entry
	journal   page.Digest
	bytes     uint64    // total length of all entries
	beginning Beginning // where the journal begins
	// legacyThrough is the newest entry from before cluster version 3; 0 before that version.
	legacyThrough uint64
}

func (m *meta) encode(rec []byte, marks ids.Marks) {
	le.PutUint32(rec[8:], stateFormat)
	le.PutUint32(rec[12:], m.version)
	putI64(rec[16:], m.logTime)
	putI64(rec[24:], marks.Horizon)
	putI64(rec[32:], marks.Newest)
	le.PutUint64(rec[40:], m.sequence)
	le.PutUint64(rec[48:], m.journal[0])
	le.PutUint64(rec[56:], m.journal[1])
	le.PutUint64(rec[64:], m.bytes)
	le.PutUint64(rec[72:], marks.ExactRecords)
	encodeBeginning(rec[80:], &m.beginning)
	le.PutUint64(rec[120:], m.legacyThrough)
}

func decodeMeta(rec []byte) meta {
	return meta{
		version:   le.Uint32(rec[12:]),
		logTime:   i64(rec[16:]),
		sequence:  le.Uint64(rec[40:]),
		journal:   page.Digest{le.Uint64(rec[48:]), le.Uint64(rec[56:])},
		bytes:     le.Uint64(rec[64:]),
		beginning: decodeBeginning(rec[80:]),

		legacyThrough: le.Uint64(rec[120:]),
	}
}

func decodeMarks(rec []byte) ids.Marks {
	return ids.Marks{Horizon: i64(rec[24:]), Newest: i64(rec[32:]), ExactRecords: le.Uint64(rec[72:])}
}

// Flags of an account.
const (
	flagFrozen        = 1 << 0 // no debits
	flagFrozenCredits = 1 << 1 // no credits either
	flagClosed        = 1 << 2
	flagSystem        = 1 << 3
	flagCeiling       = 1 << 4  // the account has a ceiling
	flagVelocity      = 1 << 5  // the account has caps: see velocity.go
	flagLowBalance    = 1 << 6  // the account has a low-balance threshold: see lowbalance.go
	flagTopUp         = 1 << 7  // the account has an active top-up policy: see topuppolicy.go
	flagWallet        = 1 << 8  // the account has grants, an allowance or a debt limit: see wallet.go
	flagChild         = 1 << 9  // the account has a parent: see family.go
	flagCalendarCaps  = 1 << 10 // see calendarcap.go
	// The low-balance threshold, or that of the top-up policy, ignores holds.
	flagLowIgnoresHolds   = 1 << 11
	flagTopUpIgnoresHolds = 1 << 12
	flagCharged           = 1 << 13 // the account was charged since its last top-up: see topupdue.go
	flagDebt              = 1 << 14 // the account owes for charges: see debt.go
	flagRestricted        = 1 << 15 // the account has credit for certain codes: see restricted.go
	flagCodeCaps          = 1 << 16 // the account has caps for certain codes: see codecaps.go
	flagSuspended         = 1 << 17 // no new work: see freeze.go
	flagAwaitsGrant       = 1 << 18 // a top-up with a price is open: see topupprice.go
	flagZeroDebtLimit     = 1 << 19 // the account states a debt limit of 0: see debtlimit.go
)

// Places in an account's record: the fields that movements change, the ledger's slot, and the id.
const (
	offAccountPosted  = 8
	offAccountVersion = 40
	offAccountLast    = 48
	offAccountLedger  = 56
	offAccountFlags   = 60
	offAccountID      = 64
)

// account is the decoded part of an account's record that can change. The id follows it in the
// record and never changes.
type account struct {
	posted  int64  // credits minus debits
	held    int64  // >= 0
	floor   int64  // <= 0
	ceiling int64  // >= 0 if flagCeiling is set, otherwise 0
	version uint64 // >= 1
	last    uint64 // sequence number of the newest entry; 0: none
	ledger  uint32 // slot
	flags   uint32 // 24 bits
}

func decodeAccount(rec []byte) (a account) {
	a.decode(rec)
	return a
}

// decode does the same as decodeAccount in place. An account is too large for registers. Copying it
// right after it was written in smaller pieces would stall the processor.
func (a *account) decode(rec []byte) {
	_ = rec[accountBytes-1]
	a.posted = i64(rec[offAccountPosted:])
	a.held = i64(rec[16:])
	a.floor = i64(rec[24:])
	a.ceiling = i64(rec[32:])
	a.version = le.Uint64(rec[offAccountVersion:])
	a.last = le.Uint64(rec[offAccountLast:])
	a.ledger = le.Uint32(rec[offAccountLedger:])
	a.flags = le.Uint32(rec[offAccountFlags:]) & (1<<24 - 1)
}

func (a *account) encode(rec []byte) {
	_ = rec[accountBytes-1]
	putI64(rec[offAccountPosted:], a.posted)
	putI64(rec[16:], a.held)
	putI64(rec[24:], a.floor)
	putI64(rec[32:], a.ceiling)
	le.PutUint64(rec[offAccountVersion:], a.version)
	le.PutUint64(rec[offAccountLast:], a.last)
	le.PutUint32(rec[offAccountLedger:], a.ledger)
	le.PutUint16(rec[offAccountFlags:], uint16(a.flags))
	rec[offAccountFlags+2] = byte(a.flags >> 16)
}

func accountID(rec []byte) []byte { return rec[offAccountID : offAccountID+rec[63] : accountBytes] }

func putAccountID(rec, id []byte) {
	rec[63] = byte(len(id))
	copy(rec[offAccountID:], id)
}

// Ledger record: index 8 | slots of the system accounts 4, 4 | scale, length of name, length of
// asset | name | asset.
type ledger struct {
	// Slots of the system accounts: credits debit @NAME/credits, debits credit @NAME/debits.
	credits, debits uint32
	scale           uint8
	name, asset     []byte // alias the record
}

func decodeLedger(rec []byte) ledger {
	return ledger{
		credits: le.Uint32(rec[8:]),
		debits:  le.Uint32(rec[12:]),
		scale:   rec[16],
		name:    rec[24 : 24+rec[17]],
		asset:   rec[56 : 56+rec[18]],
	}
}

func (l *ledger) encode(rec []byte) {
	le.PutUint32(rec[8:], l.credits)
	le.PutUint32(rec[12:], l.debits)
	rec[16], rec[17], rec[18] = l.scale, byte(len(l.name)), byte(len(l.asset))
	copy(rec[24:56], l.name)
	copy(rec[56:72], l.asset)
}

func (a *account) setFlag(flag uint32, on bool) {
	if a.flags &^= flag; on {
		a.flags |= flag
	}
}

// bit returns 1 for true. It compiles without a branch.
func bit(on bool) byte {
	if on {
		return 1
	}
	return 0
}
