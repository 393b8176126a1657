package study

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/report"
)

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

// listed matches a value and the comma after it. A backslash makes a comma a part of the value.
var listed = regexp.MustCompile(`((?:\\,|[^,])*),`)

// readAxis reads NAME=V1,V2,…. It sorts values that have a scale. A value that is repeated counts once.
func readAxis(text string) (a report.Axis, err error) {
	name, list, _ := strings.Cut(text, "=")
	if name == "" || list == "" {
		return a, errors.New("must be NAME=V1,V2,…, such as n=10,20,50")
	}
	a.Name = name
	for _, match := range listed.FindAllStringSubmatch(list+" ,", -1) {
		if value := strings.TrimSpace(strings.ReplaceAll(match[1], `\,`, ",")); !slices.Contains(a.Values, value) {
			a.Values = append(a.Values, value)
		}
	}
	if numbers := scaleOf(a.Values); numbers != nil {
		slices.SortFunc(a.Values, func(x, y string) int { return cmp.Compare(numbers[x], numbers[y]) })
		a.Numbers = phrase.Each(a.Values, func(value string) float64 { return numbers[value] })
	}
	return a, nil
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
