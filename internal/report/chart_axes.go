package report

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file chooses the scales and the ticks of a study's charts. The x axis has the values of a
// parameter that the study varies, and the y axis has a measured statistic.

// axisTick is a labelled position on an axis.
type axisTick struct {
	At    float64
	Label string
}

// textWidth estimates the width of a label.
func textWidth(text string) float64 { return 6.6 * float64(utf8.RuneCountInString(text)) }

// axisPositions returns the position of each value on the x axis, from 0 to 1. Values that are not
// numbers are evenly spaced. Numbers get a linear or a logarithmic scale, whichever keeps them
// further apart.
func axisPositions(a Axis) (at []float64, logarithmic bool) {
	if len(a.Values) == 1 {
		return []float64{0.5}, false
	}
	numbers := a.Numbers
	if numbers == nil {
		for i := range a.Values {
			numbers = append(numbers, float64(i))
		}
	}
	linear, closest := normalized(numbers)
	if numbers[0] < 0 {
		return linear, false
	}
	logs := phrase.Each(numbers, math.Log)
	if numbers[0] == 0 { // 0 has no logarithm, so put it one average step before the next value
		last := len(logs) - 1
		averageStep := (logs[last] - logs[1]) / float64(max(last-1, 1))
		logs[0] = logs[1] - max(averageStep, 1)
	}
	if at, distance := normalized(logs); distance > 1.2*closest {
		return at, true
	}
	return linear, false
}

// normalized scales ascending numbers to the range from 0 to 1, and returns their smallest distance
// there.
func normalized(numbers []float64) (at []float64, closest float64) {
	first, last := numbers[0], numbers[len(numbers)-1]
	at, closest = []float64{0}, 1
	for i, n := range numbers[1:] {
		at = append(at, (n-first)/(last-first))
		closest = min(closest, at[i+1]-at[i])
	}
	return at, closest
}

// xTicks returns the ticks of the x axis. A label that would overlap the previous one is empty.
func xTicks(a Axis, xs []float64) (marks []axisTick) {
	nextFreeX := 0.0 // where there is room for the next label
	for i, value := range a.Values {
		m := axisTick{xs[i], cutTo(shownValue(value), 14)}
		if half := textWidth(m.Label)/2 + 2; m.At-half >= nextFreeX {
			nextFreeX = m.At + half
		} else {
			m.Label = ""
		}
		marks = append(marks, m)
	}
	return marks
}

// yScale is the y axis. It reaches from low to high in steps.
type yScale struct{ low, high, step float64 }

// newScale returns a y axis that covers all numbers. It always includes 0, or for a fraction,
// 100% instead. ends are the bounds of the confidence intervals. The axis grows to cover them, but
// by at most half of its range on each side, so that the curves stay readable.
func newScale(unit record.Unit, numbers, ends []float64) yScale {
	anchor := 0.0
	if unit == record.Share {
		anchor = 1
	}
	numbers = append(slices.Clone(numbers), anchor)
	low, high := slices.Min(numbers), slices.Max(numbers)
	least, most := low-(high-low)/2, high+(high-low)/2
	if low >= 0 {
		least = max(least, 0)
	}
	if unit == record.Share {
		most = high
	}
	for _, end := range ends {
		low = max(min(low, end), least)
		high = min(max(high, end), most)
	}
	switch {
	case low < high: // the usual case; the others widen an empty range
	case unit == record.Nanoseconds:
		high = float64(time.Second)
	default:
		low, high = 0, 1
	}
	const steps, rounding = 5, 1e-9
	step := roundStep((high - low) / steps)
	// Long durations get steps of whole minutes.
	if minute := float64(time.Minute); unit == record.Nanoseconds && step > minute/2 {
		step = minute * max(roundStep((high-low)/steps/minute), 1)
	}
	// Extend the axis to whole steps, but not for a mere rounding error.
	firstStep, lastStep := math.Floor(low/step+rounding), math.Ceil(high/step-rounding)
	return yScale{low: firstStep * step, high: lastStep * step, step: step}
}

// ticks returns the numbers at the steps.
func (s yScale) ticks() (numbers []float64) {
	first := math.Round(s.low / s.step)
	for i := range int(math.Round((s.high-s.low)/s.step)) + 1 {
		n, _ := strconv.ParseFloat(fmt.Sprintf("%.12g", (first+float64(i))*s.step), 64) // so that 100% is not a little less
		numbers = append(numbers, n)
	}
	return numbers
}

// clips reports whether the end of an interval is cut off by the axis. An axis that ends at 0, or
// at 100% for a fraction, does not count as cutting it off.
func (s yScale) clips(unit record.Unit, end float64) bool {
	below := end < s.low && s.low != 0
	above := end > s.high && unit != record.Share
	return below || above
}

// roundStep returns the smallest number that is at least n and is 1, 2 or 5 times a power of ten.
func roundStep(n float64) float64 {
	if n <= 0 {
		return 1
	}
	power := math.Pow(10, math.Floor(math.Log10(n)))
	for _, by := range []float64{1, 2, 5} {
		if by*power >= n*(1-1e-9) {
			return by * power
		}
	}
	return 10 * power
}
