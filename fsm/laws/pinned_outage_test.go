package laws

import (
	"fmt"
	"slices"
	"time"

	"github.com/ballastdb/ballast/fsm/format"
)

// script plays calls without a judge, which would take long over thousands of entries.
type script struct {
	*run
	ids generator
}

func newScript(version uint32) *script {
	s := &script{run: newRun(version)}
	s.send(format.Operation{Kind: format.KindCreateLedger, Ledger: []byte("usd"), Asset: []byte("USD"), Scale: 2})
	return s
}

// send applies operations in one call, each as a request of its own.
func (s *script) send(ops ...format.Operation) []format.Result {
	var resolved []format.Operation
	for _, op := range ops {
		op.ID = s.ids.id()
		resolved = append(resolved, s.resolve(&action{Operation: op, account: string(op.Credit)}))
	}
	return s.call(call{ops: resolved})
}

// must applies operations that have to take effect.
func (s *script) must(ops ...format.Operation) {
	for i, result := range s.send(ops...) {
		if result.Code != format.CodeApplied {
			panic(fmt.Sprintf("%+v got %+v", ops[i], result))
		}
	}
}

func (s *script) open(name string, balance int64) []byte {
	id := []byte(name)
	s.must(format.Operation{Kind: format.KindCreateAccount, Ledger: []byte("usd"), Credit: id},
		format.Operation{Kind: format.KindCredit, Credit: id, Amount: balance})
	return id
}

// openHourly opens an account that gets two entries for each hour of an outage.
func (s *script) openHourly(name string) []byte {
	id := s.open(name, 100)
	hourly := &format.AllowanceTerms{Amount: 20, Period: format.PeriodFixed, Length: int64(time.Hour)}
	s.must(format.Operation{Kind: format.KindSetAllowance, Credit: id, Terms: &format.Terms{Allowance: hourly}})
	return id
}

func (s *script) hold(account []byte, count int, timeout time.Duration) {
	one := format.Operation{Kind: format.KindHold, Debit: account, Amount: 1, Timeout: int64(timeout)}
	for ops := range slices.Chunk(slices.Repeat([]format.Operation{one}, count), 1000) {
		s.must(ops...)
	}
}

// playOutage stops a cluster for 90 days, and then keeps it busy until it has caught up. The calls
// use up each stage of the budget in ledger/work.go: that of holds, that of policies, that of long
// catch-ups, and that of short ones.
func playOutage(version uint32) *run {
	s := newScript(version)
	var needed [][]byte // the accounts that each call debits
	for i := range 3 {
		s.hold(s.openHourly(fmt.Sprint("holder-", i)), 1+i, 2*time.Hour)

		id := s.openHourly(fmt.Sprint("cardholder-", i))
		policy := cardPolicy(3*time.Hour, "card-1")
		policy.Credit = id
		s.must(policy)
		decline := settlement(format.OutcomeDeclined)
		decline.ID = s.ids.id()
		s.call(call{ops: []format.Operation{s.resolve(&action{Operation: decline, account: string(id)})}})

		needed = append(needed, s.openHourly(fmt.Sprint("large-", i)))
	}
	// These have single entries, so that a budget that differs by one ends elsewhere.
	crowded := s.open("crowded", 5000)
	s.hold(crowded, 2500, 3*time.Hour)
	needed = slices.Insert(needed, 0, crowded)
	for i := range 80 {
		id := s.open(fmt.Sprint("small-", i), 100)
		s.hold(id, 1+i%40, 4*time.Hour)
		needed = append(needed, id)
	}

	s.now += int64(90 * day)
	var debits []format.Operation
	for _, id := range needed {
		debits = append(debits, format.Operation{Kind: format.KindDebit, Debit: id, Amount: 1})
	}
	for at, isDue := s.state.NextDue(); isDue && at <= s.now; at, isDue = s.state.NextDue() {
		s.send(debits...)
	}
	return s.run
}
