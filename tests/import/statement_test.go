package importtest

import (
	"fmt"
	"strings"
	"testing"
)

func TestStatementOfAClosedPeriodIsWhole(t *testing.T) {
	t.Parallel()
	s := openLabelShop(t)
	rows := "id,account,kind,amount\n"
	for i := range 250 {
		rows += fmt.Sprintf("%d,ann,credit,1.00\n", i)
	}
	s.load(0, s.file(rows), "--create-accounts")
	for flags, want := range map[string]int{"--until 2200-01-01": 250, "--until 2200-01-01 --limit 7": 7, "": 100} {
		out := s.must(strings.Fields("statement ann -o csv --from 2020-01-01 " + flags)...)
		if got := strings.Count(out, ",credit,"); got != want {
			t.Errorf("%q: %d credits, want %d", flags, got, want)
		}
	}
}
