package totals

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/ballastdb/ballast/migrate/table"
)

// statement is a table of one account, and the truth about its rows.
type statement struct {
	rows     []string
	sums     []int // lines
	declared []int // lines that the user calls totals from the start
}

func (s *statement) addSum(row string) {
	s.rows = append(s.rows, row)
	s.sums = append(s.sums, len(s.rows)+1)
}

// settle answers every doubt truthfully, as a user would, and returns the remaining findings by
// their lines.
func (s *statement) settle(t *testing.T) map[int]Finding {
	t.Helper()
	text := "date,text,ref,amount\n" + strings.Join(s.rows, "\n")
	in, err := table.Open(t.Context(), "-", strings.NewReader(text), table.Options{Delimiter: ","})
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if err := in.FindHeader(t.Context(), []string{"date", "amount"}); err != nil {
		t.Fatal(err)
	}
	search := Search{
		ID: -1, Time: 0, Kind: -1, Accounts: [2]int{-1, -1}, Amounts: [2]int{3, -1}, Places: 2,
		TotalLines: slices.Clone(s.declared),
	}
	for {
		found, err := Find(t.Context(), in, search)
		if err != nil {
			t.Fatal(err)
		}
		byLine, isSettled := map[int]Finding{}, true
		for _, f := range found {
			byLine[f.Line] = f
			if f.Verdict == Movement || f.Verdict == Total || slices.Contains(search.TotalLines, f.Line) {
				continue
			}
			isSettled = false
			if slices.Contains(s.sums, f.Line) {
				search.TotalLines = append(search.TotalLines, f.Line)
			} else {
				search.MovementLines = append(search.MovementLines, f.Line)
			}
		}
		if isSettled {
			return byLine
		}
	}
}

// If a user answers each doubt, every sum is named and no movement is skipped. The sums stand above
// or below their groups, among shops with a total's word, and beside a column that is often empty.
func TestAnsweredDoubtsLeaveTheTruth(t *testing.T) {
	styles := rapid.SampledFrom([]string{",Celkem,,%d", ",Subtotal,,%d", "2026-10-31,Subtotal,,%d", "2026-10-31,Total,,%d"})
	texts, refs := rapid.SampledFrom([]string{"rent", "fee", "Total", "Total Fitness"}), rapid.SampledFrom([]string{"r1", ""})
	fiveInARow := regexp.MustCompile(`(.*,Total,.*\n?){5}`)
	rapid.Check(t, func(rt *rapid.T) {
		var s statement
		style, isAbove, amount := styles.Draw(rt, "style"), rapid.Bool().Draw(rt, "above"), 1
		for range rapid.IntRange(1, 4).Draw(rt, "groups") {
			var rows []string
			sum := 0
			for range rapid.IntRange(1, 6).Draw(rt, "rows") {
				amount *= 3 // so no row is a sum by chance
				rows = append(rows, fmt.Sprintf("2026-10-01,%s,%s,%d", texts.Draw(rt, "text"), refs.Draw(rt, "ref"), amount))
				sum += amount
			}
			if isAbove {
				s.addSum(fmt.Sprintf(style, sum))
			}
			if s.rows = append(s.rows, rows...); !isAbove {
				s.addSum(fmt.Sprintf(style, sum))
			}
		}
		if fiveInARow.MatchString(strings.Join(s.rows, "\n")) {
			rt.Skip("that text is a name")
		}
		found := s.settle(t)
		for line := 2; line < len(s.rows)+2; line++ {
			f, isNamed := found[line]
			isSum := slices.Contains(s.sums, line)
			if isSum && !isNamed || !isSum && f.Verdict != Movement {
				rt.Fatalf("line %d is judged as %+v in\n%s", line, f, strings.Join(s.rows, "\n"))
			}
		}
	})
}

// The search misses such sums, but checks and skips them once the user has declared them.
func TestSumsThatLookLikeTheirRowsCanBeDeclared(t *testing.T) {
	for _, c := range []struct {
		row, sum string
		sizes    []int
	}{
		{"2026-10-01,rent,Invoice %d,%d", "2026-10-31,Celkem,,%d", []int{2, 1, maxRun + 5, 3}},
		{"2026-10-01,Total,r%d,%d", "2026-10-31,Total,r0,%d", []int{4, 6, 2}},
	} {
		for _, isAbove := range []bool{false, true} {
			var s statement
			for _, size := range c.sizes {
				var rows []string
				sum := 0
				for n := range size {
					amount := 100_000 + 7*(len(s.rows)+n)
					rows, sum = append(rows, fmt.Sprintf(c.row, n, amount)), sum+amount
				}
				if isAbove {
					s.addSum(fmt.Sprintf(c.sum, sum))
				}
				if s.rows = append(s.rows, rows...); !isAbove {
					s.addSum(fmt.Sprintf(c.sum, sum))
				}
			}
			s.declared = s.sums
			found := s.settle(t)
			for _, line := range s.sums {
				if found[line].Verdict != Total {
					t.Errorf("%q, above %v: declared line %d is judged as %+v", c.sum, isAbove, line, found[line])
				}
			}
		}
	}
}

// The sums that a user has named do not make their empty column an optional one.
func TestThousandsOfSumsWithoutALabel(t *testing.T) {
	var s statement
	for n := range 1010 {
		s.rows = append(s.rows, "2026-10-01,rent,,1000", fmt.Sprintf("2026-10-02,fee,,%d", n+1))
		s.addSum(fmt.Sprintf(",Celkem,,%d", 1001+n))
	}
	found := s.settle(t)
	for _, line := range s.sums {
		if found[line].Verdict != Total {
			t.Fatalf("line %d is booked", line)
		}
	}
}
