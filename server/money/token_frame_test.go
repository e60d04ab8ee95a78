package money

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
	"github.com/ballastdb/ballast/server/servertest/fakes"
)

// tenants is a Store with nothing but a state. Its accounts belong to its ledgers in turn.
type tenants struct {
	Store
	state *ledger.State
}

func (s tenants) ReadIndexed(read func(*ledger.State, uint64)) { read(s.state, 0) }

func tenantAccount(i int) string { return fmt.Sprint("account-", i) }

func newTenants(tb testing.TB, accounts int, ledgers ...string) tenants {
	const now = 1_700_000_000e9
	state, index := ledger.New(), uint64(0)
	var out ledger.Output
	apply := func(op format.Operation) {
		index++
		op.ID, op.Attempt, op.IssuedAt = fmt.Append(nil, index), 1, now
		if state.Apply(index, now, []format.Operation{op}, &out); out.Results[0].Code != format.CodeApplied {
			tb.Fatalf("%+v: %+v", op, out.Results[0])
		}
	}
	for _, name := range ledgers {
		apply(format.Operation{Kind: format.KindCreateLedger, Ledger: []byte(name), Asset: []byte("USD")})
	}
	for i := range accounts {
		apply(format.Operation{Kind: format.KindCreateAccount, Credit: []byte(tenantAccount(i)), Ledger: []byte(ledgers[i%len(ledgers)])})
	}
	return tenants{state: state}
}

func frameOf(tb testing.TB, operations []*ballastv1.Operation) []byte {
	frame, err := proto.Marshal(&ballastv1.SubmitStreamRequest{Operations: operations})
	if err != nil {
		tb.Fatal(err)
	}
	return frame
}

// mixedOperations returns n credits, debits and transfers of the accounts that pick returns.
func mixedOperations(n int, pick func() string) (operations []*ballastv1.Operation) {
	for i := range n {
		switch id := fmt.Sprintf("0190f3c2-7b1e-7000-8000-%012d", i); i % 4 {
		case 0:
			operations = append(operations, fakes.Credit(id, pick(), 1))
		case 1:
			operations = append(operations, fakes.Debit(id, pick(), 1))
		default:
			operations = append(operations, fakes.Op(id, &ballastv1.Transfer{DebitAccount: pick(), CreditAccount: pick(), Amount: 1}))
		}
	}
	return operations
}

// ownsOneByOne is the definition of ownsSimple: it asks for the ledger of each account in turn.
func ownsOneByOne(s *ledger.State, ledgers []string, frame []byte) bool {
	r, err := readStreamRequest(frame)
	if err != nil || checkCount(r.operations.count()) != nil {
		return false
	}
	owns := func(account []byte) bool { return len(account) == 0 || slices.Contains(ledgers, s.LedgerOf(account)) }
	for i := range r.operations.count() {
		var op format.Operation
		if !readSimple(r.operations.at(i), &op) || !owns(op.Debit) || !owns(op.Credit) {
			return false
		}
	}
	return true
}

// tenantLedgers has a name that begins with another, to show a comparison that stops early.
var tenantLedgers = []string{"usd", "eur", "usd2"}

func TestOneStrangerAnywhereInAFrameIsFound(t *testing.T) {
	const accounts = 30_000 // enough to fill lines of the index
	store, rnd := newTenants(t, accounts, tenantLedgers...), rand.New(rand.NewPCG(1, 2))
	own := func() string { return tenantAccount(3*rnd.IntN(accounts/3) + rnd.IntN(2)) }
	passes := func(operations ...*ballastv1.Operation) bool {
		return OwnsSimple(tenantLedgers[:2], store, frameOf(t, operations))
	}
	foreign, unknown := tenantAccount(2), tenantAccount(accounts)
	strangers := []*ballastv1.Operation{fakes.Op("h", &ballastv1.Hold{Account: own(), Amount: 1})}
	for _, account := range []string{foreign, unknown} {
		strangers = append(strangers, fakes.Credit("c", account, 1), fakes.Debit("d", account, 1),
			fakes.Op("t", &ballastv1.Transfer{DebitAccount: account, CreditAccount: own(), Amount: 1}),
			fakes.Op("t", &ballastv1.Transfer{DebitAccount: own(), CreditAccount: account, Amount: 1}))
	}
	for n := 1; n <= 2*ledger.WithinWindow+1; n++ {
		operations := mixedOperations(n, own)
		if !passes(operations...) {
			t.Fatalf("%d operations of the caller's accounts do not pass", n)
		}
		for at := range n {
			for _, stranger := range strangers {
				if passes(slices.Replace(slices.Clone(operations), at, at+1, stranger)...) {
					t.Fatalf("%v passes as operation %d of %d", stranger, at, n)
				}
			}
		}
	}
	for i := range accounts + 1000 {
		if got, want := passes(fakes.Debit("d", tenantAccount(i), 1)), i < accounts && i%3 != 2; got != want {
			t.Fatalf("account %d passes: %v, want %v", i, got, want)
		}
	}
}

func FuzzOwnsSimple(f *testing.F) {
	const accounts = 300
	store, rnd := newTenants(f, accounts, tenantLedgers...), rand.New(rand.NewPCG(3, 4))
	for _, n := range []int{0, 1, ledger.WithinWindow, 2*ledger.WithinWindow + 1} {
		for _, step := range []int{1, 3} {
			frame := frameOf(f, mixedOperations(n, func() string { return tenantAccount(step * rnd.IntN(accounts/3)) }))
			for ledgers := range uint8(1 << len(tenantLedgers)) {
				f.Add(frame, ledgers)
			}
		}
	}
	f.Fuzz(func(t *testing.T, frame []byte, chosen uint8) {
		ledgers := []string{"missing"}
		for i, name := range tenantLedgers {
			if chosen>>i&1 != 0 {
				ledgers = append(ledgers, name)
			}
		}
		if got, want := OwnsSimple(ledgers, store, frame), ownsOneByOne(store.state, ledgers, frame); got != want {
			t.Fatalf("the frame passes for %v: %v, want %v", ledgers, got, want)
		}
	})
}

// BenchmarkTokenCheck measures the check of a token's ledger, for each operation of a request.
func BenchmarkTokenCheck(b *testing.B) {
	for _, accounts := range []int{10_000, 1_000_000} {
		b.Run(fmt.Sprint(accounts, "-accounts"), func(b *testing.B) {
			store, rnd := newTenants(b, accounts, "usd"), rand.New(rand.NewPCG(5, 6))
			for _, n := range []int{1, 1000} {
				frames := make([][]byte, 200_000/n) // too many accounts for the processor's cache
				for i := range frames {
					frames[i] = frameOf(b, mixedOperations(n, func() string { return tenantAccount(rnd.IntN(accounts)) }))
				}
				b.Run(fmt.Sprint(n, "-operations"), func(b *testing.B) {
					check := ledgerCheck{ledgers: []string{"usd"}, store: store}
					b.ReportAllocs()
					for i := 0; b.Loop(); i++ {
						if !check.ownsSimple(frames[i%len(frames)]) {
							b.Fatal("the frame does not pass")
						}
					}
					b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*n), "ns/operation")
				})
			}
		})
	}
}
