package format

import (
	"slices"

	"github.com/ballastdb/ballast/fsm/page"
)

// Draft is an entry that is not encoded yet. Its fields mean the same as those of Entry.
type Draft struct {
	// Op gives the entry its id, event time, code and reference, and some kinds their details.
	Op *Operation

	Kind                      EntryKind
	HasDebit, HasCredit       bool
	DebitSlot, CreditSlot     uint32
	PrevDebit, PrevCredit     uint64
	Amount                    int64
	DebitPosted, CreditPosted int64

	// Details must be set for the kinds that Details names. Extension may be nil.
	Details   *Details
	Extension *Extension
	// If HasFingerprint is set, the entry gets a Fingerprint of Op with this Place and Content.
	HasFingerprint bool
	Place          GroupPlace
	Content        uint64
	Caller         []byte
}

// Details has the fields that only some kinds of entries have, unless their operation has them.
// They make the journal a complete record of what happened.
type Details struct {
	// For EntryAccountCreated, EntryLimitsSet and EntryFrozenSet.
	Ledger                            uint32
	Floor, Ceiling                    int64
	HasCeiling, Frozen, FrozenCredits bool
	Suspended                         bool
	// For EntryLowBalanceSet, EntryLowBalance and EntryBalanceRecovered.
	Threshold, Available int64

	Hold   HoldDetails  // for entries about a hold
	TopUp  TopUpDetails // for entries about a top-up
	Policy *TopUpTerms  // for EntryTopUpPolicySet

	HeldBack HeldBack // for EntryTopUpHeldBack
	Source   uint32   // for EntryPastPayment
}

// HoldDetails describes a hold after an entry: see Entry.Hold.
type HoldDetails struct {
	ID                  []byte
	Previous            uint64
	Remaining, Released int64
	Expires             int64
	InParts, Ended      bool
}

// AppendEntry encodes a draft as the entry with this sequence number and log time. hash is the
// chain's hash before the entry, and is changed to that after it.
func AppendEntry(dst []byte, d *Draft, sequence uint64, time int64, hash *page.Digest) []byte {
	start, op := len(dst), d.Op
	flags, id := d.flags(), op.ID
	if op.UUID {
		flags |= entryUUID
	} else if u, ok := ParseUUID(id); ok {
		flags |= entryUUID
		id = u[:]
	}

	dst = slices.Grow(dst, maxUnextended)[:start+entryFixed]
	b := dst[start : start+entryFixed : start+entryFixed]
	le.PutUint64(b[8:], sequence)
	putI64(b[16:], time)
	le.PutUint64(b[24:], uint64(d.DebitSlot)|uint64(d.CreditSlot)<<32)
	le.PutUint64(b[32:], d.PrevDebit)
	le.PutUint64(b[40:], d.PrevCredit)
	putI64(b[48:], d.Amount)
	putI64(b[56:], d.DebitPosted)
	putI64(b[64:], d.CreditPosted)
	if op.EventTime != 0 {
		dst = le.AppendUint64(dst, uint64(op.EventTime))
	}
	if op.Code != 0 {
		dst = le.AppendUint32(dst, op.Code)
	}
	dst = append(append(dst, id...), op.Reference...)
	dst = d.appendDetails(dst)

	version := uint64(entryVersion)
	hasLongText := len(id) > MaxShortText || len(op.Reference) > MaxShortText || d.Kind.NamesHold() && len(op.Hold) > MaxShortText
	if hasLongText || d.Kind == EntryTopUpPolicySet && op.GetTopUp().RoundTo != 0 {
		version = entryVersionTwo
	}
	if d.Extension != nil {
		dst = appendExtension(dst, d.Extension)
		flags |= entryHasExtension
		version = entryVersionThree
	}
	if d.HasFingerprint {
		dst = appendFingerprint(dst, d)
		flags |= entryHasFingerprint
		version = entryVersionThree
	}
	if len(d.Caller) > 0 {
		dst = appendCaller(dst, d.Caller)
		flags |= entryHasCaller
		version = entryVersionFour
	}

	// The head is one write, because the chain reads it as one word right afterwards.
	length := uint64(len(dst) - start + linkBytes)
	le.PutUint64(dst[start:], length|version<<16|uint64(d.Kind)<<24|uint64(flags)<<32|uint64(len(id))<<48|uint64(len(op.Reference))<<56)
	lo, hi := chain(hash[0], hash[1], dst[start:])
	hash[0], hash[1] = lo, hi
	return le.AppendUint64(dst, lo)
}

