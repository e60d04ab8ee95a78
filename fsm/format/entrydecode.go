package format

import (
	"cmp"
	"errors"
	"fmt"
)

// Errors of DecodeEntry.
var (
	// ErrEntryShort: the bytes end before the entry does. Read more of them.
	ErrEntryShort = errors.New("entry is cut short")
	// ErrEntryCorrupt: this is not an entry, or one of a newer version.
	ErrEntryCorrupt = errors.New("entry is corrupt")
)

func corrupt(format string, args ...any) error {
	return fmt.Errorf("%w: %s", ErrEntryCorrupt, fmt.Sprintf(format, args...))
}

// EntryLen returns the length of the first entry in b. It needs at least 2 bytes.
func EntryLen(b []byte) (int, error) {
	if len(b) < 2 {
		return 0, ErrEntryShort
	}
	n := int(le.Uint16(b))
	if n < MinEntryBytes || n > MaxEntryBytes {
		return 0, corrupt("length %d, want %d to %d", n, MinEntryBytes, MaxEntryBytes)
	}
	return n, nil
}

// DecodeEntry decodes the first entry in b and returns its length. It checks only the form. Chain
// checks that the content is what was written.
func DecodeEntry(b []byte) (Entry, int, error) {
	var e Entry
	n, err := e.decode(b, true)
	if err != nil {
		return Entry{}, 0, err
	}
	return e, n, nil
}

// Skim replaces e with the first entry in b, for a reader of very many entries that needs no ids.
// An operation id that is a UUID stays as its 16 bytes, so most entries allocate nothing.
func (e *Entry) Skim(b []byte) error {
	_, err := e.decode(b, false)
	return err
}

func (e *Entry) decode(b []byte, uuidAsText bool) (int, error) {
	n, err := EntryLen(b)
	if err != nil {
		return 0, err
	}
	if len(b) < n {
		return 0, ErrEntryShort
	}
	rest, err := e.decodeFixed(b[:n-linkBytes], uuidAsText)
	if err != nil {
		return 0, err
	}
	if err := e.decodeDetails(rest); err != nil {
		return 0, err
	}
	long, rounds := max(len(e.OperationID), len(e.Reference), len(e.Hold)) > MaxShortText, e.Policy != nil && e.Policy.RoundTo != 0
	if b[2] < entryVersionThree && (long || rounds) != (b[2] == entryVersionTwo) {
		return 0, corrupt("version %d with texts of %d, %d and %d bytes, and a rounding unit: %t",
			b[2], len(e.OperationID), len(e.Reference), len(e.Hold), rounds)
	}
	e.Link = le.Uint64(b[n-linkBytes:])
	return n, nil
}

func (e *Entry) decodeFixed(b []byte, uuidAsText bool) ([]byte, error) {
	if b[2] < entryVersion || b[2] > entryVersionFour {
		return nil, corrupt("version %d, this program reads %d to %d", b[2], entryVersion, entryVersionFour)
	}
	*e = Entry{}
	e.Kind, e.Sequence, e.Time = EntryKind(b[3]), le.Uint64(b[8:]), i64(b[16:])
	e.DebitSlot, e.CreditSlot, e.PrevDebit, e.PrevCredit = le.Uint32(b[24:]), le.Uint32(b[28:]), le.Uint64(b[32:]), le.Uint64(b[40:])
	e.Amount, e.DebitPosted, e.CreditPosted = i64(b[48:]), i64(b[56:]), i64(b[64:])
	flags, idLen, refLen := le.Uint16(b[4:]), int(b[6]), int(b[7])
	e.HasDebit, e.HasCredit = flags&entryHasDebit != 0, flags&entryHasCredit != 0
	rest, err := e.cutTail(b[entryFixed:], b[2], flags)
	if err != nil {
		return nil, err
	}
	need := idLen + refLen
	if flags&entryHasEventTime != 0 {
		need += 8
	}
	if flags&entryHasCode != 0 {
		need += 4
	}
	uuid := flags&entryUUID != 0
	switch {
	case flags&^entryFlags != 0:
		return nil, corrupt("flags %#x, known are %#x", flags, entryFlags)
	case idLen == 0 || idLen > MaxIDLen || uuid && idLen != 16 || refLen > MaxReferenceLen:
		return nil, corrupt("an id of %d bytes and a reference of %d", idLen, refLen)
	case len(rest) < need:
		return nil, corrupt("it has %d bytes, but its fields need %d more", len(b), need-len(rest))
	}
	if flags&entryHasEventTime != 0 {
		e.EventTime, rest = i64(rest), rest[8:]
	}
	if flags&entryHasCode != 0 {
		e.Code, rest = le.Uint32(rest), rest[4:]
	}
	e.OperationID, e.Reference, rest = rest[:idLen:idLen], rest[idLen:idLen+refLen:idLen+refLen], rest[idLen+refLen:]
	if uuid && uuidAsText {
		e.OperationID = AppendUUID(make([]byte, 0, UUIDTextLen), e.OperationID)
	}
	return rest, nil
}

