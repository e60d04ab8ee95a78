package format

// Extension has the fields that cluster version 3 added to entries. An entry that needs none of
// them has no Extension. fsm/format/README.md has the encoding.
type Extension struct {
	// Due is the instant at which an expiry or a renewal took effect, in Unix nanoseconds. The
	// entry may have been written later. 0: the entry counts from its log time.
	Due int64

	// Parts says which grants paid, were pinned, or got money back, in that order. In an
	// EntryDebtPaid, a negative amount is money that a grant gets back.
	Parts []Part
	// Overdraft is how much of a charge became debt, and DebtEnd where that ends on the account's
	// line of debts. Before cluster version 4, there is no DebtEnd, and Overdraft is
	// what took the plain balance below 0, for accounts with grants or a debt limit.
	Overdraft, DebtEnd int64
	// OtherDebt is what a new grant has paid of debt that no charge made. In an EntryDebtPaid it
	// is negative: the refund of that grant has brought so much back.
	OtherDebt int64
	// Later is what the operation's automatic entries, such as an expiry, add to the posted
	// balance.
	Later int64
	// Overrun marks a debit that was allowed to overrun. Excess is set on a capture above its hold:
	// it is the amount of the next entry, which books the rest. On the first of a refund's two
	// reversals, it is the amount of the second.
	Overrun bool
	Excess  int64
	// Uncharged is the part of a charge's cost that was not booked. Only its first entry has it.
	Uncharged int64
	// ForHold marks the debit of a charge whose hold was not open. From cluster version 14 on,
	// ChargedHold is the id of that hold.
	ForHold     bool
	ChargedHold string
	// OpeningBalance marks a credit, debit or new grant that books a balance from another system,
	// and the reversal of such an entry.
	OpeningBalance bool
	// WhollyOpening marks a new grant that is an opening balance, from cluster version 14 on. Its
	// OtherDebt is an opening balance too, and the price of a period is no money to charge.
	WhollyOpening bool
	// Renewal marks the grant with which the calendar begins an allowance's period, from cluster
	// version 14 on. The id of its event depends on that mark.
	Renewal bool

	// Chargeback is set on a chargeback, and on its reversal. OfPayout marks the reversal of a
	// payout.
	Chargeback *Chargeback
	OfPayout   bool
	// PausesTopUps marks the chargeback or refund with which a pause begins, from cluster version
	// 13 on.
	PausesTopUps bool
	// Disputed is what the entry added to the debt from chargebacks of its debtor: see
	// DebitsDebtor.
	Disputed int64
	// Unpaid is what the entry added to the debt that is delivered and unpaid. It needs cluster
	// version 14, as do the next two fields.
	Unpaid int64
	// WriteOff marks the credit of a write-off, and its reversals. BadDebt is the part of their
	// amount that the books had as receivable.
	WriteOff bool
	BadDebt  int64

	// DebitRestricted and CreditRestricted are the restricted credit of the entry's two accounts.
	DebitRestricted, CreditRestricted Restricted

	// Grant is the grant that the entry is about.
	Grant *GrantChange

	// Levels is set if an account with a parent spent the money. It lists that account and its
	// ancestors, without the root, which is Payer. The entry is in the statement of each.
	Levels []Level
	Payer  uint32
	// CountedAt and CountedBy are the log time and the entry at which the amount began to count
	// against calendar caps. For a capture these are those of its hold.
	CountedAt int64
	CountedBy uint64
	// CountedCode is the code by which caps have counted the amount, if the entry has none: that
	// of a capture's hold. It is only set for accounts with caps for codes.
	CountedCode uint32

	// Terms has the settings after an entry that changes a debt limit, a threshold, a top-up
	// policy, an allowance, caps or labels, or that opens an account. In the entries of a top-up it
	// has the price, if there is one, and what the worker has said about a decline.
	Terms *Terms
	// Alert is the cap of an EntryCapExtraAdded, or of an EntryCapAlert with the share that was
	// reached as its AlertPercent. Refusing is the cap of an EntryCapRefused. If such a cap is for
	// certain codes, Terms has them.
	Alert    *CalendarCapUse
	Refusing *RefusingCap
	// AllowanceAlert is set on an EntryAllowanceAlert.
	AllowanceAlert *AllowanceAlert
	// Effect is set on an EntryAllowanceSet, and on a revocation with a refund. From cluster
	// version 6 on, any operation's entry has it if the entries after it grant or revoke credit.
	// From version 7 on, every entry has it for which one of that version's fields is set.
	Effect *Effect
}

