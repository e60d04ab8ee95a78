// Package codenames keeps the names of the codes with which callers classify entries. They are part
// of the replicated state.
//
//	record | index 8 | code 4 | shown 1 | lengths 1, 1 | zero 1 | ledger 32 | name 64 | zero 16 |
//
// The two lengths are those of the ledger and of the name. A record is never removed, and only
// shown changes: it is 1 in the record of the name that a code has now. So a name stands for one
// number forever, and a request with a name means the same whenever it is repeated.
package codenames

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/ballastdb/ballast/fsm/page"
	"github.com/ballastdb/ballast/internal/limits"
)

// Layout of a record.
const (
	RecordBytes = 128

	offCode    = 8
	offShown   = 12
	offLengths = 13
	offLedger  = 16
	offName    = offLedger + limits.Ledger
)

// Errors.
var (
	// ErrTaken: the name belongs to another code.
	ErrTaken = errors.New("a name stands for one code forever")
	// ErrNamed: the code has another name, and the change is no rename.
	ErrNamed = errors.New("the code already has a name")
	// ErrFull: the ledger has limits.CodeNames names.
	ErrFull = errors.New("the ledger has too many code names")
	// ErrInvalid: a field is outside its limits.
	ErrInvalid = errors.New("the name of a code is not valid")
)

// Change gives a code of a ledger a name.
type Change struct {
	Ledger string
	Code   uint32
	Name   string
	// Rename lets the name replace the one that is shown.
	Rename bool
}

// Validate checks the limits. Its error wraps ErrInvalid. The leader checks which characters a name
// has, because programs may disagree on what a letter is.
func (c Change) Validate() error {
	fits := func(text string, most int) bool { return text != "" && len(text) <= most }
	if c.Code == 0 || !fits(c.Ledger, limits.Ledger) || !fits(c.Name, limits.CodeName) {
		return fmt.Errorf("%w: code %d, ledger name of %d bytes, code name of %d bytes", ErrInvalid, c.Code, len(c.Ledger), len(c.Name))
	}
	return nil
}

// Code is a code with its names.
type Code struct {
	Number uint32
	Name   string
	// Former are its other names, in order of their first use.
	Former []string
}

// Table is the table of names.
type Table struct {
	table *page.Table
	// ledgers is derived from the records.
	ledgers map[string]names
}

// names are those of one ledger. The zero value is a ledger without names.
type names struct {
	slots map[string]uint64
	shown map[uint32]string
}

// New declares the table in a space. id identifies the table in all stored pages.
func New(space *page.Space, id uint8) *Table {
	return &Table{table: space.Table(id, RecordBytes), ledgers: map[string]names{}}
}

// Apply makes a change at a log index. If it fails, nothing has changed.
func (t *Table) Apply(index uint64, c Change) error {
	if err := c.Validate(); err != nil {
		return err
	}
	of := t.ledgers[c.Ledger]
	slot, known := of.slots[c.Name]
	present, named := of.shown[c.Code]
	switch {
	case known && t.codeAt(slot) != c.Code:
		return fmt.Errorf("%w, and %q is code %d", ErrTaken, c.Name, t.codeAt(slot))
	case known && (!c.Rename || present == c.Name):
		return nil
	case named && !c.Rename:
		return fmt.Errorf("%w: %d is %q", ErrNamed, c.Code, present)
	case !known && len(of.slots) >= limits.CodeNames:
		return fmt.Errorf("%w: the limit is %d", ErrFull, limits.CodeNames)
	}
	if named {
		t.table.Begin(of.slots[present])[offShown] = 0
		t.table.End(of.slots[present], index)
	}
	var rec []byte
	if known {
		rec = t.table.Begin(slot)
	} else {
		slot, rec = t.table.Append(index)
	}
	binary.LittleEndian.PutUint32(rec[offCode:], c.Code)
	rec[offShown], rec[offLengths], rec[offLengths+1] = 1, uint8(len(c.Ledger)), uint8(len(c.Name))
	copy(rec[offLedger:], c.Ledger)
	copy(rec[offName:], c.Name)
	t.table.End(slot, index)
	t.index(slot, c, true)
	return nil
}

// Number returns the code that has or had a name.
func (t *Table) Number(ledger, name string) (uint32, bool) {
	slot, known := t.ledgers[ledger].slots[name]
	if !known {
		return 0, false
	}
	return t.codeAt(slot), true
}

// Name returns the name that is shown for a code, or "".
func (t *Table) Name(ledger string, code uint32) string { return t.ledgers[ledger].shown[code] }

// Codes returns the codes of a ledger that have a name, in order of their numbers.
func (t *Table) Codes(ledger string) []Code {
	of := t.ledgers[ledger]
	former := map[uint32][]string{}
	for name, slot := range of.slots {
		if code := t.codeAt(slot); of.shown[code] != name {
			former[code] = append(former[code], name)
		}
	}
	codes := make([]Code, 0, len(of.shown))
	for _, code := range slices.Sorted(maps.Keys(of.shown)) {
		slices.SortFunc(former[code], func(a, b string) int { return cmp.Compare(of.slots[a], of.slots[b]) })
		codes = append(codes, Code{code, of.shown[code], former[code]})
	}
	return codes
}

// Rebuild indexes the loaded records. It returns an error if they are not valid names.
func (t *Table) Rebuild() error {
	clear(t.ledgers)
	for slot := range t.table.Len() {
		rec := t.table.Get(slot)
		ledger, name := int(rec[offLengths]), int(rec[offLengths+1])
		if ledger > limits.Ledger || name > limits.CodeName {
			return fmt.Errorf("%w: the ledger name or code name in record %d is too long", ErrInvalid, slot)
		}
		c := Change{Ledger: string(rec[offLedger:][:ledger]), Code: t.codeAt(slot), Name: string(rec[offName:][:name])}
		if err := c.Validate(); err != nil {
			return fmt.Errorf("record %d: %w", slot, err)
		}
		shown := rec[offShown] != 0
		if _, known := t.Number(c.Ledger, c.Name); known || shown && t.Name(c.Ledger, c.Code) != "" {
			return fmt.Errorf("%w: record %d repeats a name, or gives its code a second current name", ErrInvalid, slot)
		}
		t.index(slot, c, shown)
	}
	return nil
}

func (t *Table) index(slot uint64, c Change, shown bool) {
	of, has := t.ledgers[c.Ledger]
	if !has {
		of = names{map[string]uint64{}, map[uint32]string{}}
		t.ledgers[c.Ledger] = of
	}
	of.slots[c.Name] = slot
	if shown {
		of.shown[c.Code] = c.Name
	}
}

func (t *Table) codeAt(slot uint64) uint32 {
	return binary.LittleEndian.Uint32(t.table.Get(slot)[offCode:])
}
