package console

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ballastdb/ballast/internal/period"
	ballastv1 "github.com/ballastdb/ballast/proto/ballast/v1"
)

const (
	// codesCharted is how many codes have a colour of their own. The rest share one more.
	codesCharted = 5
	// daysLabelled is about how many days have a label.
	daysLabelled = 5
)

// chart is drawn as SVG. Positions are percentages of the plot, so that it fits any width while its
// text keeps its size. Only positions are floats: every amount that a user reads is exact.
type chart struct {
	// Name is read to users who cannot see the chart.
	Name    string
	Ticks   []tick
	Columns []column
	// Line and Area are paths in a square of 100.
	Line, Area string
	Legend     []series
	// Empty says why there is nothing to draw.
	Empty string

	low, high float64 // minor units
}

// percent is a position in a chart.
type percent float64

func (p percent) String() string { return strconv.FormatFloat(float64(p), 'f', 2, 64) + "%" }

type tick struct {
	Y    percent
	Text string
}

// column is a day of a chart.
type column struct {
	X, Width, Middle, BarX, BarWidth percent
	// Label is empty for most days. Title has the day's exact figures.
	Label, Title, Link string
	Bars               []segment
}

type segment struct {
	Y, Height percent
	Colour    int
}

// series is a code with its total.
type series struct {
	Name, Total string
	Colour      int
}

// chartDay is a day with its sums, which are nil if nothing moved.
type chartDay struct {
	period.Period
	sums *ballastv1.DaySums
}

// chartData is what both kinds of chart are made from.
type chartData struct {
	days  []chartDay
	scale uint32
	// link returns the address that a day leads to.
	link func(date string) string
}

// daysOf returns all days of a period. Reports leave out those without movements.
func daysOf(p period.Period, moved []*ballastv1.DaySums) (days []chartDay) {
	byDate := map[string]*ballastv1.DaySums{}
	for _, day := range moved {
		byDate[day.GetDate()] = day
	}
	for day := range p.Days() {
		days = append(days, chartDay{day, byDate[day.From.Format(time.DateOnly)]})
	}
	return days
}

// newChart makes the axes for amounts from low to high, in minor units.
func (d chartData) newChart(name string, low, high float64) *chart {
	step := tickStep(high - low)
	c := &chart{Name: name, low: math.Floor(low/step) * step, high: math.Ceil(high/step) * step}
	c.high = max(c.high, c.low+step)
	for i := range int(math.Round((c.high-c.low)/step)) + 1 {
		at := c.low + float64(i)*step
		c.Ticks = append(c.Ticks, tick{c.y(at), tickText(at / math.Pow10(int(d.scale)))})
	}
	width, every := 100/percent(len(d.days)), (len(d.days)+daysLabelled-1)/daysLabelled
	for i, day := range d.days {
		x := percent(i) * width
		column := column{
			X: x, Width: width, Middle: x + width/2, BarX: x + width*0.15, BarWidth: width * 0.7,
			Title: day.From.Format("Mon 2 Jan 2006"), Link: d.link(day.From.Format(time.DateOnly)),
		}
		if i%every == every/2 {
			column.Label = day.From.Format("2 Jan")
		}
		c.Columns = append(c.Columns, column)
	}
	return c
}

// tickStep returns a round step of whole minor units that covers a span in at most four steps.
func tickStep(span float64) float64 {
	for power := 1.0; ; power *= 10 {
		for _, step := range []float64{power, 2 * power, 5 * power} {
			if 4*step >= span {
				return step
			}
		}
	}
}

// tickText writes a round number briefly, such as 1.5k.
func tickText(value float64) string {
	suffix := ""
	for _, next := range []string{"k", "M", "G", "T", "P"} {
		if math.Abs(value) >= 1000 {
			value, suffix = value/1000, next
		}
	}
	return strconv.FormatFloat(value, 'f', -1, 32) + suffix // 32 bits hide the errors of the divisions
}

func (c *chart) y(units float64) percent { return percent(100 * (c.high - units) / (c.high - c.low)) }

