package fsm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/testing/long"
	"github.com/ballastdb/ballast/internal/vfs"
)

// backlog is a state machine with more accounts than a call with operations catches up. They have
// allowances with different periods, and some have keys whose holds expire.
type backlog struct {
	*script
	t       *testing.T
	f       *FSM
	applied int
	keys    []string
}

const (
	minute          = int64(time.Minute)
	backlogAccounts = 150
)

func newBacklog(t *testing.T) *backlog {
	b := &backlog{script: newScript(1), t: t, f: openOn(t, vfs.NewMem())}
	b.command(proposal.EncodeRaiseVersion(b.now, 1, format.Version3))
	b.now++
	var ops []format.Operation
	for i := range backlogAccounts {
		open := b.openAccount()
		periods := format.Schedule{Period: format.PeriodFixed, Length: (60 + int64(i%7)*10) * minute}
		terms := format.AllowanceTerms{Amount: 100, Schedule: periods, Rollover: int64(i%3) * 70, Times: uint32(i % 4)}
		ops = append(ops, open, format.Operation{Kind: format.KindSetAllowance, Credit: open.Credit, Terms: &format.Terms{Allowance: &terms}})
		if i%10 == 0 {
			key := fmt.Sprint("key-", i)
			b.keys = append(b.keys, key)
			ops = append(ops, format.Operation{Kind: format.KindCreateAccount, Credit: []byte(key), Terms: &format.Terms{Parent: open.Credit}},
				format.Operation{Kind: format.KindHold, Debit: []byte(key), Amount: 30, Timeout: 50 * minute})
		}
	}
	b.call(ops...)
	return b
}

func (b *backlog) call(ops ...format.Operation) {
	builder := proposal.NewBuilder(format.Version3)
	for i := range ops {
		b.ids++
		op := &ops[i]
		op.ID, op.Attempt, op.IssuedAt, op.Searched = fmt.Appendf(nil, "operation-%d", b.ids), 1, b.now, b.now
		must(b.t, builder.Add(proposal.AppendOperation(nil, op), 1))
	}
	b.command(builder.Finish(b.now))
	b.deliver()
}

func (b *backlog) deliver() {
	b.f.ApplyBatch(b.logs[b.applied:])
	b.applied = len(b.logs)
}

func (b *backlog) pay() {
	b.call(format.Operation{Kind: format.KindDebit, Debit: b.account(), Amount: 1 + b.rng.Int64N(100)})
}

func (b *backlog) due() (due bool) {
	b.f.ReadIndexed(func(s *ledger.State, _ uint64) { due = s.HasDue() })
	return due
}

// pastRead is a past balance as it was answered at some time.
type pastRead struct {
	account    string
	at, posted int64
}

var systemAccounts = []string{"@usd/credits", "@usd/debits", "@usd/expired"}

// A past balance is the sum of the entries that count by its time, even if they were not written
// when it was read.
func TestPastGoesByTheDueInstantInBulk(t *testing.T) {
	long.Sweep(t)
	b := newBacklog(t)
	start, inBacklog := b.now, 0
	var reads []pastRead
	for range 24 {
		b.now += []int64{0, 1, 10 * minute, 130 * minute}[b.rng.IntN(4)]
		if b.pay(); b.due() {
			inBacklog++
		}
		for range 40 {
			id, at := string(b.account()), b.instantSince(start)
			got, err := b.f.BalanceAt(t.Context(), []byte(id), at)
			if must(t, err); got.Final {
				reads = append(reads, pastRead{id, at, got.Posted})
			}
		}
	}
	if inBacklog < 4 {
		t.Fatalf("only %d calls left a backlog", inBacklog)
	}
	for b.due() {
		b.pay()
	}
	all, err := readFeed(t, b.f, 0, 1<<20)
	must(t, err)
	for range 60 {
		for at, i := b.instantSince(start), 0; i < len(systemAccounts); i++ {
			got, err := b.f.BalanceAt(t.Context(), []byte(systemAccounts[i]), at)
			must(t, err)
			reads = append(reads, pastRead{systemAccounts[i], at, got.Posted})
		}
	}
	for _, r := range reads {
		if want := postedBy(all, r.account, r.at); r.posted != want {
			t.Errorf("%s had %d after %s, want %d", r.account, r.posted, time.Duration(r.at-start), want)
		}
	}
	for _, id := range slices.Concat(b.keys, b.accounts[4:40], systemAccounts, systemAccounts, systemAccounts) {
		for range 4 {
			b.compareStatement(all, StatementQuery{Account: []byte(id), From: b.instantSince(start), Forward: true, Limit: 50})
			b.compareStatement(all, StatementQuery{Account: []byte(id), Until: b.instantSince(start), Limit: 50})
		}
	}
}

// instantSince returns an instant up to now, often one at which something was due.
func (b *backlog) instantSince(start int64) int64 {
	return max(start, start+b.rng.Int64N((b.now-start)/(10*minute)+1)*10*minute-b.rng.Int64N(2))
}

func postedBy(all []StatementEntry, id string, at int64) (posted int64) {
	for i := range all {
		switch e := &all[i]; {
		case !e.HasDebit || e.EffectiveTime() > at:
		case e.DebitAccount == id:
			posted -= e.Amount
		case e.CreditAccount == id:
			posted += e.Amount
		}
	}
	return posted
}

