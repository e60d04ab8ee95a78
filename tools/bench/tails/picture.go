package tails

import (
	"fmt"
	"html"
	"math"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// The picture's size, and the edges of the plot in it.
const (
	pictureWidth  = 800
	pictureHeight = 320
	plotLeft      = 64.0
	plotRight     = 790.0
	plotTop       = 52.0
	plotBottom    = 276.0
	phaseGap      = 20.0
)

// The picture has no background, so its colours have contrast with both white and black.
const grey = "#768390"

var colours = []string{"#2f81f7", "#d9730d", "#2da44e"}

// picture draws one round.
type picture struct {
	strings.Builder
	// The scale goes from ten to the power of low to ten to the power of high, in milliseconds.
	low, high float64
}

func (p *picture) y(ms float64) float64 {
	return plotBottom - (plotBottom-plotTop)*(math.Log10(ms)-p.low)/(p.high-p.low)
}

func (p *picture) text(x, y float64, anchor, colour, text string) {
	fmt.Fprintf(p, `<text x="%.0f" y="%.0f" text-anchor="%s" fill="%s">%s</text>`+"\n", x, y, anchor, colour, text)
}

// p99s returns the p99 of each second in milliseconds; NaN if no call was due in it.
func (s *stretch) p99s() []float64 {
	all := make([]float64, s.seconds())
	for i := range all {
		all[i] = s.load.Between(i, i).P99
	}
	return all
}

// drawing returns the p99 of each second as SVG, with the phases side by side.
func drawing(stretches []*stretch) string {
	p := &picture{high: 1}
	var subjects []string
	seconds := map[string]int{}
	for _, s := range stretches {
		subjects = append(subjects, s.turn.Subject)
		seconds[s.phase] = s.seconds()
		p.fit(s.p99s())
	}
	subjects = slices.Compact(subjects)
	colour := func(subject string) string { return colours[slices.Index(subjects, subject)%len(colours)] }
	fmt.Fprintf(p, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" `+
		`font-family="sans-serif" font-size="13">`+"\n<title>p99 of each second, systems in turns</title>\n", pictureWidth, pictureHeight)
	p.text(plotLeft, 16, "start", grey, fmt.Sprintf("p99 of each second, at %s operations a second", driver.Number(stretches[0].rate)))
	for power := p.low; power <= p.high; power++ {
		ms := math.Pow(10, power)
		label := fmt.Sprintf("%g ms", ms)
		if ms >= 1000 {
			label = fmt.Sprintf("%g s", ms/1000)
		}
		p.text(plotLeft-8, p.y(ms)+4, "end", grey, label)
	}
	left := plotLeft
	perSecond := (plotRight - plotLeft - phaseGap*float64(len(seconds)-1)) / float64(seconds[steady]+seconds[resync])
	for _, phase := range []string{steady, resync} {
		if seconds[phase] == 0 {
			continue
		}
		p.frame(phase, left, perSecond, seconds[phase])
		for _, s := range slices.Backward(stretches) {
			if s.phase == phase {
				p.curve(s, colour(s.turn.Subject), left, perSecond)
			}
		}
		left += perSecond*float64(seconds[phase]) + phaseGap
	}
	right := plotRight
	for _, subject := range slices.Backward(subjects) {
		p.text(right, 16, "end", colour(subject), "— "+html.EscapeString(subject))
		right -= 76
	}
	p.text(right, 16, "end", grey, "▬ a snapshot is written")
	return p.String() + "</svg>\n"
}

// fit widens the scale so that it has all values.
func (p *picture) fit(values []float64) {
	for _, ms := range values {
		if ms > 0 {
			p.low = min(p.low, math.Floor(math.Log10(ms)))
			p.high = max(p.high, math.Ceil(math.Log10(ms)))
		}
	}
}

// frame draws the title, the grid and the times of a phase.
func (p *picture) frame(phase string, left, perSecond float64, seconds int) {
	width := perSecond * float64(seconds)
	p.text(left+width/2, plotTop-10, "middle", grey, phase)
	for power := p.low; power <= p.high; power++ {
		fmt.Fprintf(p, `<path d="M%.0f %.1fh%.0f" stroke="%s" stroke-opacity=".35"/>`+"\n", left, p.y(math.Pow(10, power)), width, grey)
	}
	step := 1
	for _, longer := range []int{5, 10, 30, 60, 300, 600} {
		if float64(step)*perSecond < 50 {
			step = longer
		}
	}
	for at := 0; at < seconds; at += step {
		p.text(left+perSecond*float64(at), plotBottom+32, "start", grey, fmt.Sprintf("%d s", at))
	}
}

// curve draws the latencies of a stretch, and its snapshots below them.
func (p *picture) curve(s *stretch, colour string, left, perSecond float64) {
	var points, marks strings.Builder
	for i, ms := range s.p99s() {
		x := left + perSecond*float64(i)
		if ms > 0 {
			fmt.Fprintf(&points, "%.1f,%.1f ", x+perSecond/2, p.y(ms))
		}
		if s.snapshots[i] {
			fmt.Fprintf(&marks, "M%.1f %.0fh%.1f", x, plotBottom+10, perSecond)
		}
	}
	fmt.Fprintf(p, `<polyline points="%s" fill="none" stroke="%s" stroke-width="1.5" stroke-linejoin="round"/>`+"\n", &points, colour)
	if marks.Len() > 0 {
		fmt.Fprintf(p, `<path d="%s" stroke="%s" stroke-width="5"/>`+"\n", &marks, colour)
	}
}