// balanceChart draws the balance at the end of each day.
func (d chartData) balanceChart(opening int64) *chart {
	balances, balance := make([]int64, len(d.days)), opening
	for i, day := range d.days {
		if day.sums != nil {
			balance = day.sums.GetSums().GetClosing()
		}
		balances[i] = balance
	}
	c := d.newChart("Balance at the end of each day", float64(min(0, opening, slices.Min(balances))),
		float64(max(0, opening, slices.Max(balances))))
	var line strings.Builder
	fmt.Fprintf(&line, "M0 %.2f", c.y(float64(opening)))
	for i, balance := range balances {
		column := &c.Columns[i]
		column.Title += "\nBalance: " + amountText(balance, d.scale)
		fmt.Fprintf(&line, "L%.2f %.2f", column.X+column.Width, c.y(float64(balance)))
	}
	c.Line = line.String()
	c.Area = fmt.Sprintf("%sV%.2fH0Z", c.Line, c.y(0))
	return c
}

// usageChart draws what was used each day, stacked by code. totals are those of the whole period.
func (d chartData) usageChart(totals []*ballastv1.CodeSums) *chart {
	most := int64(0)
	for _, day := range d.days {
		most = max(most, day.sums.GetSums().GetUsed())
	}
	c := d.newChart("Usage by day and code", 0, float64(most))
	if most == 0 {
		c.Empty, c.Ticks = "Nothing was used in this period.", c.Ticks[:1]
		return c
	}
	colours := coloursOf(totals)
	labels := make([]string, codesCharted+1)
	for _, code := range totals {
		labels[colourOf(code.GetCode(), colours)] = codeLabel(code)
	}
	labels[codesCharted] = "Other codes"
	hasCodes := slices.ContainsFunc(totals, func(c *ballastv1.CodeSums) bool { return c.GetCode() != 0 })
	for colour, used := range usedByColour(totals, colours) {
		if used != 0 && hasCodes {
			c.Legend = append(c.Legend, series{labels[colour], amountText(used, d.scale), colour})
		}
	}
	for i, day := range d.days {
		column, below := &c.Columns[i], int64(0)
		column.Title += "\nUsed: " + amountText(day.sums.GetSums().GetUsed(), d.scale)
		for colour, used := range usedByColour(day.sums.GetCodes(), colours) {
			if used != 0 {
				top := c.y(float64(below + used))
				column.Bars = append(column.Bars, segment{top, c.y(float64(below)) - top, colour})
				column.Title += "\n" + labels[colour] + ": " + amountText(used, d.scale)
				below += used
			}
		}
	}
	return c
}

// byUse returns codes in order of what was used, the most first.
func byUse(codes []*ballastv1.CodeSums) []*ballastv1.CodeSums {
	return slices.SortedStableFunc(slices.Values(codes), func(x, y *ballastv1.CodeSums) int {
		return cmp.Compare(y.GetSums().GetUsed(), x.GetSums().GetUsed())
	})
}

// coloursOf gives the most used codes a colour each.
func coloursOf(totals []*ballastv1.CodeSums) map[uint32]int {
	colours := map[uint32]int{}
	for colour, code := range byUse(totals)[:min(len(totals), codesCharted)] {
		colours[code.GetCode()] = colour
	}
	return colours
}

func usedByColour(codes []*ballastv1.CodeSums, colours map[uint32]int) (used [codesCharted + 1]int64) {
	for _, code := range codes {
		used[colourOf(code.GetCode(), colours)] += code.GetSums().GetUsed()
	}
	return used
}

func colourOf(code uint32, colours map[uint32]int) int {
	if colour, ok := colours[code]; ok {
		return colour
	}
	return codesCharted
}

// codeLabel names a code in a list of codes.
func codeLabel(code *ballastv1.CodeSums) string {
	if code.GetCode() == 0 {
		return "No code"
	}
	return cmp.Or(code.GetCodeName(), fmt.Sprintf("Code %d", code.GetCode()))
}