// Restricted is what an account has left of credit for certain codes after an entry, and what that
// entry has added to it.
type Restricted struct{ After, Change int64 }

// Part is the share of one grant in an entry.
type Part struct {
	Grant []byte // its id
	First uint64 // the entry that created it, which tells it from a later grant with the same id
	Free  bool
	// Restricted means that the grant pays only for certain codes.
	Restricted bool
	// Released marks an amount that a hold gave back. It is not part of the entry's amount.
	Released bool
	// ChargedBack marks an amount that a chargeback took from the grant, or that its reversal gave
	// back. It may be 0 if only the grant's value changed.
	ChargedBack bool
	Amount      int64
	// Left, Held and Waiting are the grant's amounts afterwards.
	Left, Held, Waiting int64
	Value               Value
}

// GrantChange is a grant as an entry about it records it. The amounts are those afterwards.
type GrantChange struct {
	ID                 []byte
	First              uint64
	Origin             GrantOrigin
	Priority           uint8
	Free               bool
	Amount, Left, Held int64
	Waiting            int64 // comes when the grant starts
	Expires            int64 // Unix nanoseconds; 0: never
	GrantExtras
	// Price is in the currency of Value. It is 0 if the grant has none. If the entry adds to an
	// earlier grant, it is the price of that addition.
	Price int64
	Value Value
	// Returned is the money that went back in a revocation. Unless HasReturned is set,
	// revoked credit returns the value that it had.
	HasReturned bool
	Returned    int64
	// Refunded means that a caller has named that money. Forfeited is what the entry then adds to
	// breakage.
	Refunded  bool
	Forfeited int64
}

// Level is an account below the root that an entry concerns.
type Level struct {
	Slot     uint32
	Previous uint64 // the account's previous entry
}

const (
	// MaxParts is the most parts in an entry. Each allowance may add a grant and its rollovers, and
	// a capture may name its last grant twice.
	MaxParts = MaxActiveGrants + 4*MaxAllowances
	// maxExtension is an upper bound for the length of an encoded Extension.
	maxExtension = MaxParts*(MaxIDLen+82) + 2048
)

var noExtension Extension

// More returns the entry's Extension. It never returns nil.
func (e *Entry) More() *Extension {
	if e.Extension == nil {
		return &noExtension
	}
	return e.Extension
}

// AddsToGrant reports whether a change of plan has added credit or money to an earlier grant.
func (e *Entry) AddsToGrant() bool {
	return e.Kind == EntryAllowanceGranted && e.More().Grant.First != e.Sequence
}

// DebitsDebtor reports whether Disputed and Unpaid are about the debited account of an entry of
// this kind. Otherwise they are about the credited account. x may be nil.
func (x *Extension) DebitsDebtor(kind EntryKind) bool {
	if kind == EntryReversal {
		return x != nil && x.WriteOff
	}
	return kind == EntryDebit || kind == EntryHoldCaptured || kind == EntryChargeback
}

// EffectiveTime returns the instant from which the entry counts, in Unix nanoseconds.
func (e *Entry) EffectiveTime() int64 {
	if due := e.More().Due; due != 0 {
		return due
	}
	return e.Time
}

// Previous returns the entry before this one in the statement of the account at slot, or 0 if this
// is the first. It returns false if the entry is not in that statement.
func (e *Entry) Previous(slot uint32) (uint64, bool) {
	switch {
	case e.HasDebit && e.DebitSlot == slot:
		return e.PrevDebit, true
	case e.HasCredit && e.CreditSlot == slot:
		return e.PrevCredit, true
	}
	for _, l := range e.More().Levels {
		if l.Slot == slot {
			return l.Previous, true
		}
	}
	return 0, false
}

