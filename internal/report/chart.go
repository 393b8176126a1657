package report

import (
	"fmt"
	"math"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file lays out the line charts of a study, which runs a test suite with several values of its
// parameters. The first parameter is the x axis, and the y axis shows a statistic of one measure,
// such as the p95 of a delay. record.Never is an infinite value, such as the delay of a message
// that never arrived. It is drawn in a row of its own above the scale.

// The frame of a chart in the units of its SVG viewBox, as in page/chart.svg.
const (
	chartWidth                                   = 560
	frameLeft, frameRight, frameTop, frameBottom = 72, 544, 60, 270
	neverRowHeight                               = 26 // the row for record.Never, at the top
	legendLeft, legendTop, legendRow             = 16, 324, 19
	colours                                      = 6 // how many page/chart.css defines
)

// shapes are the SVG paths of dots, from their centres. They tell curves apart without colours.
var shapes = []string{
	"m-4 0a4 4 0 1 0 8 0a4 4 0 1 0-8 0z", "m-3.5-3.5h7v7h-7z", "m0-4.8l4.6 8h-9.2z", "m0-5l5 5l-5 5l-5-5z", "m0 4.8l4.6-8h-9.2z",
}

// chart is the data for page/chart.svg. It includes its titles and legend, so that it also works as
// a standalone file.
type chart struct {
	Title, Subtitle string
	File            string // the name of the SVG file with only this chart
	Height          int
	XName           string
	// Columns and Rows are the ticks of the x axis and of the y axis.
	Columns, Rows []axisTick
	Curves        []*chartLine
	// Keys are the legend entries that explain hollow dots, dashed lines and clipped error bars.
	Keys []legendEntry
	// Empty is set if no point has a value.
	Empty bool

	measure *StudyMeasure
	xs      []float64 // the x-coordinate of each value of the first parameter
	scale   yScale
	top     float64 // the y-coordinate of the top of the scale
	cut     bool    // whether a confidence interval reaches beyond the scale
}

// chartLine is one statistic along the x axis.
type chartLine struct {
	Key    legendEntry
	Colour int
	Shape  string
	// Path and Theory are the SVG paths of the measured and of the predicted values.
	Path, Theory string
	Dots         []chartDot

	statistic string
	points    []int // for each value on the x axis, an index of Study.Points
}

// legendEntry is an entry of the legend.
type legendEntry struct {
	X, Y float64
	Text string
}

// chartDot is a data point. Bar is the SVG path of its confidence interval. A dot is Hollow if some
// runs have no value, aborted or were overloaded.
type chartDot struct {
	X, Y     float64
	Bar, Tip string
	Hollow   bool
}

// charts returns the charts of a measure. With one param, the curves of one chart are statistics.
// With more, they are the combinations of the other params, and each statistic has a chart.
func charts(s *Study, m *StudyMeasure) (out []*chart) {
	// In s.Points, the first param varies slowest. So each of its values has a block of points,
	// with one point for each combination of the other params.
	combinations := len(s.Points) / len(s.Axes[0].Values)
	newCurve := func(name, statistic string, combination int) *chartLine {
		c := &chartLine{Key: legendEntry{Text: cutTo(name, 70)}, statistic: statistic}
		for x := range s.Axes[0].Values {
			c.points = append(c.points, x*combinations+combination)
		}
		return c
	}
	if len(s.Axes) == 1 {
		curves := phrase.Each(m.statistics(), func(statistic string) *chartLine { return newCurve(statistic, statistic, 0) })
		return []*chart{newChart(s, m, m.Title(m.Name), curves)}
	}
	statistics := m.plusPredicted("mean")
	if m.Unit == record.Nanoseconds && !m.hasOneValuePerRun() { // one missed value makes the mean Never
		statistics = m.plusPredicted("p50", "p95")
	}
	for _, statistic := range statistics {
		var curves []*chartLine
		for i, p := range s.Points[:combinations] {
			curves = append(curves, newCurve(Label(s.Axes[1:], p.Values[1:]), statistic, i))
		}
		out = append(out, newChart(s, m, cutTo(m.Title(m.Name), 52)+", "+statistic, curves))
	}
	return out
}

func newChart(s *Study, m *StudyMeasure, title string, curves []*chartLine) *chart {
	c := &chart{
		Title: cutTo(title, 58), Subtitle: cutTo(s.Suite, 28) + ": " + s.Basis(),
		XName: cutTo(s.Axes[0].Name, 50), Curves: curves,
		Empty: !m.anyCell(func(c Cell) bool { return c.Runs > 0 }), measure: m, top: frameTop,
	}
	const inset = 36 // between the frame and the first and last value
	at, logarithmic := axisPositions(s.Axes[0])
	const span = frameRight - frameLeft - 2*inset
	c.xs = phrase.Each(at, func(fraction float64) float64 { return toTenth(frameLeft + inset + fraction*span) })
	c.Columns = xTicks(s.Axes[0], c.xs)
	if logarithmic {
		c.XName += " (log scale)"
	}
	c.addYAxis()
	// Curves are a little apart, so that their intervals do not hide each other.
	const maxGap, maxSpread = 5, 24 // between two curves, and for all of them
	gap := min(maxGap, maxSpread/float64(len(curves)))
	middle := float64(len(curves)-1) / 2
	for i, line := range curves {
		line.Colour, line.Shape = i%colours, shapes[i%len(shapes)]
		c.draw(s, line, (float64(i)-middle)*gap)
	}
	c.addLegend()
	return c
}

// addYAxis chooses the scale of the y axis, and adds its marks.
func (c *chart) addYAxis() {
	var numbers, intervalEnds []float64
	never := false
	for _, line := range c.Curves {
		for _, point := range line.points {
			cell := c.measure.Cells[point]
			if n, ok := cell.Expected[line.statistic]; ok {
				numbers = append(numbers, float64(n))
			}
			switch e, ok := cell.Figures[line.statistic]; {
			case !ok:
			case e.Mean == record.Never:
				never = true
			case e.Margin == record.Never: // there is no confidence interval
				numbers = append(numbers, float64(e.Mean))
			default:
				numbers = append(numbers, float64(e.Mean))
				intervalEnds = append(intervalEnds, float64(e.Mean-e.Margin), float64(e.Mean+e.Margin))
			}
		}
	}
	if never {
		c.top += neverRowHeight
		c.Rows = []axisTick{{frameTop, c.measure.Unit.Format(record.Never)}}
	}
	c.scale = newScale(c.measure.Unit, numbers, intervalEnds)
	c.cut = slices.ContainsFunc(intervalEnds, func(end float64) bool { return c.scale.clips(c.measure.Unit, end) })
	for _, n := range c.scale.ticks() {
		c.Rows = append(c.Rows, axisTick{c.y(record.Number(n)), c.measure.ChartUnit(c.measure.Unit).Format(record.Number(n))})
	}
}

// y returns the y-coordinate of a number. Numbers beyond the scale are at its ends, and Never is
// above it.
func (c *chart) y(n record.Number) float64 {
	if n == record.Never {
		return frameTop
	}
	part := (float64(n) - c.scale.low) / (c.scale.high - c.scale.low)
	return toTenth(frameBottom - min(max(part, 0), 1)*(frameBottom-c.top))
}

func toTenth(n float64) float64 { return math.Round(n*10) / 10 }

// draw adds the dots and the paths of a curve, which is moved to the right by shift.
func (c *chart) draw(s *Study, line *chartLine, shift float64) {
	var measured, expected pathBuilder
	for i, point := range line.points {
		cell, x := c.measure.Cells[point], toTenth(c.xs[i]+shift)
		n, known := cell.Expected[line.statistic]
		expected.lineTo(x, c.y(n), known)
		e, known := cell.Figures[line.statistic]
		measured.lineTo(x, c.y(e.Mean), known && e.Mean != record.Never)
		if !known {
			continue
		}
		d := chartDot{X: x, Y: c.y(e.Mean), Hollow: cell.Runs < s.Runs || cell.BrokeOff > 0 || cell.Overloaded > 0}
		d.Tip = fmt.Sprintf("%s: %s %s",
			Label(s.Axes, s.Points[point].Values), line.statistic, c.measure.figure(cell, line.statistic))
		if e.Margin != record.Never {
			d.Bar = fmt.Sprintf("M%v %vV%v", x, c.y(e.Mean-e.Margin), c.y(e.Mean+e.Margin))
		}
		line.Dots = append(line.Dots, d)
	}
	line.Path, line.Theory = measured.path, expected.path
}

// pathBuilder builds an SVG path that may have gaps.
type pathBuilder struct {
	path string
	down bool // whether the pen is down: the previous position was known
}

// lineTo continues the path, or makes a gap if the position is not known.
func (p *pathBuilder) lineTo(x, y float64, known bool) {
	switch {
	case known && p.down:
		p.path += fmt.Sprintf("L%v %v", x, y)
	case known:
		p.path += fmt.Sprintf("M%v %vm-4 0h8m-4 0", x, y) // the dash shows a position without neighbours
	}
	p.down = known
}

// addLegend places the keys in rows, and sets the height of the chart.
func (c *chart) addLegend() {
	const curveSymbol, noSymbol = 30, 0 // the width of the symbol before an entry's text
	const entryGap = 18
	x, y := float64(legendLeft), float64(legendTop)
	place := func(text string, symbolWidth float64) legendEntry {
		width := symbolWidth + textWidth(text)
		if x > legendLeft && x+width > frameRight {
			x, y = legendLeft, y+legendRow
		}
		k := legendEntry{x, y, text}
		x += width + entryGap
		return k
	}
	hollow, theory := false, false
	for _, line := range c.Curves {
		line.Key = place(line.Key.Text, curveSymbol)
		hollow = hollow || slices.ContainsFunc(line.Dots, func(d chartDot) bool { return d.Hollow })
		theory = theory || line.Theory != ""
	}
	if theory {
		c.Keys = append(c.Keys, place("dashed: expected", noSymbol))
	}
	if c.measure.anyCell(func(c Cell) bool { return c.Overloaded > 0 }) {
		c.Keys = append(c.Keys, place("hollow markers: some runs were overloaded, aborted or have no value", noSymbol))
	} else if hollow {
		c.Keys = append(c.Keys, place("hollow markers: some runs aborted or have no value", noSymbol))
	}
	if c.cut {
		c.Keys = append(c.Keys, place("bars are clipped to the plot", noSymbol))
	}
	c.Height = int(y) + legendRow
}
