package ledger

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

// callerStory applies operations in the names of callers, and keeps their entries.
type callerStory struct {
	testing.TB
	state   *State
	now     int64
	entries []byte
}

// newCallerStory has the ledger usd with the account alice. It keeps no entries of these.
func newCallerStory(t testing.TB, version uint32) *callerStory {
	s := &callerStory{TB: t, state: New(), now: storyStart}
	s.state.RaiseVersion(1, s.now, version)
	s.apply("cert:admin", "usd", Operation{Kind: KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD")})
	s.apply("cert:admin", "alice", Operation{Kind: KindCreateAccount, Ledger: []byte("usd"), Credit: []byte("alice")})
	s.entries = nil
	return s
}

func (s *callerStory) apply(caller, id string, op Operation) Result {
	s.Helper()
	op.Caller, op.ID = []byte(caller), []byte(id)
	op.Attempt, op.IssuedAt, op.Searched = 1, s.now, s.now
	var out Output
	s.state.Apply(s.state.index+1, s.now, []Operation{op}, &out)
	if out.Results[0].Code != CodeApplied {
		s.Fatalf("%s: %s", id, formatResult(&out.Results[0]))
	}
	s.entries = append(s.entries, out.Entries...)
	return out.Results[0]
}

// callers returns the kind and the caller of each entry.
func (s *callerStory) callers() (lines []string) {
	s.Helper()
	for b := s.entries; len(b) > 0; {
		e, n, err := DecodeEntry(b)
		if err != nil {
			s.Fatal(err)
		}
		lines = append(lines, byCaller(e.Kind, string(e.Caller)))
		b = b[n:]
	}
	return lines
}

func byCaller(kind EntryKind, caller string) string {
	return fmt.Sprintf("kind %d by %q", kind, caller)
}

func creditOfAlice() Operation {
	return Operation{Kind: KindCredit, Credit: []byte("alice"), Amount: 100}
}

func holdOfAlice() Operation {
	return Operation{Kind: KindHold, Debit: []byte("alice"), Amount: 1, Timeout: hour}
}

// entriesWithCallers has a caller alone, beside a fingerprint, and beside an extension.
func entriesWithCallers(t testing.TB) []byte {
	s := newCallerStory(t, Version4)
	s.apply("token:shop", "5f3c1b1e-0a1b-4c3d-8e9f-001122334455", creditOfAlice())
	s.apply("console:anna", "hold", holdOfAlice())
	s.now += day
	s.apply(strings.Repeat("c", MaxCallerLen), "debt", Operation{
		Kind: KindSetLimits, Credit: []byte("alice"), Terms: &Terms{HasDebtLimit: true, DebtLimit: 50},
	})
	return s.entries
}

// TestCallerGolden holds entries of version 4 to what is on disks.
func TestCallerGolden(t *testing.T) {
	var text strings.Builder
	for b := entriesWithCallers(t); len(b) > 0; {
		e, n, err := DecodeEntry(b)
		if err != nil || b[2] != 4 {
			t.Fatalf("version %d: %v", b[2], err)
		}
		fmt.Fprintf(&text, "%s: %x\n", byCaller(e.Kind, string(e.Caller)), b[:n])
		b = b[n:]
	}
	golden(t, "caller.golden", text.String())
}

// TestTimeDoesNotBorrowACaller: the operation that happens to come next may be another tenant's.
func TestTimeDoesNotBorrowACaller(t *testing.T) {
	s := newCallerStory(t, Version4)
	s.apply("token:acme", "allowance", allowanceOf("alice", AllowanceTerms{Amount: 100, Period: PeriodDay, Zone: "UTC"}))
	s.apply("token:acme", "hold", holdOfAlice())
	s.entries = nil
	s.now += day
	s.apply("token:other", "eur", Operation{Kind: KindCreateLedger, Ledger: []byte("eur"), Asset: []byte("EUR")})
	want := []string{
		byCaller(EntryHoldExpired, "system"), byCaller(EntryGrantExpired, "system"), byCaller(EntryAllowanceGranted, "system"),
		byCaller(EntryLedgerCreated, "token:other"),
	}
	if got := s.callers(); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestNoticeHasTheCallerOfItsOperation(t *testing.T) {
	s := newCallerStory(t, Version4)
	s.apply("cert:admin", "credit", creditOfAlice())
	s.apply("cert:admin", "low", Operation{Kind: KindSetLowBalance, Credit: []byte("alice"), Amount: 50})
	s.apply("cert:admin", "policy", Operation{
		Kind: KindSetTopUp, Credit: []byte("alice"), Amount: 30, TopUp: &TopUpFields{Threshold: 50, BackOff: hour, KeyLifetime: hour},
	})
	s.entries = nil
	s.apply("token:shop", "debit", Operation{Kind: KindDebit, Debit: []byte("alice"), Amount: 60})
	want := []string{byCaller(EntryDebit, "token:shop"), byCaller(EntryLowBalance, "token:shop"), byCaller(EntryTopUpOpened, "system")}
	if got := s.callers(); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestRetryByAnotherCallerIsARetry(t *testing.T) {
	for _, op := range []Operation{creditOfAlice(), holdOfAlice()} { // without and with a fingerprint
		s := newCallerStory(t, Version4)
		s.apply("cert:admin", "money", creditOfAlice())
		s.entries = nil
		first := s.apply("token:old", "id", op)
		if again := s.apply("token:new", "id", op); !again.Replayed || again.Sequence != first.Sequence {
			t.Errorf("kind %d: the retry is answered %s", op.Kind, formatResult(&again))
		}
		if got, want := s.callers(), []string{byCaller(op.Kind.Entry(), "token:old")}; !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestCallersBeginWithVersion4(t *testing.T) {
	s := newCallerStory(t, Version3)
	s.apply("token:shop", "credit", creditOfAlice())
	s.apply("token:shop", "hold", holdOfAlice())
	s.now += day
	s.apply("token:shop", "later", creditOfAlice())
	s.state.RaiseVersion(s.state.index+1, s.now, Version4)
	s.apply("", "on its way", creditOfAlice())
	want := []string{
		byCaller(EntryCredit, ""), byCaller(EntryHoldCreated, ""), byCaller(EntryHoldExpired, ""), byCaller(EntryCredit, ""),
		byCaller(EntryCredit, "unknown"),
	}
	if got := s.callers(); !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestDamagedCallerIsCorrupt(t *testing.T) {
	b := entriesWithCallers(t)
	n, _ := EntryLen(b)
	if want := 96 + len("token:shop") + 1; n != want {
		t.Errorf("a credit with a UUID takes %d bytes, want %d", n, want)
	}
	const version, flags = 2, 4 // places in the entry
	const linkBytes, entryHasCaller = 8, 1 << 7
	length := n - linkBytes - 1
	for _, change := range [][2]int{
		{version, 1}, {version, 3}, {flags, int(b[flags] &^ entryHasCaller)}, {length, 0}, {length, 9}, {length, 81},
	} {
		damaged := bytes.Clone(b[:n])
		damaged[change[0]] = byte(change[1])
		if _, _, err := DecodeEntry(damaged); !errors.Is(err, ErrEntryCorrupt) {
			t.Errorf("byte %d set to %d: %v", change[0], change[1], err)
		}
	}
}

func TestCallerCostsNoAllocation(t *testing.T) {
	s := newCallerStory(t, Version4)
	ops, out := []Operation{creditOfAlice()}, Output{}
	op := &ops[0]
	op.Caller, op.ID = []byte("token:shop"), make([]byte, 16)
	op.UUID, op.Attempt, op.IssuedAt, op.Searched = true, 1, s.now, s.now
	allocations := testing.AllocsPerRun(200, func() {
		op.ID[15]++
		s.state.Apply(s.state.index+1, s.now, ops, &out)
	})
	if allocations != 0 || !bytes.Contains(out.Entries, op.Caller) {
		t.Errorf("%v allocations for the entry %q, want none", allocations, out.Entries)
	}
}
