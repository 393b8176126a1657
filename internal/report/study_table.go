package report

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// This file formats the results of a study as tables. A study runs a test suite several times at
// each point, which is one combination of the values of some params. A Cell has the statistics of
// one measure at one point. record.Never is an infinite value, such as the delay of a message that
// never arrived. Missed counts such values. Theory is what a formula predicts. Gaps are warnings.
// A run is Overloaded if the machine lacked CPU.

// Table is a table of a study, for the terminal and the page. It has a row for each point.
type Table struct {
	Title string
	Head  []string
	Rows  [][]string
	// Notes has the warnings, the reasons for missing values, and the formulas of expected values.
	Notes []string
}

// Label names a point, such as "n = 30, up = 2m". values has a value for each axis.
func Label(axes []Axis, values []string) string {
	var parts []string
	for i, a := range axes {
		parts = append(parts, a.Name+" = "+shownValue(values[i]))
	}
	return strings.Join(parts, ", ")
}

func shownValue(value string) string { return cmp.Or(value, `""`) }

// Basis says how many runs each result is based on.
func (s *Study) Basis() string {
	if s.Runs == 1 {
		return "one run per point, so no confidence intervals"
	}
	return fmt.Sprintf("means of %d runs, with 95%% confidence intervals", s.Runs)
}

// newTable returns a table that has only the columns of the params.
func (s *Study) newTable(title string) Table {
	t := Table{Title: title, Head: phrase.Each(s.Axes, func(a Axis) string { return a.Name })}
	for _, p := range s.Points {
		t.Rows = append(t.Rows, phrase.Each(p.Values, shownValue))
	}
	return t
}

// addColumn adds a column with a text for each point.
func (t *Table) addColumn(head string, text func(point int) string) {
	t.Head = append(t.Head, head)
	for i := range t.Rows {
		t.Rows[i] = append(t.Rows[i], text(i))
	}
}

// Overview returns the table with the runs and the failures of each point.
func (s *Study) Overview() Table {
	t := s.newTable("runs")
	t.addColumn("runs", func(i int) string { return partOf(s.Points[i].Runs, s.Runs) })
	t.addColumn("failed", func(i int) string { return strconv.Itoa(s.Points[i].Failed) })
	t.addColumn("broke off", func(i int) string { return strconv.Itoa(s.Points[i].BrokeOff) })
	t.Notes = s.warningNotes(func(i int) []StudyWarning { return s.Points[i].Gaps })
	return t
}

