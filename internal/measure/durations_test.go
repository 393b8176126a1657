package measure

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

const ms = time.Millisecond

// marksOf reads marks such as "a:10:x", with the peer, the milliseconds and, if there is one, the text.
func marksOf(text string) (out []Mark) {
	for word := range strings.FieldsSeq(text) {
		parts := append(strings.SplitN(word, ":", 3), "")
		at, _ := strconv.Atoi(parts[1])
		out = append(out, Mark{Peer: parts[0], At: time.Duration(at) * ms, Text: parts[2]})
	}
	return out
}

// valuesOf returns the samples as text, such as "a 10ms, b never".
func valuesOf(m record.Measure) string {
	return strings.Join(phrase.Each(m.Samples, func(s record.Sample) string { return s.Peer + " " + m.Format(s.Value) }), ", ")
}

func durations(s Scope, starts, ends []Mark) record.Measure {
	return Durations(s, Requests{}, starts, ends).Parts[0]
}

// wantWarnings checks that a measure has one warning or count for each of some texts, and no other.
func wantWarnings(t *testing.T, m record.Measure, want ...string) {
	t.Helper()
	got := phrase.Each(m.Warnings, func(g record.Warning) string { return g.Text })
	for _, what := range slices.Sorted(maps.Keys(m.LeftOut)) {
		got = append(got, fmt.Sprintf("%s: %d", what, m.LeftOut[what]))
	}
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("got the warnings %q, want %q", got, want)
	}
}

func TestDurations(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, starts, ends, want string
		warnings                 []string
	}{
		{"one after the other", "a:0 a:30", "a:10 a:50", "a 10ms, a 20ms", nil},
		{"a peer starts, and never ends", "a:0 b:0", "a:10", "a 10ms", []string{"no value from 1 of 2 peers"}},
		{"a receiver uses the starts of others", "a:0", "b:10 b:20", "b 10ms", nil},
		{"an end may seem a little early", "a:3", "b:0", "b 0s", nil},
		{"overlapping ones all count", "a:0 a:10 a:20", "b:100 b:110 b:120", "b 100ms, b 100ms, b 100ms", nil},
		{"a start without an end of its own is a repetition", "a:0 a:10 a:200", "b:30 b:210", "b 30ms, b 10ms",
			[]string{"starts without an end: 1"}},
		{"ids overtake each other", "a:0:x a:10:y", "b:20:y b:500:x", "b 10ms, b 500ms", nil},
		{"a lost id takes no other's end", "a:0:x a:100:y", "b:110:y", "b 10ms", []string{"starts without an end: 1"}},
		{"a duplicate has no value", "a:0:x", "b:10:x b:20:x", "b 10ms", []string{"repeated ends: 1"}},
		{"one peer misses an id", "c:0:x c:100:y", "a:10:x b:20:x a:110:y", "a 10ms, b 20ms, a 10ms", nil},
		{"another id does not end it", "a:0:x", "b:5:other b:10:x", "b 10ms", nil},
		{"a retry does not start again", "a:0:x a:100:x", "b:110:x", "b 110ms", nil},
		{"an id is used again", "a:0:x a:100:x", "b:10:x b:120:x", "b 10ms, b 20ms", nil},
		{"each peer numbers its own requests", "a:0:1 b:50:1", "b:60:1 a:70:1", "b 10ms, a 70ms", nil},
		{"a relay starts after its end", "a:0:x b:11:x", "b:10:x", "b 10ms", nil},
		{"from one id to another", "a:0:first", "b:40:last", "b 40ms", nil},
		{"from an arrival to the reply", "b:1:x a:32:y", "a:0:x b:31:y", "b 30ms", []string{"no value from 1 of 2 peers"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			got := durations(Scope{Peers: []string{"a", "b"}, From: "ask", To: "reply"}, marksOf(tt.starts), marksOf(tt.ends))
			if valuesOf(got) != tt.want {
				t.Errorf("got %s, want %s", valuesOf(got), tt.want)
			}
			wantWarnings(t, got, tt.warnings...)
		})
	}
}

// TestSlowStream measures 50 messages that take a second each, although one leaves every 100 ms.
func TestSlowStream(t *testing.T) {
	t.Parallel()
	for _, id := range []func(int) string{strconv.Itoa, func(int) string { return "" }} {
		var starts, ends string
		for i := range 50 {
			starts += fmt.Sprintf(" a:%d:%s", 100*i, id(i))
			ends += fmt.Sprintf(" b:%d:%s", 100*i+1000, id(i))
		}
		got := durations(Scope{Peers: []string{"b"}}, marksOf(starts), marksOf(ends))
		if got.Count != 50 || got.Min != record.Number(time.Second) || got.Max != got.Min {
			t.Errorf("got %s, want 50 times 1s", got)
		}
	}
}

func TestDurationsAfterWarmUp(t *testing.T) {
	t.Parallel()
	got := durations(Scope{Peers: []string{"a"}, Since: 50 * ms}, marksOf("a:0 a:70"), marksOf("a:60 a:80"))
	if valuesOf(got) != "a 10ms" {
		t.Errorf("got %s, want only the second duration", valuesOf(got))
	}
	wantWarnings(t, got)
}

func TestWhyNoDuration(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ starts, ends, want string }{
		{"", "a:1", "no matching ask event"},
		{"a:0", "a:1", "no matching ask event after the warm-up"},
		{"a:20", "b:30", "no matching reply event at a"},
		{"a:20", "a:15", "no reply event followed any ask event at a"},
	} {
		scope := Scope{Peers: []string{"a"}, Chosen: true, Since: 10 * ms, From: "ask", To: "reply"}
		if got := durations(scope, marksOf(tt.starts), marksOf(tt.ends)).Why; got != tt.want {
			t.Errorf("got %q, want %q", got, tt.want)
		}
	}
}

func TestRoundTripBeginsAtTheAsker(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct{ starts, ends, want string }{
		{"a:0:ping b:2000:pong", "b:10:ping a:2010:pong", "a 2.01s"},
		{"a:0:ping b:2000:pong", "b:10:ping a:2010:pong a:2011:pong", "a 2.01s"},
		{"a:0:x b:900:y", "c:10:x a:910:y", "a 10ms"}, // b was not asked
		{"a:0:ping c:10:x b:2000:y", "a:20:x a:2010:y", "a 20ms, a 2.01s"},
		{"b:0:x a:100:hi b:2100:y", "a:10:x b:110:hi a:2110:y", "a 10ms, a 10ms"}, // x is no reply
		{"a:0:hi b:10:x b:100:y", "b:5:hi a:20:x a:2110:y", "a 10ms, a 2.01s"},    // nor is y
	} {
		got := durations(Scope{Peers: []string{"a"}, Chosen: true}, marksOf(tt.starts), marksOf(tt.ends))
		if valuesOf(got) != tt.want {
			t.Errorf("%s: got %s, want %s", tt.starts, valuesOf(got), tt.want)
		}
	}
}