// cutTail decodes the parts at the end of b, which decide the entry's version, and returns what
// comes before them.
func (e *Entry) cutTail(b []byte, version byte, flags uint16) (rest []byte, err error) {
	hasCaller := flags&entryHasCaller != 0
	needsThree := !hasCaller && flags&(entryHasFingerprint|entryHasExtension) != 0
	if hasCaller != (version == entryVersionFour) || needsThree != (version == entryVersionThree) {
		return nil, corrupt("version %d with flags %#x", version, flags)
	}
	if hasCaller {
		b, err = e.cutCaller(b)
	}
	if flags&entryHasFingerprint != 0 && err == nil {
		b, err = e.cutFingerprint(b)
	}
	if flags&entryHasExtension != 0 && err == nil {
		b, err = e.cutExtension(b)
	}
	return b, err
}

func (e *Entry) decodeDetails(b []byte) error {
	want := 0
	switch e.Kind {
	case EntryCredit, EntryDebit, EntryTransfer, EntryAccountClosed, EntryPayout:
	case EntryGrantCreated, EntryGrantExtended, EntryGrantRevoked, EntryGrantExpired, EntryAllowanceGranted, EntryGrantCarried,
		EntryGrantScheduled, EntryGrantStarted, EntryGrantEnding:
		return e.requireExtension(b, e.More().Grant != nil)
	case EntryAllowanceSet:
		return e.requireExtension(b, e.More().Terms != nil && e.More().Terms.Allowance != nil)
	case EntryLabelsSet:
		return e.requireExtension(b, e.More().Terms != nil)
	case EntryCapAlert:
		return e.requireExtension(b, e.More().Alert != nil)
	case EntryAllowanceAlert:
		return e.requireExtension(b, e.More().AllowanceAlert != nil)
	case EntryDebtPaid:
		return e.requireExtension(b, len(e.More().Parts) > 0 || e.More().Disputed != 0 || e.More().Unpaid != 0)
	case EntryChargeback:
		return e.requireExtension(b, e.More().Chargeback != nil)
	case EntryLedgerCreated:
		want = 3
	case EntryAccountCreated:
		want = 22
	case EntryLimitsSet:
		want = 17
	case EntryFrozenSet:
		want = 1
	case EntryHoldCreated, EntryHoldCaptured, EntryHoldVoided, EntryHoldExtended, EntryHoldExpired:
		return e.decodeHold(b)
	case EntryUpTo, EntryReversal, EntryVelocitySet, EntryLowBalanceSet, EntryLowBalance, EntryBalanceRecovered, EntryPastPayment:
		return e.decodeNumbers(b)
	case EntryCodeCapsSet:
		return cmp.Or(e.decodeNumbers(b), e.requireExtension(nil, e.More().Terms != nil))
	case EntryCapExtraAdded:
		return cmp.Or(e.decodeNumbers(b), e.requireExtension(nil, e.More().Alert != nil))
	case EntryCapRefused:
		return cmp.Or(e.decodeNumbers(b), e.requireExtension(nil, e.More().Refusing != nil))
	case EntryTopUpHeldBack:
		return e.decodeHeldBack(b)
	case EntryTopUpPolicySet:
		return e.decodePolicy(b)
	case EntryTopUpOpened, EntryTopUpLeased, EntryTopUpSucceeded, EntryTopUpDeclined, EntryTopUpUnknown, EntryTopUpCancelled:
		return e.decodeTopUp(b)
	default:
		return corrupt("kind %d is not known", e.Kind)
	}
	if len(b) < want {
		return corrupt("kind %d has %d bytes of details, want %d", e.Kind, len(b), want)
	}
	if e.Kind != EntryLedgerCreated && len(b) > 0 && b[0] > detailFlags {
		return corrupt("kind %d has flags %#x in its details, known are %#x", e.Kind, b[0], detailFlags)
	}
	switch e.Kind {
	case EntryLedgerCreated:
		name := int(b[1])
		want += name + int(b[2])
		if len(b) == want {
			e.Scale, e.Name, e.Asset = b[0], b[3:3+name], b[3+name:]
		}
	case EntryAccountCreated:
		want += int(b[21])
		e.Ledger, e.Name = le.Uint32(b[17:]), b[22:]
		e.decodeLimits(b)
	case EntryLimitsSet:
		e.decodeLimits(b)
	case EntryFrozenSet:
		e.Frozen, e.FrozenCredits = b[0]&detailFrozen != 0, b[0]&detailFrozenCredits != 0
		e.Suspended = b[0]&detailSuspended != 0
	}
	if len(b) != want {
		return corrupt("kind %d has %d bytes of details, want %d", e.Kind, len(b), want)
	}
	return nil
}

