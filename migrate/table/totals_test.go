package table

import (
	"strings"
	"testing"
)

func FuzzTotals(f *testing.F) {
	f.Add("1,a,5,\n2,b,,-1e3\nSubtotal,,5,1000\n,EU Total,0\n\n3,Total:,7,7\n(3 rows)\n")
	f.Add(",Total,1,\n,Total,2,\n\"\n")
	f.Fuzz(func(t *testing.T, rows string) {
		in, err := Open(t.Context(), "-", strings.NewReader("id,account,in,out\n"+rows), Options{Delimiter: ","})
		if err != nil {
			return
		}
		defer in.Close()
		if in.FindHeader(t.Context(), []string{"id", "account", "in", "out"}) != nil {
			return
		}
		search := TotalSearch{Account: 1, Time: -1, Kind: -1, Amounts: [2]int{2, 3}, Places: 2, IsAccount: func(string) bool { return false }}
		totals, err := in.FindTotals(t.Context(), search)
		if w := totals.Wrong; err == nil && w != nil && (w.Stated == w.Sum || !totals.Lines[w.Line]) {
			t.Errorf("%+v among %v", w, totals.Lines)
		}
	})
}
