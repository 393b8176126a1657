package study

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/report"
)

// Early releases wrote study.json in a simpler layout, with one series of points for each measure.
// Other programs still read those fields, so this file fills them in beside the current ones.

// addSeries sets the legacy fields Param, Values and Series. They can describe only a study that
// varies one param over positive integers, and use only the runs that passed.
func (g *Grid) addSeries(s *report.Study) {
	s.Param, s.Values, s.Series = g.Axes[0].Name, []int{}, []report.Series{}
	if len(g.Axes) > 1 {
		return
	}
	for _, text := range g.Axes[0].Values {
		value, err := strconv.Atoi(text)
		if err != nil || value < 1 {
			s.Values = []int{}
			return
		}
		s.Values = append(s.Values, value)
	}
	passed := make([][]report.Trial, len(s.Points))
	for _, t := range s.Trials {
		if t.Failure == "" {
			passed[t.Point] = append(passed[t.Point], t)
		}
	}
	for _, m := range s.Measures {
		if series := seriesOf(m, s.Values, passed); series.Points != nil {
			s.Series = append(s.Series, series)
		}
	}
}

// hadTheory lists, by the name of a measure, the theory lines that earlier releases wrote. Readers
// may expect these entries, so they stay, with unknown numbers where no theory applies.
var hadTheory = map[string][]string{
	"message": {"median", "most"}, "suspected": {"least"}, "lost": {"least", "most"}, "packets": {"median"},
}

// seriesOf returns the series of a measure. It has no points unless that is a duration or a rate.
func seriesOf(m report.StudyMeasure, values []int, passed [][]report.Trial) report.Series {
	series := report.Series{Name: m.Name, Rate: m.Unit == record.PerSecond}
	// per converts the values to the legacy units: seconds, or events per second.
	per, known := map[record.Unit]record.Number{record.Nanoseconds: record.Number(time.Second), record.PerSecond: 1}[m.Unit]
	if !known {
		return series
	}
	spread := func(e measure.Estimate) report.Spread {
		return report.Spread{Mean: e.Mean / per, Low: e.Low / per, High: e.High / per}
	}
	for i, trials := range passed {
		if c := cell(m.Name, trials); c.Runs > 0 {
			series.Points = append(series.Points, report.SeriesPoint{
				Value: values[i], Runs: c.Runs, Samples: c.Count,
				Least: spread(c.Figures["min"]), Median: spread(c.Figures["p50"]), Most: spread(c.Figures["max"]),
			})
		}
	}
	for _, line := range []struct{ name, statistic string }{{"least", "min"}, {"median", "p50"}, {"most", "max"}} {
		if m.Theory[line.statistic] == "" && !slices.Contains(hadTheory[m.Name], line.name) {
			continue
		}
		source := cmp.Or(m.Theory[line.statistic], "no theory describes this measure")
		t := report.Theory{Of: line.name, Name: source, Numbers: slices.Repeat([]float64{-1}, len(values))}
		for i, c := range m.Cells {
			if n, ok := c.Expected[line.statistic]; ok {
				t.Numbers[i] = float64(n / per)
			}
		}
		series.Theory = append(series.Theory, t)
	}
	return series
}
