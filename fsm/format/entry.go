package format

// EntryKind says what an entry records. The numbers are those of ballast.v1.EntryKind and never
// change.
type EntryKind uint8

// Kinds of entries.
const (
	EntryCredit         EntryKind = 1
	EntryDebit          EntryKind = 2
	EntryTransfer       EntryKind = 3
	EntryLedgerCreated  EntryKind = 4
	EntryAccountCreated EntryKind = 5
	EntryLimitsSet      EntryKind = 6
	EntryFrozenSet      EntryKind = 7
	EntryAccountClosed  EntryKind = 8
	EntryHoldCreated    EntryKind = 9
	EntryHoldCaptured   EntryKind = 10
	EntryHoldVoided     EntryKind = 11
	EntryHoldExtended   EntryKind = 12
	EntryHoldExpired    EntryKind = 13
	EntryUpTo           EntryKind = 14
	EntryReversal       EntryKind = 15
	EntryVelocitySet    EntryKind = 16
	EntryLowBalanceSet  EntryKind = 17
	EntryLowBalance     EntryKind = 18
	EntryTopUpPolicySet EntryKind = 19
	EntryTopUpOpened    EntryKind = 20
	EntryTopUpLeased    EntryKind = 21
	EntryTopUpSucceeded EntryKind = 22
	EntryTopUpDeclined  EntryKind = 23
	EntryTopUpUnknown   EntryKind = 24
	EntryTopUpCancelled EntryKind = 25
	// These need cluster version 3. Their details are in the Extension.
	EntryGrantCreated     EntryKind = 26
	EntryGrantExtended    EntryKind = 27
	EntryGrantRevoked     EntryKind = 28
	EntryGrantExpired     EntryKind = 29
	EntryAllowanceSet     EntryKind = 30
	EntryAllowanceGranted EntryKind = 31
	EntryGrantCarried     EntryKind = 32
	EntryCapAlert         EntryKind = 33
	// These need cluster version 4. An EntryDebtPaid has no amount, only parts or a change of the
	// debt from chargebacks.
	EntryDebtPaid   EntryKind = 34
	EntryPayout     EntryKind = 35
	EntryChargeback EntryKind = 36
	// A grant that starts later has an EntryGrantScheduled, without an amount, and then an
	// EntryGrantStarted. An EntryGrantEnding warns of a grant's end.
	EntryGrantScheduled EntryKind = 37
	EntryGrantStarted   EntryKind = 38
	EntryGrantEnding    EntryKind = 39
	EntryAllowanceAlert EntryKind = 40
	// An EntryCodeCapsSet is like an EntryVelocitySet, for the list of some codes. An
	// EntryCapRefused tells of a cap's first refusal in a window.
	EntryCodeCapsSet   EntryKind = 41
	EntryCapExtraAdded EntryKind = 42
	EntryCapRefused    EntryKind = 43
	// An EntryLabelsSet needs cluster version 7. The Terms of its Extension have the keys.
	EntryLabelsSet EntryKind = 44
	// An EntryBalanceRecovered needs cluster version 9. It ends what an EntryLowBalance began.
	EntryBalanceRecovered EntryKind = 45
	// An EntryTopUpHeldBack needs cluster version 11.
	EntryTopUpHeldBack EntryKind = 46
	// An EntryPastPayment needs cluster version 14: see past.go.
	EntryPastPayment EntryKind = 47
	// EntryNewest is the highest kind that this version writes.
	EntryNewest = EntryPastPayment
)