// ChangeOf returns what the entry added to the posted balance of the account at slot.
func (e *Entry) ChangeOf(slot uint32) int64 {
	switch {
	case e.HasDebit && e.DebitSlot == slot:
		return -e.Amount
	case e.HasCredit && e.CreditSlot == slot:
		return e.Amount
	}
	return 0
}

// RestrictedOf returns the restricted credit of the account at slot.
func (e *Entry) RestrictedOf(slot uint32) Restricted {
	switch {
	case e.HasDebit && e.DebitSlot == slot:
		return e.More().DebitRestricted
	case e.HasCredit && e.CreditSlot == slot:
		return e.More().CreditRestricted
	}
	return Restricted{}
}

func (x *Extension) code(c *coder) {
	hasParts, hasLevels := len(x.Parts) > 0, len(x.Levels) > 0
	hasDue, hasOverdraft, hasExcess, hasCounted := x.Due != 0, x.Overdraft != 0, x.Excess != 0, x.CountedBy != 0
	hasGrant, hasTerms, hasAlert := x.Grant != nil, x.Terms != nil, x.Alert != nil
	hasDebtEnd, hasOtherDebt, hasLater := x.DebtEnd != 0, x.OtherDebt != 0, x.Later != 0
	hasChargeback, hasDisputed := x.Chargeback != nil, x.Disputed != 0
	hasRestricted, hasAllowanceAlert := x.hasRestricted(), x.AllowanceAlert != nil
	hasCountedCode, hasExtra, hasRefusing := x.CountedCode != 0, hasAlert && x.Alert.Extra != 0, x.Refusing != nil
	hasEffect := x.Effect != nil
	hasUncharged := x.Uncharged != 0
	hasChargedHold := x.ChargedHold != ""
	hasUnpaid, hasBadDebt := x.Unpaid != 0, x.BadDebt != 0
	c.flags(&hasParts, &hasLevels, &hasDue, &hasGrant, &hasOverdraft, &hasCounted, &x.Overrun, &hasExcess, &hasTerms, &hasAlert,
		&hasDebtEnd, &hasOtherDebt, &hasLater, &hasChargeback, &x.OfPayout, &hasDisputed, &hasRestricted, &hasAllowanceAlert,
		&hasCountedCode, &hasExtra, &hasRefusing, &hasEffect, &x.OpeningBalance, &hasUncharged, &x.ForHold,
		&x.PausesTopUps, &x.WhollyOpening, &hasChargedHold, &hasUnpaid, &x.WriteOff, &hasBadDebt, &x.Renewal)
	if hasParts {
		length(c, &x.Parts, MaxParts)
		for i := range x.Parts {
			x.Parts[i].code(c)
		}
	}
	if hasLevels {
		length(c, &x.Levels, MaxLevels-1)
		for i := range x.Levels {
			codeUint(c, &x.Levels[i].Slot)
			codeUint(c, &x.Levels[i].Previous)
		}
		codeUint(c, &x.Payer)
	}
	c.optionalInt(hasDue, &x.Due)
	if present(c, hasGrant, &x.Grant) {
		x.Grant.code(c)
	}
	c.optionalInt(hasOverdraft, &x.Overdraft)
	if hasCounted {
		c.ints(&x.CountedAt)
		codeUint(c, &x.CountedBy)
	}
	c.optionalInt(hasExcess, &x.Excess)
	if present(c, hasTerms, &x.Terms) {
		x.Terms.code(c)
	}
	if present(c, hasAlert, &x.Alert) {
		x.Alert.CalendarCap.code(c)
		c.ints(&x.Alert.Used, &x.Alert.Start, &x.Alert.End)
	}
	c.optionalInt(hasDebtEnd, &x.DebtEnd)
	c.optionalInt(hasOtherDebt, &x.OtherDebt)
	c.optionalInt(hasLater, &x.Later)
	if present(c, hasChargeback, &x.Chargeback) {
		x.Chargeback.code(c)
	}
	c.optionalInt(hasDisputed, &x.Disputed)
	if hasRestricted {
		c.ints(&x.DebitRestricted.After, &x.DebitRestricted.Change, &x.CreditRestricted.After, &x.CreditRestricted.Change)
		c.require(x.hasRestricted())
	}
	if present(c, hasAllowanceAlert, &x.AllowanceAlert) {
		x.AllowanceAlert.code(c)
	}
	if hasCountedCode {
		codeUint(c, &x.CountedCode)
		c.require(x.CountedCode != 0)
	}
	if c.require(hasAlert || !hasExtra); hasAlert {
		c.optionalInt(hasExtra, &x.Alert.Extra)
	}
	if present(c, hasRefusing, &x.Refusing) {
		x.Refusing.code(c)
	}
	if present(c, hasEffect, &x.Effect) {
		x.Effect.code(c)
	}
	c.optionalInt(hasUncharged, &x.Uncharged)
	if hasChargedHold {
		c.text(&x.ChargedHold)
		c.require(x.ChargedHold != "")
	}
	c.optionalInt(hasUnpaid, &x.Unpaid)
	c.optionalInt(hasBadDebt, &x.BadDebt)
	// A flag that announces an empty field would give the same value a second encoding.
	c.require(hasParts == (len(x.Parts) > 0) && hasLevels == (len(x.Levels) > 0) && hasCounted == (x.CountedBy != 0))
}

