package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/internal/testing/long"
)

// indebted returns a cluster in which the account "c" owes an amount for the returned entry.
func indebted(t *testing.T, version uint32, amount int64) (c *cluster, charge uint64) {
	c = newCluster(t, version)
	c.want(CodeApplied, Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("c"), HasFloor: true, Floor: -amount})
	return c, c.want(CodeApplied, debit("", "c", amount)).Sequence
}

// An hourly allowance pays one charge, with more grants than an entry can name.
func TestRefundReachesAnyNumberOfGrants(t *testing.T) {
	const periods = 3 * MaxParts
	for _, version := range []uint32{Version3, Version4} {
		c, charge := indebted(t, version, periods)
		c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 1, Schedule: hourly, Times: periods}))
		c.advance(2 * periods * hour)
		c.do()
		c.raise(Version4)
		c.refund(charge)
		c.s = reload(t, c.s)
		c.wantBalance("c", 0)
		c.wantBalance("@usd/expired", periods)
		follower := newReplica()
		for i := range c.history {
			if err := follower.follow(&c.history[i]); err != nil {
				t.Fatalf("charged at version %d, entry %d: %v", version, i+1, err)
			}
		}
	}
}

// Each hour's credit is extended, until the grants would leave no room for renewals.
func TestAllowanceRenewsBesideTheMostGrants(t *testing.T) {
	c := newCluster(t, Version4)
	c.open("c", 0)
	c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 1, Schedule: hourly}))
	extension := func() Operation {
		grants, _ := c.s.ActiveGrants([]byte("c"))
		return Operation{Kind: KindExtendGrant, Terms: &Terms{Grant: []byte(grants[0].ID), Lifetime: 90 * day}}
	}
	for range MaxActiveGrants - 1 {
		c.want(CodeApplied, extension())
		c.advance(hour)
	}
	c.want(CodeTooManyGrants, extension())
	c.want(CodeTooManyGrants, allowanceOf("c", AllowanceTerms{Amount: 2, Schedule: hourly, Now: true}))
	c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 2, Schedule: hourly}))
	c.advance(hour)
	c.wantBalance("c", MaxActiveGrants-1+2)
}

func TestRevokedTopUpReturnsToItsSource(t *testing.T) {
	c := newCluster(t, Version4)
	c.open("c", 0)
	c.open("cards", 500)
	c.want(CodeApplied, Operation{
		Kind: KindSetTopUp, Credit: []byte("c"), Debit: []byte("cards"), Amount: 100,
		TopUp: &TopUpFields{Threshold: 20, BackOff: hour, KeyLifetime: day}, Terms: &Terms{Lifetime: day},
	})
	id := c.history[len(c.history)-1].TopUp.ID
	c.want(CodeApplied, Operation{Kind: KindSettleTopUp, TopUp: &TopUpFields{ID: []byte(id), Outcome: OutcomeSucceeded}})
	c.want(CodeApplied, debit("", "c", 30))
	c.s = reload(t, c.s)
	c.want(CodeApplied, revocationOf(id))
	c.wantBalance("cards", 470)
}

// A retry gets the balance after the entries that followed, also when only history remembers it.
func TestAnswerFromHistoryHasTheLastBalance(t *testing.T) {
	c := newCluster(t, Version4)
	c.open("c", 7)
	set := c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 20, Schedule: hourly, Times: 1}))
	c.want(CodeApplied, Operation{ID: []byte("job"), Kind: KindHold, Debit: []byte("c"), Amount: 20, Timeout: day})
	c.advance(hour)
	capture := c.want(CodeApplied, Operation{Kind: KindCapture, Hold: []byte("job"), Amount: 5})
	if set.CreditPosted != 27 || capture.DebitPosted != 7 {
		t.Errorf("posted is %d after the allowance and %d after the capture, want 27 and 7", set.CreditPosted, capture.DebitPosted)
	}
	for _, first := range []Result{set, capture} {
		again := c.s.AnswerOf(&c.history[first.Sequence-1])
		if again.DebitPosted != first.DebitPosted || again.CreditPosted != first.CreditPosted {
			t.Errorf("history answers %s, the first answer was %s", formatResult(&again), formatResult(&first))
		}
	}
}