// Entry is the immutable record of an operation that took effect. Its byte slices alias the buffer
// that it was decoded from.
type Entry struct {
	Sequence uint64 // counted from 1, without gaps
	Time     int64  // log time, Unix nanoseconds
	Kind     EntryKind
	// OperationID is the caller's complete id.
	OperationID []byte
	// Slots of the accounts: see State.AccountBySlot. If the entry has no amount, Credit is the
	// account that it concerns. For EntryLedgerCreated that is @NAME/credits, and @NAME/debits has
	// the next slot.
	HasDebit, HasCredit   bool
	DebitSlot, CreditSlot uint32
	// Sequence numbers of each account's previous entry; 0: none.
	PrevDebit, PrevCredit uint64
	// Amount in minor units, and both posted balances right after the entry.
	Amount                    int64
	DebitPosted, CreditPosted int64
	// Values set by the caller.
	EventTime int64
	Code      uint32
	Reference []byte
	// Caller is the name of the caller: see caller.go. It is empty before cluster version 4.
	Caller []byte

	// EntryLedgerCreated sets Name, Asset and Scale. EntryAccountCreated sets Name to the account's
	// id, and Ledger to its ledger's slot.
	Name   []byte
	Asset  []byte
	Scale  uint8
	Ledger uint32
	// EntryAccountCreated and EntryLimitsSet have the limits after the entry. EntryFrozenSet has
	// the flags after it. Suspended comes only together with Frozen.
	Floor, Ceiling                   int64
	HasCeiling                       bool
	Frozen, FrozenCredits, Suspended bool

	// Entries about a hold. Hold is the hold's id, and PrevHold the sequence number of its previous
	// entry, 0 for the first. Remaining is the amount still held after the entry. Released is the
	// amount that this entry returned uncaptured. Expires is the hold's expiry in Unix nanoseconds.
	// Ended is set on the hold's last entry.
	Hold                []byte
	PrevHold            uint64
	Remaining, Released int64
	Expires             int64
	InParts, Ended      bool

	// Asked is the requested amount of an EntryUpTo, an EntryCapExtraAdded or an EntryCapRefused.
	// Original is the entry that an EntryReversal reversed. Caps are the rolling caps after an
	// EntryVelocitySet or an EntryCodeCapsSet.
	Asked    int64
	Original uint64
	Caps     [MaxCaps]Cap
	// An EntryPastPayment has its amount in Asked. Source is the slot of the account that such a
	// credit comes from.
	Source uint32
	// EntryLowBalanceSet, EntryLowBalance and EntryBalanceRecovered have the threshold (0: none)
	// and the available balance after the entry.
	Threshold, Available int64

	// TopUp has the details of a top-up, Policy those of an EntryTopUpPolicySet, and HeldBack those
	// of an EntryTopUpHeldBack. They are nil for other kinds. A price is in the Extension's Terms.
	TopUp    *TopUpChange
	Policy   *TopUpTerms
	HeldBack *HeldBack

	// Extension has what cluster version 3 added. It is nil for many entries: see More.
	Extension *Extension
	// Fingerprint describes the operation that asked for the entry. Many entries have none.
	Fingerprint Fingerprint

	// Link is the low half of the chain's hash after this entry: see Chain.
	Link uint64
}

// Layout of an entry. fsm/format/README.md has the table.
//
//	length 2 | version 1 | kind 1 | flags 2 | id length 1 | reference length 1 | sequence 8 |
//	time 8 | slots 4, 4 | previous 8, 8 | amount 8 | posted 8, 8 | event time 0 or 8 |
//	code 0 or 4 | id | reference | details | extension | fingerprint 0 or 13 | caller |
//	link 8
//
// Version 2 has the same layout. It is used if the id, the reference or the hold's id is longer
// than MaxShortText, or if a top-up policy has a rounding unit. Version 3 is used if the entry has
// an extension or a fingerprint, and version 4 if it has a caller.
const (
	entryVersion      = 1
	entryVersionTwo   = 2
	entryVersionThree = 3
	entryVersionFour  = 4
	entryFixed        = 72
	linkBytes         = 8
	// MinEntryBytes and MaxEntryBytes are the limits for the length of an encoded entry.
	MinEntryBytes = entryFixed + 1 + linkBytes
	MaxEntryBytes = maxUnextended + maxExtension
	maxUnextended = entryFixed + 8 + 4 + MaxIDLen + MaxReferenceLen + detailsMax + fingerprintBytes + callerBytes + linkBytes
	detailsMax    = holdDetails + MaxIDLen
	holdDetails   = 34 // without the id
)

// Flags of an entry.
const (
	entryHasDebit       = 1 << 0
	entryHasCredit      = 1 << 1
	entryHasEventTime   = 1 << 2
	entryHasCode        = 1 << 3
	entryUUID           = 1 << 4 // the id is a UUID, stored as 16 bytes
	entryHasFingerprint = 1 << 5
	entryHasExtension   = 1 << 6
	entryHasCaller      = 1 << 7
	entryFlags          = 1<<8 - 1
)

// Flags in an entry's details.
const (
	detailCeiling       = 1 << 0
	detailFrozen        = 1 << 1
	detailFrozenCredits = 1 << 2
	detailSuspended     = 1 << 3
	detailFlags         = 1<<4 - 1
	// Flags in the details of hold entries.
	detailParts     = 1 << 0
	detailEnded     = 1 << 1
	detailHoldFlags = 1<<2 - 1
)

// NamesHold reports whether entries of this kind carry a hold's id. In other entries about holds,
// the operation's id is the hold's id.
func (k EntryKind) NamesHold() bool {
	return k == EntryHoldCaptured || k == EntryHoldVoided || k == EntryHoldExtended
}
