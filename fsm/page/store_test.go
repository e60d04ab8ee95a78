package page

import "testing"

// TestNumberDivides compares the multiplication with the division, around every boundary that it
// could miss.
func TestNumberDivides(t *testing.T) {
	for size := uint64(16); size <= Size/2; size += 8 {
		st := &store{perPage: Size / size}
		st.inverse = inverseOf(st.perPage)
		for _, number := range []uint64{0, 1, 2, 1<<20 - 1, 1 << 31, 1<<54/st.perPage - 1} {
			for _, pos := range []uint64{number * st.perPage, number*st.perPage + 1, (number+1)*st.perPage - 1} {
				if got := st.number(pos); got != pos/st.perPage {
					t.Fatalf("position %d of pages of %d records: page %d, want %d", pos, st.perPage, got, pos/st.perPage)
				}
			}
		}
	}
}

// A page whose records were all dropped is written by nobody: it weighs nothing in a snapshot to
// come.
func TestDroppedPagesAreNotChanged(t *testing.T) {
	s := NewSpace()
	q := s.Queue(1, 1024)
	for i := range uint64(160) { // 10 pages
		pos, _ := q.Append(1 + i)
		q.End(pos, 1+i)
	}
	s.Rebase()
	for i := range uint64(80) {
		q.DropHead(200 + i)
	}
	if got := s.ChangedPages(); got != 0 {
		t.Errorf("%d pages are said to have changed of 5 that are as they were", got)
	}
	q.DropHead(300)
	for i := range uint64(16) { // one new page, and the one that lost a record
		pos, _ := q.Append(301 + i)
		q.End(pos, 301+i)
	}
	if got := s.ChangedPages(); got != 2 {
		t.Errorf("%d pages are said to have changed, want 2", got)
	}
}

// A page that was a queue's is zero where another table's records begin, whatever lay between the
// queue's own.
func TestPagesThatAreUsedAgainAreEmpty(t *testing.T) {
	s := NewSpace()
	q, table := s.Queue(1, 5000), s.Table(2, 64)
	for range Size / 5000 {
		pos, _ := q.Append(1)
		q.End(pos, 1)
	}
	p, _ := s.Peek(ID{1, 0})
	p.Data[Size-1] = 1 // behind the last record, which no digest covers
	for q.Len() > 0 {
		q.DropHead(1)
	}
	for range Size / 64 {
		slot, rec := table.Append(1)
		if rec[63] != 0 {
			t.Fatalf("the record at slot %d is not empty", slot)
		}
		table.End(slot, 1)
	}
}
