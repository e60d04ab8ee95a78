package page

import "fmt"

// Table holds records at slots 0 to Len()-1. Records are changed in place and never removed.
type Table struct{ st *store }

// ChangesBefore declares that the bytes of a record from offset at onwards never change after its
// creation. Changes of earlier bytes then need not read them. at must be a multiple of 64.
func (t *Table) ChangesBefore(at int) {
	if at <= 0 || at%pieceBytes != 0 || uint64(at) > t.st.size {
		panic(fmt.Sprintf("page: table %d: records of %d bytes that change before byte %d", t.st.id, t.st.size, at))
	}
	t.st.changes = uint64(at)
}

// Len returns the number of records.
func (t *Table) Len() uint64 { return t.st.tail }

// Get returns the record at slot, for reading only. It aliases the page, so it shows later changes,
// and is valid only under the shared access that the caller has for this call. It panics if slot is
// not below Len.
func (t *Table) Get(slot uint64) []byte { return t.st.get(slot) }

// Append adds a zeroed record. Fill it in, then call End with its slot.
func (t *Table) Append(index uint64) (slot uint64, rec []byte) { return t.st.append(index) }

// Begin starts a change of the record at slot and returns it. Write anything but its first 8 bytes,
// then call End.
func (t *Table) Begin(slot uint64) []byte { return t.st.begin(slot) }

// End completes a change made at index. Indexes never go back. While a view is open, they must be
// above the view's.
func (t *Table) End(slot, index uint64) { t.st.end(slot, index) }

// Queue holds records at positions Head() to Tail()-1. They are appended at the tail and dropped at
// the head. Positions only grow.
type Queue struct{ st *store }

// Head returns the position of the oldest record, or Tail if there is none.
func (q *Queue) Head() uint64 { return q.st.head }

// Tail returns the position of the next new record.
func (q *Queue) Tail() uint64 { return q.st.tail }

// Len returns the number of live records.
func (q *Queue) Len() uint64 { return q.st.tail - q.st.head }

// Get returns the record at pos, for reading only: see Table.Get.
func (q *Queue) Get(pos uint64) []byte { return q.st.get(pos) }

// Append adds a zeroed record at the tail. Fill it in, then call End with its position.
func (q *Queue) Append(index uint64) (pos uint64, rec []byte) { return q.st.append(index) }

// Begin starts a change of the record at pos: see Table.Begin.
func (q *Queue) Begin(pos uint64) []byte { return q.st.begin(pos) }

// End completes a change: see Table.End.
func (q *Queue) End(pos, index uint64) { q.st.end(pos, index) }

// DropHead removes the oldest record. index is that of the change, as in End. It panics if the
// queue is empty.
func (q *Queue) DropHead(index uint64) { q.st.dropHead(index) }

// Unwrap returns the position in [head, head+2^bits) whose lowest bits are low. Positions grow
// forever, and locators keep only their lowest bits. That is enough while there are fewer than
// 2^bits live records.
func Unwrap(head, low uint64, bits uint) uint64 { return head + (low-head)&(1<<bits-1) }
