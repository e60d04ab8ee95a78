package totals

import (
	"fmt"
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/client/amount"
	"github.com/ballastdb/ballast/migrate/table"
)

// find searches rows below the header id,account,in,out.
func find(t *testing.T, rows string) ([]Finding, error) {
	t.Helper()
	in, err := table.Open(t.Context(), "-", strings.NewReader("id,account,in,out\n"+rows), table.Options{Delimiter: ","})
	if err != nil {
		return nil, err
	}
	defer in.Close()
	if err := in.FindHeader(t.Context(), []string{"id", "account", "in", "out"}); err != nil {
		return nil, err
	}
	return Find(t.Context(), in, Search{Accounts: [2]int{1, -1}, Time: -1, Kind: -1, Amounts: [2]int{2, 3}, Places: 2})
}

func FuzzTotals(f *testing.F) {
	f.Add("1,a,5,\n2,b,,-1e3\nSubtotal,,5,1000\n,EU Total,0\n\n3,Total:,7,7\n(3 rows)\n")
	f.Add(",Total,1,\n,Total,2,\n\"\n")
	f.Add(",a,9223372036854775807,\n1,b,-9223372036854775807.9,\n,,0.5\n")
	f.Fuzz(func(t *testing.T, rows string) {
		found, _ := find(t, rows)
		line := 1
		for _, finding := range found {
			if finding.Line <= line || !strings.HasPrefix(finding.Text, fmt.Sprint("line ", finding.Line)) {
				t.Errorf("%+v after line %d", finding, line)
			}
			line = finding.Line
		}
	})
}

// Whatever the names and amounts are, a row with an id and an account is never skipped, and the
// subtotals and the total among such rows are.
func TestOnlyRowsWithoutAnAccountAreSkipped(t *testing.T) {
	names := rapid.SampledFrom([]string{"ann", "bob", "Total Fitness", "Golden Dim Sum", "Europe Total"})
	rapid.Check(t, func(rt *rapid.T) {
		var rows []string
		totalLines, all := map[int]bool{}, 0
		addTotal := func(label string, sum int) {
			rows = append(rows, fmt.Sprintf(",%s,%d,", label, sum))
			totalLines[len(rows)+1] = true
		}
		for range rapid.IntRange(1, 4).Draw(rt, "groups") {
			sum := 0
			for _, amount := range rapid.SliceOfN(rapid.IntRange(1, 3), 1, 4).Draw(rt, "amounts") {
				rows = append(rows, fmt.Sprintf("t%d,%s,%d,", len(rows), names.Draw(rt, "name"), amount))
				sum += amount
			}
			addTotal("Subtotal", sum)
			all += sum
		}
		addTotal("Total", all)
		found, err := find(t, strings.Join(rows, "\n"))
		if err != nil {
			rt.Fatal(err)
		}
		for _, finding := range found {
			if (finding.Verdict == Total) != totalLines[finding.Line] {
				rt.Fatalf("%+v in\n%s", finding, strings.Join(rows, "\n"))
			}
			delete(totalLines, finding.Line)
		}
		if len(totalLines) > 0 {
			rt.Fatalf("lines %v were not found in\n%s", totalLines, strings.Join(rows, "\n"))
		}
	})
}

func TestDecimalsAreExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func() (decimal, *big.Rat) {
			text := amount.Format(rapid.Int64Range(-1e18, 1e18).Draw(t, "units"), rapid.Uint32Range(0, 18).Draw(t, "scale"))
			d, _ := parseDecimal(text)
			exact, _ := new(big.Rat).SetString(text)
			return d, exact
		}
		a, exactA := draw()
		b, exactB := draw()
		difference := new(big.Rat).Sub(exactA, exactB)
		rounded, _ := parseDecimal(difference.FloatString(2))
		got := a.minus(b)
		if shown, _ := new(big.Rat).SetString(got.text(18)); shown.Cmp(difference) != 0 || got.rounded(one/100) != rounded {
			t.Fatalf("%s - %s = %s", a.text(18), b.text(18), got.text(18))
		}
	})
}
