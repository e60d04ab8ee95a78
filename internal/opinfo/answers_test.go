package opinfo

import (
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestEveryRefusalHasARow(t *testing.T) {
	for number, name := range ballastv1.ResultCode_name {
		if code := ballastv1.ResultCode(number); code > ballastv1.ResultCode_RESULT_CODE_APPLIED && refusals[code].Cause == "" {
			t.Errorf("%s needs a row with a cause in refusals.go", name)
		}
	}
}

func TestEveryKindOfEntryHasARow(t *testing.T) {
	for number, name := range ballastv1.EntryKind_name {
		if _, found := entryKinds[ballastv1.EntryKind(number)]; !found && number != 0 {
			t.Errorf("%s needs a row in entries.go", name)
		}
	}
}

func BenchmarkNeedOfDebit(b *testing.B) {
	op := &ballastv1.Operation{Kind: &ballastv1.Operation_Debit{Debit: &ballastv1.Debit{Account: "alice", Amount: 1}}}
	b.ReportAllocs()
	for b.Loop() {
		NeedOfOperation(op)
	}
}
