package report

import (
	"cmp"
	"encoding/csv"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/measure"
	"peerlab.example/peerlab/internal/record"
)

// WriteStudyCSV writes only the CSV file of a study into dir.
func WriteStudyCSV(s *Study, dir string) error {
	return writeFiles(dir, map[string]func(io.Writer) error{FileStudyCSV: s.writeCSV})
}

// writeCSV writes a row for each run and measure of a study. The first columns have the values of
// the varied params. docs/reference/formats.md describes the others.
func (s *Study) writeCSV(w io.Writer) error {
	head := slices.Concat([]string{"seed", "result", "measure", "unit", "count", "missed"},
		measure.Statistics, []string{"gaps", "failure"})
	for _, a := range slices.Backward(s.Axes) {
		name := a.Name
		// A param must not have the name of another column.
		for slices.Contains(head, name) {
			name = "param_" + name
		}
		head = slices.Insert(head, 0, name)
	}
	out := csv.NewWriter(w)
	write := func(row []string) { _ = out.Write(phrase.Each(row, escapeFormula)) } // Error reports a failure
	write(head)
	for _, t := range s.Trials {
		run := append(slices.Clone(s.Points[t.Point].Values), strconv.FormatUint(t.Seed, 10), t.result())
		for _, m := range s.Measures {
			write(slices.Concat(run, measureColumns(t.Measure(m.Name), m.Unit), []string{t.Failure}))
		}
	}
	out.Flush()
	return out.Error()
}

func (t Trial) result() string {
	switch {
	case t.BrokeOff:
		return "broke off"
	case t.Failure != "":
		return "failed"
	}
	return "passed"
}

// measureColumns returns the columns from "measure" to "gaps".
func measureColumns(m record.Measure, unit record.Unit) []string {
	divisor := 1.0
	if unit == record.Nanoseconds {
		unit, divisor = "s", float64(time.Second)
	}
	row := []string{m.Name, string(unit), strconv.Itoa(m.Count), strconv.Itoa(m.Missed)}
	for _, statistic := range measure.Statistics {
		switch n := measure.Statistic(m.Summary, statistic); {
		case m.Count == 0:
			row = append(row, "")
		case n == record.Never:
			row = append(row, "Inf")
		default:
			row = append(row, strconv.FormatFloat(float64(n)/divisor, 'f', -1, 64))
		}
	}
	warnings := phrase.Each(m.Warnings, func(g record.Warning) string { return g.Text })
	return append(row, cmp.Or(strings.Join(warnings, "; "), m.Why))
}

var plainNumber = regexp.MustCompile(`^[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)

// formula matches the start of a formula. In many countries, a spreadsheet also begins a cell after
// a semicolon.
var formula = regexp.MustCompile(`(^|[;\t\r\n])([ "]*[-=+@])|^([\t\r])`)

// escapeFormula puts an apostrophe before each text that a spreadsheet would take for a formula.
func escapeFormula(cell string) string {
	if plainNumber.MatchString(cell) {
		return cell
	}
	return formula.ReplaceAllString(cell, "$1'$2$3")
}
