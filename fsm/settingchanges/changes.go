// Package settingchanges keeps the newest changes of replicated settings, as part of the replicated
// state: which setting, the values before and after, when, and by whom.
//
//	record | index 8 | number of the change 8 | log time 8 | before 8 | after 8 | setting 2 |
//	       | length of by 2 | zero 4 | by 80 |
//
// Changes are numbered from 1. Change n is stored in record (n-1) mod Max, so the newest Max
// changes are kept. A command that changes several settings records one change for each. A setting
// that keeps its value records none.
package settingchanges

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/ballastdb/ballast/fsm/page"
)

const (
	// Max is how many changes are kept.
	Max = 256
	// MaxBy is the longest name kept for the author of a change, in bytes.
	MaxBy = 80
	// RecordBytes is the size of a record.
	RecordBytes = 128

	offNumber  = 8
	offTime    = 16
	offBefore  = 24
	offAfter   = 32
	offSetting = 40
	offByLen   = 42
	offBy      = 48
)

// ErrInvalid: the table does not contain a valid history.
var ErrInvalid = errors.New("the history of settings is not valid")

// Change is one change of one setting.
type Change struct {
	// Index is the index of the log entry that made the change.
	Index uint64
	// Time is the log time in Unix nanoseconds.
	Time int64
	// Setting is the setting's number in proposals. Before and After are its values, encoded as
	// there.
	Setting       uint16
	Before, After uint64
	// By is the name of the caller that made the change. Only the first MaxBy bytes are kept.
	By string
}

// Table is the table of changes.
type Table struct{ table *page.Table }

// New declares the table in a space. id identifies the table in all stored pages.
func New(space *page.Space, id uint8) *Table { return &Table{space.Table(id, RecordBytes)} }

// Add records a change.
func (t *Table) Add(c Change) {
	n := t.last() + 1
	slot := (n - 1) % Max
	var rec []byte
	if slot == t.table.Len() {
		_, rec = t.table.Append(c.Index)
	} else {
		rec = t.table.Begin(slot)
		clear(rec[offNumber:])
	}
	by := c.By[:min(len(c.By), MaxBy)]
	le := binary.LittleEndian
	le.PutUint64(rec[offNumber:], n)
	le.PutUint64(rec[offTime:], uint64(c.Time))
	le.PutUint64(rec[offBefore:], c.Before)
	le.PutUint64(rec[offAfter:], c.After)
	le.PutUint16(rec[offSetting:], c.Setting)
	le.PutUint16(rec[offByLen:], uint16(len(by)))
	copy(rec[offBy:], by)
	t.table.End(slot, c.Index)
}

// Changes returns the changes that are kept, newest first.
func (t *Table) Changes() []Change {
	var list []Change
	last := t.last()
	for i := range t.table.Len() {
		list = append(list, decode(t.table.Get((last-1-i)%Max)))
	}
	return list
}

// Check returns an error if the loaded records are not a valid history.
func (t *Table) Check() error {
	n := t.table.Len()
	if n > Max {
		return fmt.Errorf("%w: %d records, want at most %d", ErrInvalid, n, Max)
	}
	last := t.last()
	for slot := range n {
		rec := t.table.Get(slot)
		number := binary.LittleEndian.Uint64(rec[offNumber:])
		if number == 0 || (number-1)%Max != slot || last-number >= n {
			return fmt.Errorf("%w: record %d of %d is out of order: it holds change %d, and the newest is %d", ErrInvalid, slot, n, number, last)
		}
		if by := binary.LittleEndian.Uint16(rec[offByLen:]); by > MaxBy {
			return fmt.Errorf("%w: record %d has a caller name of %d bytes, want at most %d", ErrInvalid, slot, by, MaxBy)
		}
	}
	return nil
}

// last returns the number of the newest change, or 0 if there is none.
func (t *Table) last() (newest uint64) {
	for slot := range t.table.Len() {
		newest = max(newest, binary.LittleEndian.Uint64(t.table.Get(slot)[offNumber:]))
	}
	return newest
}

func decode(rec []byte) Change {
	le := binary.LittleEndian
	return Change{
		Index: le.Uint64(rec), Time: int64(le.Uint64(rec[offTime:])), Setting: le.Uint16(rec[offSetting:]),
		Before: le.Uint64(rec[offBefore:]), After: le.Uint64(rec[offAfter:]),
		By: string(rec[offBy : offBy+int(le.Uint16(rec[offByLen:]))]),
	}
}