// withDebts returns a cluster with every field of debts, spans and their entries.
func withDebts(t *testing.T) *cluster {
	c, first := indebted(t, Version4, 40)
	c.want(CodeApplied, grantOf("g", "c", 50, day))
	c.want(CodeApplied, Operation{ID: []byte("h"), Kind: KindHold, Debit: []byte("c"), Amount: 10, Timeout: 2 * day})
	refunded := c.want(CodeApplied, debit("", "c", 7)).Sequence
	c.want(CodeApplied, debit("", "c", 8))
	c.refund(refunded)
	c.advance(day)
	c.want(CodeApplied, Operation{Kind: KindVoid, Hold: []byte("h")})
	c.refund(first)
	c.want(CodeApplied, Operation{Kind: KindTransfer, Debit: []byte("c"), Credit: []byte("a"), Amount: 3})
	c.want(CodeApplied, grantOf("i", "c", 5, day))
	return c
}

// TestDebtGolden holds the records of debts and spans, and the new fields of entries, to what is on
// disks.
func TestDebtGolden(t *testing.T) {
	c := withDebts(t)
	var text strings.Builder
	for _, e := range c.history {
		if x := e.More(); x.DebtEnd != 0 || x.OtherDebt != 0 || x.Later != 0 || e.Kind == EntryDebtPaid {
			// A proposal has an entry's bytes after three of its own, and without the length.
			b := AppendTerms(nil, &Operation{Facts: &Facts{Source: x}})[3:]
			fmt.Fprintf(&text, "extension of kind %d: %x\n", e.Kind, le.AppendUint16(b, uint16(len(b))))
		}
	}
	for _, p := range pagesOf(t, reload(t, c.s)) {
		if p.Table == tableDebts || p.Table == tableSpans || p.Table == tableGrants {
			fmt.Fprintf(&text, "table %d: %x\n", p.Table, bytes.TrimRight(p.Data, "\x00"))
		}
	}
	golden(t, "debt.golden", text.String())
}

// Every byte of the first records is damaged in turn. Rebuild refuses that or accepts it, and never
// panics.
func TestRebuildOfDamagedDebts(t *testing.T) {
	pages, refused := pagesOf(t, withDebts(t).s), 0
	for at := range 2 * debtBytes {
		fresh := New()
		var err error
		for _, p := range pages {
			if int(p.Table) == tableDebts+at/debtBytes {
				p.Data = bytes.Clone(p.Data)
				p.Data[at%debtBytes] = 0xff
			}
			err = errors.Join(err, fresh.Space().Load(p))
		}
		if errors.Join(err, fresh.Space().Loaded(nil)) != nil {
			continue
		}
		if err := fresh.Rebuild(nil); errors.Is(err, ErrState) {
			refused++
		} else if err != nil {
			t.Fatal(err)
		}
	}
	if refused == 0 {
		t.Error("no damage was found")
	}
}

func TestFullestLedger(t *testing.T) {
	c := newCluster(t, Version4)
	c.open("c", never/4)
	if name, share := c.s.FullestLedger(); name != "usd" || share < 0.249 || share > 0.251 {
		t.Errorf("%q has used %g, want a quarter of usd", name, share)
	}
}

// Every member applies a refund before the next operation, so its cost must not grow faster than
// the number of grants that it reaches.
func TestRefundToManyGrantsTakesLinearTimeInBulk(t *testing.T) {
	long.Sweep(t)
	const periods = 30_000
	for _, version := range []uint32{Version3, Version4} {
		c, charge := indebted(t, version, periods)
		c.want(CodeApplied, allowanceOf("c", AllowanceTerms{Amount: 1, Schedule: hourly, Times: periods}))
		c.advance(periods * hour)
		start := cpuTime(t)
		c.do()
		granting := cpuTime(t) - start
		c.raise(Version4)
		start = cpuTime(t)
		c.refund(charge)
		if refunding := cpuTime(t) - start; refunding > 5*granting {
			t.Errorf("charged at version %d: the grants took %s, and the refund %s", version, granting, refunding)
		}
		c.wantBalance("@usd/expired", periods)
	}
}