func (b *backlog) compareStatement(all []StatementEntry, q StatementQuery) {
	var got, want []uint64
	for i := range all {
		e, id := &all[i], string(q.Account)
		concerns := e.DebitAccount == id || e.CreditAccount == id || slices.Contains(e.Spenders, id)
		if at := e.EffectiveTime(); concerns && at >= q.From && (q.Until == 0 || at < q.Until) {
			want = append(want, e.Sequence)
		}
	}
	for page := q; ; {
		st, err := b.f.Statement(b.t.Context(), page)
		must(b.t, err)
		for i := range st.Entries {
			got = append(got, st.Entries[i].Sequence)
		}
		if st.Next == 0 {
			break
		}
		if len(st.Entries) == 0 {
			b.t.Errorf("%s from %d until %d: an empty page is not the last", q.Account, q.From, q.Until)
		}
		if q.Forward {
			page.After = st.Next
		} else {
			page.Before = st.Next
		}
	}
	if slices.Sort(got); !slices.Equal(got, want) {
		b.t.Errorf("%s from %d until %d: %d, want %d", q.Account, q.From, q.Until, got, want)
	}
}

// After a jump of the clock, ann's back-off is over, and her allowance has ended without an entry.
// Her top-up must not hide the grants that ended later in that jump, her own or another's.
func TestPastHasExpiriesBehindATopUp(t *testing.T) {
	const hour = 60 * minute
	for _, version := range []uint32{format.Version3, format.Version4} {
		for _, owner := range []string{"ann", "bob"} {
			t.Run(fmt.Sprintf("version %d, grant of %s", version, owner), func(t *testing.T) {
				b := &backlog{script: newScript(1), t: t, f: openOn(t, vfs.NewMem())}
				b.command(proposal.EncodeRaiseVersion(b.now, 1, version))
				b.now++
				ann, start := []byte("ann"), b.now
				once := format.AllowanceTerms{Amount: 5, Period: format.PeriodFixed, Length: 24 * hour, Times: 1}
				policy := format.TopUpFields{Threshold: 10, BackOff: 48 * hour, KeyLifetime: hour}
				b.call(
					format.Operation{Kind: format.KindCreateAccount, Credit: ann, Ledger: []byte("usd")},
					format.Operation{Kind: format.KindCreateAccount, Credit: []byte("bob"), Ledger: []byte("usd")},
					format.Operation{Kind: format.KindSetAllowance, Credit: ann, Terms: &format.Terms{Allowance: &once}},
					format.Operation{Kind: format.KindDebit, Debit: ann, Amount: 5},
					format.Operation{Kind: format.KindSetTopUp, Credit: ann, Amount: 20, TopUp: &policy},
				)
				declined := format.TopUpFields{Outcome: format.OutcomeDeclined}
				b.f.Read(func(s *ledger.State) { declined.ID = []byte(s.DueTopUps(b.now, 1)[0]) })
				b.call(
					format.Operation{Kind: format.KindSettleTopUp, TopUp: &declined},
					format.Operation{Kind: format.KindGrant, Credit: []byte(owner), Amount: 7, Terms: &format.Terms{Lifetime: 36 * hour}},
				)
				b.now += 72 * hour
				b.call(format.Operation{Kind: format.KindCredit, Credit: []byte("bob"), Amount: 1})

				all, err := readFeed(t, b.f, 0, 1<<20)
				must(t, err)
				for id, want := range map[string]int64{"@usd/expired": 7, owner: 0} {
					got, err := b.f.BalanceAt(t.Context(), []byte(id), start+48*hour)
					if must(t, err); !got.Final || got.Posted != want {
						t.Errorf("%s had %d after two days (final: %t), want %d", id, got.Posted, got.Final, want)
					}
				}
				b.compareStatement(all, StatementQuery{Account: []byte("@usd/expired"), Until: start + 48*hour, Limit: 50})
			})
		}
	}
}

// Readers begin in the middle of a backlog, and go on while it is written.
func TestPastSumsToZeroDuringABacklogInBulk(t *testing.T) {
	long.Sweep(t)
	b := newBacklog(t)
	start := b.now
	b.now += 200 * minute
	b.pay()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := b.f.BalanceAt(ended, []byte("@usd/expired"), b.now-1); err == nil {
		t.Error("a system account did not wait for its entries")
	}
	if _, err := b.f.PinAccounts(1 << 20); !errors.Is(err, ErrDue) {
		t.Fatalf("an export during a backlog: %v", err)
	}
	var readers sync.WaitGroup
	for seed := range uint64(6) {
		ids, at := slices.Concat(b.accounts, b.keys, systemAccounts), start+(50+int64(seed)*30)*minute-1
		rand.New(rand.NewPCG(seed, 1)).Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
		readers.Go(func() {
			sum := int64(0)
			for _, id := range ids {
				got, err := b.f.BalanceAt(t.Context(), []byte(id), at)
				if sum += got.Posted; err != nil {
					t.Error(err)
				}
			}
			if sum != 0 {
				t.Errorf("after %s the accounts sum to %d", time.Duration(at-start), sum)
			}
		})
	}
	for b.due() {
		b.now++
		b.pay()
	}
	readers.Wait()
}

// Reads have shown what is due by the old rules, so the new rules must not write it.
func TestVersionIsRaisedWhenNothingIsDue(t *testing.T) {
	b := newBacklog(t)
	b.now += 200 * minute
	raise := func() error {
		b.command(proposal.EncodeRaiseVersion(b.now, format.Version3, format.Version4))
		b.applied++
		return b.f.Apply(b.logs[b.applied-1]).(*Response).Err
	}
	if err := raise(); !errors.Is(err, ErrEntriesDue) || b.f.ClusterVersion() != format.Version3 {
		t.Fatalf("with entries due: %v, version %d", err, b.f.ClusterVersion())
	}
	for range backlogAccounts {
		b.command(proposal.EncodeTick(b.now, format.Version3))
	}
	b.deliver()
	if err := raise(); err != nil || b.f.ClusterVersion() != format.Version4 {
		t.Fatalf("with all entries written: %v, version %d", err, b.f.ClusterVersion())
	}
}