func (x *Extension) hasRestricted() bool {
	return x.DebitRestricted != Restricted{} || x.CreditRestricted != Restricted{}
}

func (p *Part) code(c *coder) {
	hasWaiting := p.Waiting != 0
	c.flags(&p.Free, &p.Released, &p.Value.Priced, &p.ChargedBack, &p.Restricted, &hasWaiting)
	c.bytes(&p.Grant)
	codeUint(c, &p.First)
	c.ints(&p.Amount, &p.Left, &p.Held)
	if p.Value.Priced {
		p.Value.code(c)
	}
	c.optionalInt(hasWaiting, &p.Waiting)
}

func (g *GrantChange) code(c *coder) {
	hasWaiting, hasExtras := g.Waiting != 0, g.GrantExtras != GrantExtras{}
	c.flags(&g.Free, &g.Value.Priced, &hasWaiting, &hasExtras, &g.HasReturned, &g.Refunded)
	c.bytes(&g.ID)
	codeUint(c, &g.First)
	codeUint(c, &g.Origin)
	codeUint(c, &g.Priority)
	c.ints(&g.Amount, &g.Left, &g.Held, &g.Expires)
	if g.Value.Priced {
		c.ints(&g.Price)
		g.Value.code(c)
	}
	c.optionalInt(hasWaiting, &g.Waiting)
	if hasExtras {
		g.GrantExtras.code(c)
	}
	if g.HasReturned {
		c.ints(&g.Returned)
	}
	if g.Refunded {
		c.ints(&g.Forfeited)
	}
}

// appendExtension encodes x and then its length in 2 bytes, because entries are read from both
// ends.
func appendExtension(dst []byte, x *Extension) []byte {
	c := coder{b: dst}
	x.code(&c)
	return le.AppendUint16(c.b, uint16(len(c.b)-len(dst)))
}

// cutExtension decodes the extension at the end of b, and returns what comes before it.
func (e *Entry) cutExtension(b []byte) ([]byte, error) {
	end := len(b) - 2
	if end < 0 || int(le.Uint16(b[end:])) > end {
		return nil, corrupt("its extension is longer than the %d bytes that are left", len(b))
	}
	start := end - int(le.Uint16(b[end:]))
	c := coder{b: b[start:end], reading: true}
	e.Extension = new(Extension)
	if e.Extension.code(&c); !c.done() {
		return nil, corrupt("its extension of %d bytes does not decode", end-start)
	}
	return b[:start], nil
}
