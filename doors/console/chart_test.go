package console

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

func threeDays(scale uint32, moved ...*ballastv1.DaySums) chartData {
	from := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	return chartData{daysOf(period.Period{From: from, Until: from.AddDate(0, 0, 3)}, moved), scale, func(date string) string { return date }}
}

func TestBalanceChartFitsAnyAmount(t *testing.T) {
	for _, c := range []struct {
		opening, closing int64
		scale            uint32
		ticks            []string
		line             string
	}{
		{0, 0, 2, []string{"0", "0.01"}, "M0 100.00L33.33 100.00L66.67 100.00L100.00 100.00"},
		{-50_000, 150_000, 2, []string{"-500", "0", "500", "1k", "1.5k"}, "M0 100.00L33.33 100.00L66.67 0.00L100.00 0.00"},
		{0, 3, 6, []string{"0", "0.000001", "0.000002", "0.000003"}, "M0 100.00L33.33 100.00L66.67 0.00L100.00 0.00"},
		{math.MinInt64, math.MaxInt64, 18, []string{"-10", "-5", "0", "5", "10"}, "M0 96.12L33.33 96.12L66.67 3.88L100.00 3.88"},
	} {
		chart := threeDays(c.scale, &ballastv1.DaySums{Date: "2027-01-02", Sums: &ballastv1.Sums{Closing: c.closing}}).balanceChart(c.opening)
		var ticks []string
		for _, tick := range chart.Ticks {
			ticks = append(ticks, tick.Text)
		}
		if !slices.Equal(ticks, c.ticks) || chart.Line != c.line {
			t.Errorf("from %d to %d: ticks %v, line %s", c.opening, c.closing, ticks, chart.Line)
		}
	}
}

// Small codes share a bar, so that the stack is as high as the day's usage.
func TestUsageChartLeavesNothingOut(t *testing.T) {
	day := &ballastv1.DaySums{Date: "2027-01-03", Sums: &ballastv1.Sums{Used: 100}}
	for code, used := range []int64{1, 2, 40, 20, 15, 12, 10} {
		day.Codes = append(day.Codes, &ballastv1.CodeSums{Code: uint32(code), Sums: &ballastv1.Sums{Used: used}})
	}
	chart := threeDays(0, day).usageChart(day.GetCodes())
	want := []segment{{60, 40, 0}, {40, 20, 1}, {25, 15, 2}, {13, 12, 3}, {3, 10, 4}, {0, 3, 5}}
	if got := chart.Columns[2].Bars; !slices.Equal(got, want) || chart.Legend[5] != (series{"Other codes", "3", 5}) {
		t.Errorf("the bars are %v, and the legend is %v", got, chart.Legend)
	}
}