// partOf returns "2 of 3", or only "3" for the whole.
func partOf(n, whole int) string {
	if n == whole {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%d of %d", n, whole)
}

// Table returns the table of a measure.
func (s *Study) Table(m *StudyMeasure) Table {
	t := s.newTable(m.Title(m.Name))
	if m.Role == record.Latency {
		t.addColumn("mean of successful", func(i int) string { return m.figure(m.Cells[i], MeanSuccessful) })
	}
	for _, statistic := range m.statistics() {
		t.addColumn(statistic, func(i int) string { return m.figure(m.Cells[i], statistic) })
		if m.Theory[statistic] != "" {
			t.addColumn("expected", func(i int) string { return m.expected(m.Cells[i], statistic) })
			t.Notes = append(t.Notes, fmt.Sprintf("expected %s: %s", statistic, m.Theory[statistic]))
		}
	}
	t.addColumn("values", func(i int) string { return strconv.Itoa(m.Cells[i].Count) })
	if m.anyCell(func(c Cell) bool { return c.Missed > 0 }) {
		t.addColumn("missed", func(i int) string { return strconv.Itoa(m.Cells[i].Missed) })
	}
	t.addColumn("runs", func(i int) string {
		text := partOf(m.Cells[i].Runs, s.Runs)
		if n := m.Cells[i].BrokeOff; n > 0 {
			text += fmt.Sprintf(", %d broke off", n)
		}
		if n := m.Cells[i].Overloaded; n > 0 {
			text += fmt.Sprintf(", %d overloaded", n)
		}
		return text
	})
	for i, c := range m.Cells {
		if p := s.Points[i]; c.Why != "" {
			without := phrase.Counted(p.Runs-c.Runs, "run")
			t.Notes = append(t.Notes, fmt.Sprintf("%s: nothing was measured in %s: %s", Label(s.Axes, p.Values), without, c.Why))
		}
	}
	t.Notes = append(t.Notes, s.warningNotes(func(i int) []StudyWarning { return m.Cells[i].Gaps })...)
	return t
}

// warningNotes returns a note for each distinct warning, with the points at which it occurred.
func (s *Study) warningNotes(warningsAt func(point int) []StudyWarning) (notes []string) {
	var order []StudyWarning
	points := map[StudyWarning][]string{}
	for i, p := range s.Points {
		for _, warning := range warningsAt(i) {
			if points[warning] == nil {
				order = append(order, warning)
			}
			points[warning] = append(points[warning], Label(s.Axes, p.Values))
		}
	}
	for _, warning := range order {
		where := strings.Join(points[warning], "; ")
		if len(points[warning]) == len(s.Points) && len(s.Points) > 1 {
			where = "each point"
		}
		what := strings.TrimPrefix(warning.Text+": "+warning.Example, ": ")
		notes = append(notes, fmt.Sprintf("warning: %s: %s; seed %d: %s", where, phrase.Counted(warning.Runs, "run"), warning.Seed, what))
	}
	return notes
}

func (m *StudyMeasure) anyCell(test func(Cell) bool) bool { return slices.ContainsFunc(m.Cells, test) }

// hasOneValuePerRun reports whether no run has more than one value, so that all statistics are
// equal.
func (m *StudyMeasure) hasOneValuePerRun() bool {
	return !m.anyCell(func(c Cell) bool { return c.Count > c.Runs })
}

// statistics returns the statistics that people see. Files also have the others.
func (m *StudyMeasure) statistics() []string {
	switch {
	case m.hasOneValuePerRun() || m.Role == record.SuccessRate:
		return m.plusPredicted("mean")
	case m.Role == record.Latency:
		return m.plusPredicted("p50", "p95", "max")
	case m.Unit == record.Share: // for a fraction, the worst case is the minimum
		return m.plusPredicted("mean", "min")
	}
	return m.plusPredicted("mean", "p50", "p95", "max")
}

// plusPredicted returns the given statistics and those for which there is a prediction, in their
// usual order.
func (m *StudyMeasure) plusPredicted(statistics ...string) []string {
	return slices.DeleteFunc(slices.Clone(measure.Statistics), func(name string) bool {
		return !slices.Contains(statistics, name) && m.Theory[name] == ""
	})
}

// figure formats a statistic with its confidence interval, such as "12ms ±3ms".
func (m *StudyMeasure) figure(c Cell, statistic string) string {
	e, known := c.Figures[statistic]
	switch {
	case !known:
		return "-"
	case e.Never > 0 && e.Never < c.Runs: // e.Never counts the runs with an infinite value
		return "never in " + partOf(e.Never, c.Runs)
	case e.Margin == record.Never: // there is no confidence interval
		return m.Unit.Format(e.Mean)
	case float64(e.Margin) <= 1e-9*math.Abs(float64(e.Mean)): // only errors of rounding
		return m.Unit.Format(e.Mean) + " ±0"
	}
	margin, _ := strconv.ParseFloat(fmt.Sprintf("%.2g", e.Margin), 64) // more digits would only be noise
	return m.Unit.Format(e.Mean) + " ±" + m.Unit.Format(record.Number(margin))
}

func (m *StudyMeasure) expected(c Cell, statistic string) string {
	if n, ok := c.Expected[statistic]; ok {
		return m.Unit.Format(n)
	}
	return "-"
}