// requireExtension checks an entry whose details are all in its extension.
func (e *Entry) requireExtension(details []byte, complete bool) error {
	if len(details) > 0 || !complete {
		return corrupt("kind %d has %d bytes of details, want none, and an extension that describes it", e.Kind, len(details))
	}
	return nil
}

// decodeNumbers decodes details that consist of numbers.
func (e *Entry) decodeNumbers(b []byte) error {
	want := 8
	switch e.Kind {
	case EntryVelocitySet, EntryCodeCapsSet:
		want = 16 * MaxCaps
	case EntryLowBalanceSet, EntryLowBalance, EntryBalanceRecovered:
		want = 16
	case EntryPastPayment:
		want = 12
	}
	if len(b) != want {
		return corrupt("kind %d has %d bytes of details, want %d", e.Kind, len(b), want)
	}
	switch e.Kind {
	case EntryUpTo, EntryCapExtraAdded, EntryCapRefused:
		e.Asked = i64(b)
	case EntryPastPayment:
		e.Asked, e.Source = i64(b), le.Uint32(b[8:])
	case EntryReversal:
		e.Original = le.Uint64(b)
	case EntryVelocitySet, EntryCodeCapsSet:
		for i := range e.Caps {
			e.Caps[i] = Cap{i64(b[16*i:]), i64(b[16*i+8:])}
		}
	case EntryLowBalanceSet, EntryLowBalance, EntryBalanceRecovered:
		e.Threshold, e.Available = i64(b), i64(b[8:])
	}
	return nil
}

func (e *Entry) decodeHold(b []byte) error {
	if len(b) < holdDetails || len(b) != holdDetails+int(b[holdDetails-1]) || b[0] > detailHoldFlags {
		return corrupt("kind %d has %d bytes of details, want %d and an id", e.Kind, len(b), holdDetails)
	}
	e.InParts, e.Ended = b[0]&detailParts != 0, b[0]&detailEnded != 0
	e.PrevHold, e.Remaining, e.Released, e.Expires = le.Uint64(b[1:]), i64(b[9:]), i64(b[17:]), i64(b[25:])
	if e.Hold = b[holdDetails:]; !e.Kind.NamesHold() {
		e.Hold = e.OperationID
	}
	if n := len(b) - holdDetails; n > MaxIDLen || (n > 0) != e.Kind.NamesHold() {
		return corrupt("kind %d names a hold of %d bytes", e.Kind, n)
	}
	return nil
}

func (e *Entry) decodeLimits(b []byte) {
	e.HasCeiling, e.Floor, e.Ceiling = b[0]&detailCeiling != 0, i64(b[1:]), i64(b[9:])
}
