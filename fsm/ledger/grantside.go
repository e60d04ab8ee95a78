package ledger

import "bytes"

// Places in a record beside a grant. Prices have a layout of their own.
const (
	offSideGrant  = 8 // slot + 1; 0: the record is free
	offSideFields = 16
)

// grantSideTable is a table in which some grants have a record, which is freed with its grant.
type grantSideTable struct {
	slotTable
	ofGrant []uint32 // by the grant's slot: the record's slot + 1. It may be shorter
}

func (t *grantSideTable) forgetDerived() {
	t.slotTable.forgetDerived()
	t.ofGrant = nil
}

// slotOfGrant returns the slot of the record of the grant at a slot.
func (t *grantSideTable) slotOfGrant(grant uint32) (slot uint32, ok bool) {
	if int(grant) >= len(t.ofGrant) || t.ofGrant[grant] == 0 {
		return 0, false
	}
	return t.ofGrant[grant] - 1, true
}

func (t *grantSideTable) link(grant, slot uint32) {
	if missing := int(grant) + 1 - len(t.ofGrant); missing > 0 {
		t.ofGrant = append(t.ofGrant, make([]uint32, missing)...)
	}
	t.ofGrant[grant] = slot + 1
}

// forgetGrant frees the record of the grant at a slot, if it has one.
func (t *grantSideTable) forgetGrant(grant uint32, index uint64) {
	if slot, ok := t.slotOfGrant(grant); ok {
		t.release(slot, index)
		t.ofGrant[grant] = 0
	}
}

// linker returns the function that derives the index of such a table.
func (s *State) linker(t *grantSideTable) func(*yielder) error {
	return func(pause *yielder) error {
		for slot := range uint32(t.table.Len()) {
			if err := pause.next(); err != nil {
				return err
			}
			grant := le.Uint32(t.table.Get(uint64(slot))[offSideGrant:])
			switch _, twice := t.slotOfGrant(grant - 1); {
			case grant == 0:
				t.free.push(heapItem{key: int64(slot), slot: slot})
			case twice || uint64(grant) > s.grants.table.Len():
				return stateError("record %d extends grant %d, which is not among the %d grants or already has such a record",
					slot, grant-1, s.grants.table.Len())
			default:
				t.link(grant-1, slot)
			}
		}
		return nil
	}
}

// reader returns the fields of the record of the grant at a slot, or false if it has none.
func (t *grantSideTable) reader(grant uint32) (fieldCoder, bool) {
	slot, ok := t.slotOfGrant(grant)
	if !ok {
		return fieldCoder{}, false
	}
	return fieldCoder{b: t.table.Get(uint64(slot))[offSideFields:], reading: true}, true
}

// write stores the record of the grant at a slot, unless it is unchanged.
func (t *grantSideTable) write(grant uint32, index uint64, code func(*fieldCoder)) {
	var c fieldCoder
	code(&c)
	var rec []byte
	slot, stored := t.slotOfGrant(grant)
	switch {
	case !stored:
		slot, rec = t.next(index)
		le.PutUint32(rec[offSideGrant:], grant+1)
		t.link(grant, slot)
	case bytes.Equal(t.table.Get(uint64(slot))[offSideFields:], c.b):
		return
	default:
		rec = t.table.Begin(uint64(slot))
	}
	copy(rec[offSideFields:], c.b)
	t.table.End(uint64(slot), index)
}

// fieldCoder reads or appends fields of 8 bytes each, so that one function lists them for both.
type fieldCoder struct {
	b       []byte
	reading bool
}

func (c *fieldCoder) ints(values ...*int64) {
	for _, v := range values {
		if c.reading {
			*v = i64(c.b)
			c.b = c.b[8:]
		} else {
			c.b = le.AppendUint64(c.b, uint64(*v))
		}
	}
}

func (c *fieldCoder) flags(values ...*bool) {
	var bits int64
	for i, v := range values {
		bits |= int64(bit(*v)) << i
	}
	c.ints(&bits)
	for i, v := range values {
		*v = bits>>i&1 != 0
	}
}

func (c *fieldCoder) currency(v *string) {
	var code [8]byte
	putCurrency(code[:], *v)
	number := i64(code[:])
	c.ints(&number)
	putI64(code[:], number)
	*v = getCurrency(code[:])
}

func (c *fieldCoder) money(m *money) {
	c.ints(&m.amount)
	c.currency(&m.currency)
}
