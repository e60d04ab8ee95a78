package fsm

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger"
	"github.com/ballastdb/ballast/fsm/proposal"
	"github.com/ballastdb/ballast/internal/vfs"
)

const manyCustomers = 20_000

// withCustomers returns a state machine with many customers. equip gets the operation that creates
// a customer's account, and returns all operations for that customer.
func withCustomers(t *testing.T, equip func(create format.Operation) []format.Operation) *FSM {
	t.Helper()
	s := newScript(1)
	s.command(proposal.EncodeRaiseVersion(s.now, 1, format.Version10))
	s.now++
	for range manyCustomers / 100 {
		var ops []format.Operation
		for range 100 {
			ops = append(ops, equip(s.openAccount())...)
		}
		for i := range ops {
			ops[i].Searched = s.now
		}
		s.operationsOf(format.Version10, ops...)
	}
	f := openOn(t, vfs.NewMem())
	f.ApplyBatch(s.logs)
	return f
}

// withKey gives a customer a subaccount with a monthly cap.
func withKey(create format.Operation) []format.Operation {
	key := fmt.Append(nil, "key-of-", string(create.Credit))
	monthly := format.CalendarCap{Period: format.PeriodMonth, Limit: 500}
	return []format.Operation{
		create,
		{Kind: format.KindCreateAccount, Credit: key, Terms: &format.Terms{Parent: create.Credit}},
		{Kind: format.KindSetVelocity, Credit: key, Terms: &format.Terms{Caps: []format.CalendarCap{monthly}}},
	}
}

func liveHeap() uint64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

// memoryOfRead reads all accounts. It returns the last one, and the growth of the heap by then.
func memoryOfRead(t *testing.T, f *FSM) (last ledger.Account, grown uint64) {
	t.Helper()
	before := liveHeap()
	accounts := pinnedNow(t, f, 1<<30)
	defer accounts.Close(nil)
	must(t, accounts.Each(func(a *ledger.Account) error {
		if uint64(a.Slot) == accounts.Count()-1 {
			last, grown = *a, max(liveHeap(), before)-before
		}
		return nil
	}))
	return last, grown
}

func skipAccount(*ledger.Account) error { return nil }

// Labels may be most of the state, and a full member has no room for a copy of them.
func TestReadOfAccountsDoesNotCopyAllLabels(t *testing.T) {
	labels := format.NewLabels(map[string]string{"address": strings.Repeat("x", 200)})
	f := withCustomers(t, func(create format.Operation) []format.Operation {
		create.Terms = &format.Terms{Labels: labels}
		return []format.Operation{create}
	})
	_, state := f.Footprint()
	f.LimitCopies(state / 4)
	last, grown := memoryOfRead(t, f)
	t.Logf("the read took %d bytes beside a state of %d", grown, state)
	if string(last.Labels) != string(labels) || grown > state/16 {
		t.Errorf("the read took %d bytes beside a state of %d, and ended with %+v", grown, state, last)
	}
}

// What reads collect about caps and parents counts against the limit, at about its real size.
func TestReadsOfAccountsShareTheLimit(t *testing.T) {
	f := withCustomers(t, withKey)
	last, grown := memoryOfRead(t, f)
	_, state := f.Footprint()
	t.Logf("the read took %d bytes beside a state of %d", grown, state)
	if last.Parent == "" || len(last.CalendarCaps) != 1 {
		t.Fatalf("the last account is %+v", last)
	}

	f.LimitCopies(grown * 3 / 4)
	if err := pinnedNow(t, f, 1<<30).Each(skipAccount); !errors.Is(err, ErrNoMemory) {
		t.Errorf("a read that does not fit ended with %v", err)
	}

	f.LimitCopies(grown * 3 / 2)
	first := pinnedNow(t, f, 1<<30)
	must(t, first.Each(skipAccount))
	if err := pinnedNow(t, f, 1<<30).Each(skipAccount); !errors.Is(err, ErrNoMemory) {
		t.Errorf("a second read beside the first ended with %v", err)
	}
	first.Close(nil)
	must(t, pinnedNow(t, f, 1<<30).Each(skipAccount))
}

// A caller may stop reading for a minute, and every account can change in that time.
func TestStalledReadKeepsNoCopiesBeyondTheLimit(t *testing.T) {
	s := newSweep(t, sweepLimit)
	s.mark.Release()
	accounts := pinnedNow(t, s.FSM, 1<<30)
	if _, most := s.applyEach(t); most > sweepLimit {
		t.Errorf("the copies took %d bytes", most)
	}
	if err := accounts.Each(skipAccount); !errors.Is(err, ErrOutrun) {
		t.Errorf("the read ended with %v", err)
	}
}
