package opinfo

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func TestEveryRefusalHasARow(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/results.md")
	if err != nil {
		t.Fatal(err)
	}
	for number, name := range ballastv1.ResultCode_name {
		code := ballastv1.ResultCode(number)
		if code <= ballastv1.ResultCode_RESULT_CODE_APPLIED {
			continue
		}
		row := refusals[code]
		_, anchor, _ := strings.Cut(RefusalPage(CodeName(code)), "#")
		start := fmt.Sprintf(`| %d | <a id=%q></a>%s |`, number, anchor, strings.ToUpper(CodeName(code)))
		line := regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(start) + `.*\| (.+) \|$`).FindSubmatch(page)
		switch {
		case row.Cause == "":
			t.Errorf("%s needs a row with a cause in refusals.go", name)
		case line == nil:
			t.Errorf("%s needs a line in docs/reference/results.md that begins with %s", name, start)
		case row.Transient() == (string(line[1]) == "no"):
			t.Errorf("can a retry help after %s? The manual says %q, and the row says %v", name, line[1], row.Transient())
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
