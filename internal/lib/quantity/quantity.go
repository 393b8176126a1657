// Package quantity reads numbers with units, as people type them: 500 ms, 99 % or 10Mbps.
//
//	q, ok := quantity.Parse("99 %") // Quantity{0.99, Percentage}
package quantity

import (
	"cmp"
	"math"
	"math/big"
	"strconv"
	"strings"
	"time"
)

// Kind says what a quantity measures.
type Kind int

// The kinds of quantities, with the units of their values.
const (
	Number     Kind = iota
	Time            // nanoseconds
	Percentage      // 1 for 100%
	Bandwidth       // bytes per second
)

// Quantity is a number with its kind.
type Quantity struct {
	Value float64
	Kind  Kind
}

// Parse reads a quantity of any kind.
func Parse(text string) (q Quantity, ok bool) {
	if n, err := strconv.ParseFloat(text, 64); err == nil {
		return Quantity{n, Number}, !math.IsNaN(n)
	}
	number, unit := cut(text)
	// Reject a text without a number or a unit, or with a second number, such as "1 2".
	if second, _ := cut(unit); number == "" || unit == "" || second != "" {
		return q, false
	}
	if unit == "%" {
		n, err := strconv.ParseFloat(number+"e-2", 64) // 99.9 / 100 is not 0.999
		return Quantity{n, Percentage}, err == nil
	}
	if perUnit := bytesPerSecond(unit); perUnit > 0 {
		n, err := strconv.ParseFloat(number, 64)
		return Quantity{n * perUnit, Bandwidth}, err == nil
	}
	d, err := Duration(text)
	return Quantity{float64(d), Time}, err == nil
}

// cut separates the digits at the start of a text from the rest.
func cut(text string) (number, unit string) {
	unit = strings.TrimLeft(text, "+-.0123456789")
	return strings.TrimSuffix(text, unit), strings.TrimSpace(unit)
}

// IsUnit reports whether a word can follow a number.
func IsUnit(word string) bool {
	_, ok := Parse("1 " + word)
	return ok && !strings.ContainsAny(word, "0123456789")
}

var longUnits = map[string]string{"msec": "ms", "millisecond": "ms", "sec": "s", "second": "s", "min": "m", "minute": "m", "hour": "h"}

// Duration is like time.ParseDuration, but also takes blanks, and units such as sec and minutes. A
// number without a unit is in seconds.
func Duration(text string) (time.Duration, error) {
	text = strings.Join(strings.Fields(text), "")
	if n, err := strconv.ParseFloat(text, 64); err == nil {
		text = strconv.FormatFloat(n, 'f', -1, 64) + "s"
	}
	number, unit := cut(text)
	return time.ParseDuration(number + cmp.Or(longUnits[strings.TrimSuffix(unit, "s")], unit))
}

var prefixes = map[string]float64{"": 1, "k": 1e3, "m": 1e6, "g": 1e9, "ki": 1 << 10, "mi": 1 << 20, "gi": 1 << 30}

// Bytes reads a size such as 500MB or 8 GiB.
func Bytes(text string) (size float64, ok bool) {
	number, unit := cut(text)
	prefix, isSize := strings.CutSuffix(unit, "B")
	n, err := strconv.ParseFloat(number, 64)
	perUnit := prefixes[strings.ToLower(prefix)]
	return n * perUnit, err == nil && isSize && perUnit > 0
}

// bytesPerSecond returns the size of a unit of bandwidth, or 0. People write Mb/s for both bits and
// bytes, so that is no unit.
func bytesPerSecond(unit string) float64 {
	lower := strings.ToLower(unit)
	for _, bytes := range []string{"B/s", "B/S", "Bps"} {
		if prefix, ok := strings.CutSuffix(unit, bytes); ok {
			return prefixes[strings.ToLower(prefix)]
		}
	}
	for _, bits := range []string{"bit/s", "bits/s", "bit", "bps"} {
		if prefix, ok := strings.CutSuffix(lower, bits); ok {
			return prefixes[prefix] / 8
		}
	}
	return 0
}

// Compare compares a value with a bound, as cmp.Compare does. ok is false unless both have the same
// kind. But 0 needs no unit, and a percentage is also a bound for a number.
func Compare(value, bound string) (order int, ok bool) {
	b, ok := Parse(bound)
	if !ok {
		return 0, false
	}
	v, ok := Parse(value)
	plainZero := Quantity{Value: 0, Kind: Number}
	kindsFit := v.Kind == b.Kind || v == plainZero || b == plainZero || v.Kind == Number && b.Kind == Percentage
	if !ok || !kindsFit {
		return 0, false
	}
	// Large integers, such as IDs, can round to the same float. Compare them exactly.
	if v == b {
		m, wholeM := new(big.Int).SetString(value, 10)
		n, wholeN := new(big.Int).SetString(bound, 10)
		if wholeM && wholeN {
			return m.Cmp(n), true
		}
	}
	return cmp.Compare(v.Value, b.Value), true
}
