package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/page"
)

// paidEntries returns a state with prices and disputes, and its entries. They have every kind and
// every field that these add.
func paidEntries(t testing.TB) (s *State, entries []byte) {
	t.Helper()
	s = New()
	s.RaiseVersion(1, storyStart, Version4)
	alice, usd := []byte("alice"), []byte("usd")
	pack := grantOf("pack", "alice", 100, day)
	pack.Terms = &Terms{Lifetime: day, HasPrice: true, Price: 8000, Currency: "JPY"}
	plan := allowanceOf("alice", AllowanceTerms{Amount: 10, Period: PeriodWeek})
	plan.Terms.HasPrice, plan.Terms.Price = true, 7
	var payout Entry
	for i, op := range []Operation{
		{Kind: KindCreateLedger, Ledger: usd, Asset: []byte("USD")},
		{Kind: KindCreateAccount, Ledger: usd, Credit: alice},
		pack,
		{Kind: KindDebit, Debit: alice, Amount: 30},
		{Kind: KindRevokeGrant, Amount: 10, Terms: &Terms{Grant: []byte("pack")}},
		{Kind: KindChargeback, Terms: &Terms{Payment: []byte("pack")}, IssuedAt: storyStart + day},
		{Kind: KindCredit, Credit: alice, Amount: 50},
		{Kind: KindPayout, Debit: alice},
		{Kind: KindReverse},
		plan,
	} {
		if op.ID == nil {
			op.ID = fmt.Appendf(nil, "%d", i)
		}
		if op.Kind == KindReverse {
			op.Entry, op.Original = payout.Sequence, OriginalOf(&payout)
		}
		op.Attempt, op.IssuedAt = 1, max(op.IssuedAt, storyStart, payout.Time)
		op.Searched = storyStart + day
		var out Output
		if s.Apply(uint64(2+i), op.IssuedAt, []Operation{op}, &out); out.Results[0].Code != CodeApplied {
			t.Fatalf("operation %d: %s", i, formatResult(&out.Results[0]))
		}
		if entries = append(entries, out.Entries...); op.Kind == KindPayout {
			payout, _, _ = DecodeEntry(out.Entries)
		}
	}
	return s, entries
}

// TestPriceGolden holds these entries and records to what is on disks.
func TestPriceGolden(t *testing.T) {
	s, b := paidEntries(t)
	var text strings.Builder
	for len(b) > 0 {
		e, n, err := DecodeEntry(b)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&text, "entry of kind %d: %x\n", e.Kind, b[:n])
		b = b[n:]
	}
	for _, p := range pagesOf(t, reload(t, s)) {
		if p.Table == tablePrices || p.Table == tableDisputes {
			fmt.Fprintf(&text, "table %d: %x\n", p.Table, bytes.TrimRight(p.Data, "\x00"))
		}
	}
	golden(t, "price.golden", text.String())
}

// FuzzRebuildPrices is FuzzRebuild for the tables of prices and disputes.
func FuzzRebuildPrices(f *testing.F) {
	s, _ := paidEntries(f)
	pages := pagesOf(f, s)
	for at := uint16(8); at < disputeBytes; at += 4 {
		f.Add(false, at, byte(255))
		f.Add(true, at+3, byte(255))
	}
	f.Fuzz(func(t *testing.T, ofDisputes bool, at uint16, b byte) {
		fresh := New()
		for _, p := range pages {
			if p.Table == tablePrices && !ofDisputes || p.Table == tableDisputes && ofDisputes {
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
