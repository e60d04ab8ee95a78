package ledger

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	. "github.com/ballastdb/ballast/fsm/format"
	"github.com/ballastdb/ballast/fsm/ledger/internal/ids"
)

// applyEach applies one operation for each of bank's accounts, in proposals of 1,000.
func applyEach(b testing.TB, s *State, accounts int, prefix string, operation func(account []byte) Operation) {
	var out Output
	for from := 0; from < accounts; from += 1000 {
		var ops []Operation
		for i := from; i < min(accounts, from+1000); i++ {
			op := operation(fmt.Appendf(nil, "account-%08d", i))
			op.ID, op.Attempt, op.IssuedAt, op.Searched = fmt.Appendf(nil, "%s-%d", prefix, i), 1, s.LogTime(), s.LogTime()+1
			ops = append(ops, op)
		}
		if s.Apply(s.index+1, s.LogTime(), ops, &out); out.Results[0].Code != CodeApplied {
			b.Fatalf("%s: %+v", ops[0].ID, out.Results[0])
		}
	}
}

// lastingBytes returns the memory that the state takes, without what its remembered ids take.
func lastingBytes(s *State) float64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return float64(m.HeapAlloc) - float64(s.RememberedIDs()*ids.RecordBytes) - float64(s.ids.Size().IndexBytes)
}

// BenchmarkMemoryOfGrants reports the bytes that an account's first grant takes, and each further
// one.
func BenchmarkMemoryOfGrants(b *testing.B) {
	const accounts = 200_000
	for b.Loop() {
		s := bank(b, accounts)
		s.RaiseVersion(s.index+1, benchStart, Version3)
		var sizes [4]float64
		sizes[0] = lastingBytes(s)
		for n := 1; n < len(sizes); n++ {
			applyEach(b, s, accounts, fmt.Sprint("grant", n), func(account []byte) Operation {
				return Operation{Kind: KindGrant, Credit: account, Amount: 100, Terms: &Terms{Lifetime: int64(time.Hour)}}
			})
			sizes[n] = lastingBytes(s)
		}
		b.ReportMetric((sizes[1]-sizes[0])/accounts, "B/first-grant")
		b.ReportMetric((sizes[3]-sizes[1])/accounts/2, "B/further-grant")
	}
}

// BenchmarkRenewal reports what it costs to let one account's grant expire and to renew it.
func BenchmarkRenewal(b *testing.B) {
	const accounts = 50_000
	s, out := bank(b, accounts), Output{}
	s.RaiseVersion(s.index+1, benchStart, Version3)
	hourly := &Terms{Allowance: &AllowanceTerms{Amount: 100, Period: PeriodFixed, Length: int64(time.Hour)}}
	applyEach(b, s, accounts, "allowance", func(account []byte) Operation {
		return Operation{Kind: KindSetAllowance, Credit: account, Terms: hourly}
	})
	renewed := 0
	for b.Loop() {
		now := s.LogTime()
		if !s.HasDue() {
			now += int64(time.Hour)
		}
		s.Apply(s.index+1, now, nil, &out)
		renewed += len(out.Hashes) / 2
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(renewed), "ns/account")
}
