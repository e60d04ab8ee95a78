package ledger

// price is the decoded record of what was paid for a grant, or is paid for each period of an
// allowance. price.go explains it, and fsm/ledger/README.md has the table.
type price struct {
	money
	of priceOwner
	// account is the owner's account. grantSlot is the slot of its grant or its top-up, its
	// allowance's place, or its policy's account.
	account, grantSlot uint32
	// value is the grant's deferred value. expired and revoked are the value that it has lost in
	// these ways, less what chargebacks have taken of the expired.
	value, expired, revoked int64
	// unpaid is the credit that chargebacks found spent or held, and that has not come back since.
	unpaid int64
	// kept is what a downgrade has left of the price, and keptCredit of the amount. If that is
	// above 0, they take their place in the value.
	kept, keptCredit int64
}

// priceOwner says what a price is for. The numbers are stored, and 0 marks a free record.
type priceOwner uint8

const (
	priceOfGrant priceOwner = 1
	// priceAtFace is that of a grant which was made without a price: see unit.priceAtFace.
	priceAtFace      priceOwner = 2
	priceOfAllowance priceOwner = 3
	priceOfPolicy    priceOwner = 4
	priceOfTopUp     priceOwner = 5
)

// Places in a price's record.
const (
	offPriceAccount  = 8
	offPriceGrant    = 12
	offPriceOwner    = 16
	offPriceCurrency = 17
	currencyBytes    = 3
)

func (p *price) numbers() [16]*int64 {
	return [16]*int64{3: &p.amount, 4: &p.value, 5: &p.expired, 6: &p.revoked, 7: &p.unpaid, 8: &p.kept, 9: &p.keptCredit}
}

func (p *price) decode(rec []byte) {
	getNumbers(rec, p.numbers())
	p.account = le.Uint32(rec[offPriceAccount:])
	p.grantSlot = le.Uint32(rec[offPriceGrant:])
	p.of = priceOwner(rec[offPriceOwner])
	p.currency = getCurrency(rec[offPriceCurrency:])
}

func (p *price) encode(rec []byte) {
	putNumbers(rec, p.numbers())
	le.PutUint32(rec[offPriceAccount:], p.account)
	le.PutUint32(rec[offPriceGrant:], p.grantSlot)
	rec[offPriceOwner] = byte(p.of)
	putCurrency(rec[offPriceCurrency:], p.currency)
}

func getCurrency(b []byte) string {
	if b[0] == 0 {
		return ""
	}
	return string(b[:currencyBytes])
}

func putCurrency(b []byte, currency string) {
	clear(b[:currencyBytes])
	copy(b, currency)
}

// shown returns the price that callers see, or 0 if they gave none.
func (p *price) shown() int64 {
	if p.of == priceAtFace {
		return 0
	}
	return p.amount
}

// priceTable is the table of prices with its derived indexes. A grant's price is freed with it, and
// that of an allowance stays.
type priceTable struct {
	grantSideTable
	ofAllowance map[allowancePlace]uint32 // the price's slot
	ofTopUps    map[topUpPriceKey]uint32  // likewise
}

type allowancePlace struct{ account, place uint32 }

func (t *priceTable) forgetDerived() {
	t.grantSideTable.forgetDerived()
	t.ofAllowance = map[allowancePlace]uint32{}
	t.ofTopUps = map[topUpPriceKey]uint32{}
}

func (t *priceTable) at(slot uint32) (p price) {
	p.decode(t.table.Get(uint64(slot)))
	return p
}

func (t *priceTable) index(slot uint32, p *price) {
	switch p.of {
	case priceOfAllowance:
		t.ofAllowance[allowancePlace{p.account, p.grantSlot}] = slot
	case priceOfPolicy, priceOfTopUp:
		t.ofTopUps[topUpPriceKey{p.of, p.grantSlot}] = slot
	default:
		t.link(p.grantSlot, slot)
	}
}

func (t *priceTable) add(p *price, index uint64) {
	slot, rec := t.next(index)
	p.encode(rec)
	t.table.End(uint64(slot), index)
	t.index(slot, p)
}

// priceDraft is the unit's working copy of a price.
type priceDraft struct {
	price
	before  price
	slot    uint32 // set unless the price is created in this unit
	created bool
	grant   *grantDraft // set if a grant's price is created in this unit
}

func (u *unit) newPrice(p price) *priceDraft {
	d := reuse(&u.prices)
	*d = priceDraft{price: p, created: true}
	return d
}

func (u *unit) loadPrice(slot uint32) *priceDraft {
	stored, d := u.state.prices.at(slot), reuse(&u.prices)
	*d = priceDraft{price: stored, before: stored, slot: slot}
	return d
}

// commitPrices writes back the unit's prices. The grants must have their slots.
func (s *State) commitPrices(u *unit) {
	t := &s.prices
	for _, d := range u.prices {
		switch g := d.grant; {
		case g != nil && g.standIn && !g.kept: // the grant is not stored either
		case d.created:
			if g != nil {
				d.grantSlot = g.slot
			}
			t.add(&d.price, s.index)
		case d.price != d.before:
			d.encode(t.table.Begin(uint64(d.slot)))
			t.table.End(uint64(d.slot), s.index)
		}
	}
}

func (s *State) rebuildPrices(pause *yielder) error {
	t := &s.prices
	for slot := range uint32(t.table.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		p := t.at(slot)
		if p.of == 0 {
			t.free.push(heapItem{key: int64(slot), slot: slot})
			continue
		}
		if problem := s.priceProblem(&p); problem != "" {
			return stateError("price %d is %+v: %s", slot, p, problem)
		}
		t.index(slot, &p)
	}
	for slot := range uint32(s.grants.table.Len()) {
		if err := pause.next(); err != nil {
			return err
		}
		priced := s.grants.table.Get(uint64(slot))[offGrantFlags]&flagGrantPriced != 0
		if _, has := t.slotOfGrant(slot); priced && !has {
			return stateError("grant %d lacks the record of its price", slot)
		}
	}
	return nil
}

// priceProblem returns the rule that a price breaks, or "".
func (s *State) priceProblem(p *price) string {
	switch {
	case p.of > priceOfTopUp || uint64(p.account) >= s.accounts.Len():
		return "its owner is not known"
	case min(p.amount, p.value, p.expired, p.revoked, p.unpaid, p.kept, p.keptCredit) < 0:
		return "an amount is below 0"
	case p.of >= priceOfAllowance:
		return ""
	case uint64(p.grantSlot) >= s.grants.table.Len():
		return "its grant does not exist"
	}
	switch g := s.grants.at(p.grantSlot); {
	case !g.priced || g.account != p.account || g.problem() != "":
		return "the price does not match its grant"
	case p.value != p.valueOf(&g, new(s.returnsOf(p.grantSlot))):
		return "its value is not its grant's share"
	case p.unpaid > 0 && g.left > 0:
		return "its grant has credit left that was charged back"
	}
	return ""
}
