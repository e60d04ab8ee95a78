package overload

import (
	"fmt"
	"html"
	"slices"
	"strings"

	"github.com/ballastdb/ballast/tools/bench/driver"
)

// Sizes in pixels. A panel has a chart with its title and labels.
const (
	panelWidth, panelHeight = 280, 200
	chartWidth, chartHeight = 220, 130
	headerHeight, margin    = 80, 40
	panelsInRow             = 3
)

// colours can be told apart by colour-blind readers.
var colours = []string{"#0072b2", "#d55e00", "#009e73", "#cc79a7"}

type point struct {
	caller, subject string
	load            float64
}

// plot draws goodput against load, with a panel for each caller and a line for each subject.
type plot struct {
	callers, subjects []string
	// loads and goodputs have the figures of each round, as multiples of its capacity.
	loads, goodputs map[point][]float64
}

func (p *plot) add(at point, shares step) {
	if p.loads == nil {
		p.loads, p.goodputs = map[point][]float64{}, map[point][]float64{}
	}
	if !slices.Contains(p.callers, at.caller) {
		p.callers = append(p.callers, at.caller)
	}
	if !slices.Contains(p.subjects, at.subject) {
		p.subjects = append(p.subjects, at.subject)
	}
	p.loads[at] = append(p.loads[at], shares.load)
	p.goodputs[at] = append(p.goodputs[at], shares.goodput)
}

func (p *plot) svg(loads []float64) string {
	var out strings.Builder
	draw := func(format string, args ...any) { fmt.Fprintf(&out, format+"\n", args...) }
	x := func(load float64) float64 { return chartWidth * load / slices.Max(loads) }
	y := func(share float64) float64 { return chartHeight * (1 - share) }
	rows := (len(p.callers) + panelsInRow - 1) / panelsInRow
	draw(`<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="13">`,
		panelsInRow*panelWidth, headerHeight+rows*panelHeight-margin)
	draw(`<rect width="100%%" height="100%%" fill="white"/>`)
	draw(`<text x="%d" y="20">Goodput (vertical) against load (horizontal), both as multiples of the capacity</text>`, margin)
	for i, subject := range p.subjects {
		draw(`<text x="%d" y="40" fill="%s">● %s</text>`, margin+i*panelWidth/2, colours[i%len(colours)], html.EscapeString(subject))
	}
	for i, caller := range p.callers {
		draw(`<g transform="translate(%d %d)">`, margin+i%panelsInRow*panelWidth, headerHeight+i/panelsInRow*panelHeight)
		draw(`<text y="-12" font-weight="bold">%s</text>`, caller)
		for _, share := range []float64{0, 0.5, 1} {
			draw(`<path d="M0 %.1fh%d" stroke="#ccc"/><text x="-6" y="%.1f" text-anchor="end">%g</text>`, y(share), chartWidth, y(share)+4, share)
		}
		for _, load := range loads {
			draw(`<text x="%.1f" y="%d" text-anchor="middle">%g</text>`, x(load), chartHeight+18, load)
		}
		for j, subject := range p.subjects {
			var line strings.Builder
			for _, load := range loads {
				if at := (point{caller, subject, load}); p.loads[at] != nil {
					across, height := x(driver.Median(p.loads[at])), y(driver.Median(p.goodputs[at]))
					line.WriteString(fmt.Sprintf("%.1f,%.1f ", across, height))
					draw(`<circle cx="%.1f" cy="%.1f" r="3" fill="%s"/>`, across, height, colours[j%len(colours)])
				}
			}
			draw(`<polyline points="%s" fill="none" stroke="%s" stroke-width="2"/>`, line.String(), colours[j%len(colours)])
		}
		draw(`</g>`)
	}
	draw(`</svg>`)
	return out.String()
}
