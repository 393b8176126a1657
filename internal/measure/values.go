package measure

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/quantity"
	"peerlab.example/peerlab/internal/record"
)

// This file measures numbers that peers report themselves: in the answers to a command, or in a
// field of their events. A Mark is one such answer or field, with its peer, its time and its Text.

// FieldValues measures one field of the events of the kind s.From. The Text of each mark is that
// field, or "" if the event lacks it. If the field's name ends in _ns, its numbers are durations.
func FieldValues(s Scope, field string, marks []Mark) record.Measure {
	unit := record.Unitless
	if strings.HasSuffix(field, "_ns") {
		unit = record.Nanoseconds
	}
	withField := withText(marks)
	m := Values(s, unit, withField)
	switch {
	case m.Count > 0:
		warnings := warningList(m.Warnings)
		warnings.noteFieldless(s, s.From, field, marks, withField) // warns of events without the field
		m.Warnings = warnings
		if s.Chosen { // warn of peers that the suite names, but that have no value
			m.Warnings = append(m.Warnings, Lacking(s.Peers, m.Samples)...)
		}
	case m.Why == "": // whyNoStart explains missing events or fields, of starts or not
		m.Why = cmp.Or(s.whyNoStart(field, marks, withField), noSuch(s.From)+" at these peers")
	}
	return m
}

// Values parses the text of each mark as a number, and returns a measure of them. A plain number
// has the given unit. The first valid value sets the unit of the measure, so "1.5ms" makes it one
// of durations. Values in another unit are omitted with a warning. A JSON list stands for its
// length.
func Values(s Scope, unit record.Unit, marks []Mark) record.Measure {
	chosen := setOf(s.Peers)
	m := record.Measure{Name: s.Name, Unit: unit}
	var rejected []Mark
	hasLists := slices.ContainsFunc(marks, func(m Mark) bool { return strings.HasPrefix(m.Text, "[") })
	for _, mark := range since(marks, s.Since) {
		if !chosen[mark.Peer] {
			continue
		}
		if hasLists && (mark.Text == "" || mark.Text == "null") { // a nil slice of Go
			mark.Text = "[]"
		}
		value, valueUnit := parseValue(mark.Text, unit)
		if len(m.Samples) == 0 && valueUnit != "" {
			m.Unit = valueUnit
		}
		if valueUnit == m.Unit {
			m.Samples = append(m.Samples, record.Sample{Peer: mark.Peer, From: mark.At, To: mark.At, Value: value})
		} else {
			rejected = append(rejected, mark)
		}
	}
	if len(rejected) > 0 {
		const text = "omitted %d of %d values that are non-numeric or in a different unit, such as %s at %s; " +
			"select a number, or other peers"
		first := rejected[0]
		example, total := record.Quoted(first.Text), len(rejected)+len(m.Samples)
		if len(m.Samples) == 0 {
			m.Why = "no value is a number; " + first.Peer + " has " + example
		} else {
			warning := record.Uncompared.At([]string{first.Peer}, text, len(rejected), total, example, first.Peer)
			m.Warnings = []record.Warning{warning}
		}
	}
	return Summed(m) // adds the statistics of the samples
}

// largest limits values, so that their sum stays finite.
const largest = 1e100

// parseValue returns the number in a text with its unit. The unit is "" if there is no number.
func parseValue(text string, plain record.Unit) (record.Number, record.Unit) {
	text = strings.TrimSpace(text)
	if q, ok := quantity.Parse(text); ok && math.Abs(q.Value) <= largest {
		units := [...]record.Unit{
			quantity.Number: plain, quantity.Time: record.Nanoseconds,
			quantity.Percentage: record.Share, quantity.Bandwidth: record.PerSecond,
		}
		return record.Number(q.Value), units[q.Kind]
	}
	var list []json.RawMessage
	if json.Unmarshal([]byte(text), &list) == nil && list != nil {
		return record.Number(len(list)), record.Unitless
	}
	return 0, ""
}
