package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// billedEntries returns a state with a bill and returns, and the entries of each operation.
func billedEntries(t testing.TB) (s *State, entries [][]byte) {
	t.Helper()
	s = New()
	s.RaiseVersion(1, storyStart, format.Version5)
	alice, usd := []byte("alice"), []byte("usd")
	change := func(amount, price int64) format.Operation {
		op := allowanceOf("alice", format.AllowanceTerms{Amount: amount, Prorate: true, Period: format.PeriodYear})
		op.Terms.HasPrice, op.Terms.Price = true, price
		op.Terms.Currency = "JPY"
		return op
	}
	for i, op := range []format.Operation{
		{Kind: format.KindCreateLedger, Ledger: usd, Asset: []byte("USD")},
		{Kind: format.KindCreateAccount, Ledger: usd, Credit: alice},
		change(400, 5000),
		{Kind: format.KindDebit, Debit: alice, Amount: 250},
		change(300, 6000),
		change(100, 2000),
		{Kind: format.KindGrant, ID: []byte("pack"), Credit: alice, Amount: 100, Terms: &format.Terms{HasPrice: true, Price: 80}},
		{Kind: format.KindRevokeGrant, Terms: &format.Terms{Grant: []byte("pack"), HasRefund: true, Refund: 10}},
	} {
		if op.ID == nil {
			op.ID = fmt.Append(nil, i)
		}
		op.Attempt = 1
		op.IssuedAt = storyStart + int64(i)*day
		op.Searched = op.IssuedAt
		var out Output
		s.Apply(uint64(2+i), op.IssuedAt, []format.Operation{op}, &out)
		if out.Results[0].Code != format.CodeApplied {
			t.Fatalf("operation %d: %s", i, formatResult(&out.Results[0]))
		}
		entries = append(entries, out.Entries)
	}
	return s, entries
}

// TestBillGolden holds these entries and records to what is on disks.
func TestBillGolden(t *testing.T) {
	s, entries := billedEntries(t)
	var text strings.Builder
	for i, b := range entries {
		fmt.Fprintf(&text, "operation %d: %x\n", i, b)
	}
	for _, p := range pagesOf(t, reload(t, s)) {
		if p.Table == tableBills || p.Table == tableReturns {
			fmt.Fprintf(&text, "table %d: %x\n", p.Table, bytes.TrimRight(p.Data, "\x00"))
		}
	}
	golden(t, "bill.golden", text.String())
}

func TestBillsAndReturnsFillTheirRecords(t *testing.T) {
	for size, code := range map[int]func(*fieldCoder){billBytes: new(bill).code, returnsBytes: new(returns).code} {
		var c fieldCoder
		code(&c)
		if offSideFields+len(c.b) != size {
			t.Errorf("a record of %d bytes has fields of %d", size, len(c.b))
		}
	}
}

// FuzzRebuildBills is FuzzRebuild for the tables of bills and returns.
func FuzzRebuildBills(f *testing.F) {
	s, _ := billedEntries(f)
	pages := pagesOf(f, s)
	for at := uint16(8); at < returnsBytes; at += 8 {
		f.Add(uint8(tableBills), at, byte(255))
		f.Add(uint8(tableReturns), at, byte(255))
	}
	f.Fuzz(func(t *testing.T, table uint8, at uint16, b byte) {
		fresh := New()
		for _, p := range pages {
			if p.Table == table && (table == tableBills || table == tableReturns) {
				p.Data = bytes.Clone(p.Data)
				p.Data[int(at)%page.Size] = b
			}
			if fresh.Space().Load(p) != nil {
				return
			}
		}
		if fresh.Space().Loaded(nil) != nil {
			return
		}
		if err := fresh.Rebuild(nil); err != nil && !errors.Is(err, ErrState) {
			t.Fatal(err)
		}
	})
}
