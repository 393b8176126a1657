package study

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/report"
)

// A study runs a suite with every combination of the values of some params. Each flag such as
// --vary n=10,20,50 gives one axis: a param and its values. Each combination is called a point.

const (
	// mostValues limits the columns of a chart, and mostPoints the suites and runs that a study keeps.
	mostValues = 50
	mostPoints = 1000
)

// ReadAxes reads the arguments of --vary. Its errors name that flag. If a param is given again, the later values
// replace the earlier ones, as with other flags, and replaced gets both arguments.
func ReadAxes(texts []string, replaced func(earlier, later string)) (axes []report.Axis, err error) {
	if len(texts) == 0 {
		texts = []string{""}
	}
	given := map[string]string{}
	for _, text := range texts {
		a, err := readAxis(text)
		switch i := slices.IndexFunc(axes, func(other report.Axis) bool { return other.Name == a.Name }); {
		case err != nil:
			return nil, fmt.Errorf("--vary %q: %w", text, err)
		case len(a.Values) > mostValues:
			return nil, fmt.Errorf("--vary takes at most %d values, not %d", mostValues, len(a.Values))
		case i < 0:
			axes = append(axes, a)
		case text != given[a.Name]:
			replaced(given[a.Name], text)
			axes[i] = a
		}
		given[a.Name] = text
	}
	points := 1
	for _, a := range axes {
		if points *= len(a.Values); points > mostPoints {
			return nil, fmt.Errorf("--vary gives more than %d combinations; use fewer values, or split the study with --set", mostPoints)
		}
	}
	return axes, nil
}

// listItem matches a value and the comma after it. A backslash makes a comma a part of the value.
var listItem = regexp.MustCompile(`((?:\\,|[^,])*),`)

// readAxis parses NAME=V1,V2,…. It sorts the values if all are comparable numbers or durations. A
// value that is repeated counts once.
func readAxis(text string) (a report.Axis, err error) {
	name, list, _ := strings.Cut(text, "=")
	if name == "" || list == "" {
		return a, errors.New("must be NAME=V1,V2,…, such as n=10,20,50")
	}
	a.Name = name
	for _, match := range listItem.FindAllStringSubmatch(list+" ,", -1) {
		item := strings.ReplaceAll(match[1], `\,`, ",")
		values, err := expandRange(strings.TrimSpace(item))
		if err != nil {
			return a, err
		}
		a.Values = append(a.Values, phrase.Without(values, a.Values)...)
	}
	if numbers := scaleOf(a.Values); numbers != nil {
		slices.SortFunc(a.Values, func(x, y string) int { return cmp.Compare(numbers[x], numbers[y]) })
		a.Numbers = phrase.Each(a.Values, func(value string) float64 { return numbers[value] })
	}
	return a, nil
}

// valueRange matches FROM..TO and FROM..TO:STEP. Its six groups are each number followed by its
// unit.
var valueRange = regexp.MustCompile(`^(-?[\d.]*\d)([^\d.\\]*)\.\.(-?[\d.]*\d)([^\d.:]*)(?::([\d.]*\d)(\D*))?$`)

// expandRange returns the values of a range, or else the text itself.
func expandRange(text string) (values []string, err error) {
	m := valueRange.FindStringSubmatch(text)
	if m == nil {
		return []string{strings.ReplaceAll(text, `\..`, "..")}, nil
	}
	fromText, toText, stepText := m[1], m[3], m[5]
	fromUnit, unit, stepUnit := m[2], m[4], m[6]
	from, errFrom := strconv.ParseFloat(fromText, 64)
	to, errTo := strconv.ParseFloat(toText, 64)
	step, errStep := strconv.ParseFloat(cmp.Or(stepText, "1"), 64)
	malformed := cmp.Or(errFrom, errTo, errStep) != nil
	badStep := step == 0 || step > to-from && to > from
	mixedUnits := cmp.Or(fromUnit, unit) != unit || cmp.Or(stepUnit, unit) != unit
	switch {
	case malformed, to < from, badStep, mixedUnits:
		return nil, errors.New("invalid range: it must ascend and use one unit, as in 1..3, or with a step 0ms..100ms:20")
	case (to-from)/step >= mostValues:
		return nil, fmt.Errorf("the range has more than %d values; use a larger step, as in 100..1000:100", mostValues)
	}
	const precision = 1e9 // 3 × 0.1 is a little more than 0.3
	steps := int((to-from)/step + 1/precision)
	for i := range steps + 1 {
		value := math.Round((from+float64(i)*step)*precision) / precision
		values = append(values, strconv.FormatFloat(value, 'f', -1, 64)+unit)
	}
	return values, nil
}

// quantity matches a number and its unit, as in 5% or 10Mbit/s.
var quantity = regexp.MustCompile(`^([-+]?[\d.]+(?:e[-+]?\d+)?)(\D*)$`)

// scaleOf returns a number for each value if all are durations, or numbers with the same unit. 0 needs no unit.
// Otherwise it returns nil, and also if two numbers are equal, as with the versions 1.1 and 1.10.
func scaleOf(values []string) map[string]float64 {
	numbers, distinct, units := map[string]float64{}, map[float64]bool{}, map[string]bool{}
	for _, value := range values {
		number, unit, ok := quantityOf(value)
		if !ok || distinct[number] {
			return nil
		}
		numbers[value], distinct[number] = number, true
		if number != 0 {
			units[unit] = true
		}
	}
	if len(units) > 1 {
		return nil
	}
	return numbers
}

func quantityOf(value string) (number float64, unit string, ok bool) {
	if d, err := time.ParseDuration(value); err == nil {
		return d.Seconds(), "s", true
	}
	match := quantity.FindStringSubmatch(value)
	if match == nil {
		return 0, "", false
	}
	number, err := strconv.ParseFloat(match[1], 64)
	return number, match[2], err == nil
}

// Combinations returns the values of all points. The last axis changes fastest, so the points with small values
// on the first axis, which are often quick, come first.
func Combinations(axes []report.Axis) [][]string {
	all := [][]string{nil}
	for _, a := range axes {
		var longer [][]string
		for _, values := range all {
			for _, value := range a.Values {
				longer = append(longer, append(slices.Clone(values), value))
			}
		}
		all = longer
	}
	return all
}