// flags returns the flags of the entry's accounts, event time and code.
func (d *Draft) flags() uint16 {
	return uint16(entryHasDebit*bit(d.HasDebit) | entryHasCredit*bit(d.HasCredit) |
		entryHasEventTime*bit(d.Op.EventTime != 0) | entryHasCode*bit(d.Op.Code != 0))
}

func (d *Draft) appendDetails(dst []byte) []byte {
	switch op := d.Op; d.Kind {
	case EntryLedgerCreated:
		dst = append(dst, op.Scale, byte(len(op.Ledger)), byte(len(op.Asset)))
		return append(append(dst, op.Ledger...), op.Asset...)
	case EntryAccountCreated, EntryLimitsSet, EntryFrozenSet:
		return d.appendAccountDetails(dst)
	case EntryHoldCreated, EntryHoldCaptured, EntryHoldVoided, EntryHoldExtended, EntryHoldExpired:
		return appendHoldDetails(dst, d.Kind, &d.Details.Hold)
	case EntryTopUpPolicySet:
		return appendPolicyDetails(dst, d.Details.Policy)
	case EntryTopUpOpened, EntryTopUpLeased, EntryTopUpSucceeded, EntryTopUpDeclined, EntryTopUpUnknown, EntryTopUpCancelled:
		return appendTopUpDetails(dst, &d.Details.TopUp)
	case EntryTopUpHeldBack:
		return le.AppendUint64(append(dst, d.Details.HeldBack.Obstacle), uint64(d.Details.HeldBack.Until))
	case EntryUpTo, EntryCapExtraAdded, EntryCapRefused:
		return le.AppendUint64(dst, uint64(op.Amount))
	case EntryPastPayment:
		return le.AppendUint32(le.AppendUint64(dst, uint64(op.Amount)), d.Details.Source)
	case EntryReversal:
		return le.AppendUint64(dst, op.Entry)
	case EntryVelocitySet, EntryCodeCapsSet:
		for _, c := range op.Caps {
			dst = le.AppendUint64(le.AppendUint64(dst, uint64(c.Window)), uint64(c.Limit))
		}
	case EntryLowBalanceSet, EntryLowBalance, EntryBalanceRecovered:
		return le.AppendUint64(le.AppendUint64(dst, uint64(d.Details.Threshold)), uint64(d.Details.Available))
	}
	return dst
}

func (d *Draft) appendAccountDetails(dst []byte) []byte {
	a := d.Details
	freeze := detailFrozen*bit(a.Frozen) | detailFrozenCredits*bit(a.FrozenCredits) | detailSuspended*bit(a.Suspended)
	dst = append(dst, detailCeiling*bit(a.HasCeiling)|freeze)
	if d.Kind == EntryFrozenSet {
		return dst
	}
	dst = le.AppendUint64(dst, uint64(a.Floor))
	dst = le.AppendUint64(dst, uint64(a.Ceiling))
	if d.Kind == EntryAccountCreated {
		dst = le.AppendUint32(dst, a.Ledger)
		dst = append(append(dst, byte(len(d.Op.Credit))), d.Op.Credit...)
	}
	return dst
}

func appendHoldDetails(dst []byte, kind EntryKind, h *HoldDetails) []byte {
	id := h.ID
	if !kind.NamesHold() {
		id = nil
	}
	dst = append(dst, detailParts*bit(h.InParts)|detailEnded*bit(h.Ended))
	dst = le.AppendUint64(dst, h.Previous)
	dst = le.AppendUint64(dst, uint64(h.Remaining))
	dst = le.AppendUint64(dst, uint64(h.Released))
	dst = le.AppendUint64(dst, uint64(h.Expires))
	return append(append(dst, byte(len(id))), id...)
}
