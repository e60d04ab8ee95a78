package ledger

import (
	"fmt"
	"runtime"
	"testing"

	. "github.com/ballastdb/ballast/fsm/format"
)

// signUps makes customers with an e-mail address and a trial that has lapsed. Three in a hundred
// have also had a plan for two years, and have bought a pack in each month.
func signUps(b testing.TB, customers int) *State {
	s, payers := bank(b, customers), customers*3/100
	s.RaiseVersion(s.index+1, benchStart, Version12)
	applyEach(b, s, customers, "label", func(account []byte) Operation {
		return Operation{Kind: KindSetLabels, Credit: account, Terms: &Terms{Labels: labelsIn(fmt.Sprintf("email=%s@example.com", account))}}
	})
	applyEach(b, s, customers, "trial", func(account []byte) Operation {
		return Operation{Kind: KindGrant, Credit: account, Amount: 500, Terms: &Terms{Free: true, Lifetime: 14 * day}}
	})
	plan := &AllowanceTerms{Amount: 2000, Period: PeriodFixed, Length: 30 * day}
	applyEach(b, s, payers, "plan", func(account []byte) Operation {
		return Operation{Kind: KindSetAllowance, Credit: account, Terms: &Terms{Allowance: plan, HasPrice: true, Price: 1600}}
	})
	var out Output
	for month := range 24 {
		applyEach(b, s, payers, fmt.Sprint("pack", month), func(account []byte) Operation {
			return Operation{Kind: KindGrant, Credit: account, Amount: 5000, Terms: &Terms{Lifetime: 365 * day, HasPrice: true, Price: 4000}}
		})
		applyEach(b, s, payers, fmt.Sprint("usage", month), func(account []byte) Operation {
			return Operation{Kind: KindDebit, Debit: account, Amount: 6500}
		})
		now := s.LogTime() + 30*day
		for s.LogTime() < now || s.HasDue() {
			s.Apply(s.index+1, now, nil, &out)
		}
	}
	return s
}

// BenchmarkRestart loads the pages of 100,000 sign-ups, checks them, and derives their indexes.
func BenchmarkRestart(b *testing.B) {
	const customers = 100_000
	pages := pagesOf(b, signUps(b, customers))
	runtime.GC()
	b.ReportAllocs()
	cpu := cpuTime(b)
	for b.Loop() {
		s := New()
		for _, p := range pages {
			if err := s.Space().Load(p); err != nil {
				b.Fatal(err)
			}
		}
		if err := s.Space().Loaded(nil); err != nil {
			b.Fatal(err)
		}
		if err := s.Rebuild(nil); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(cpuTime(b)-cpu)/float64(b.N)/customers, "cpu-ns/customer")
}
