package measure

import (
	"testing"

	"peerlab.example/peerlab/internal/record"
)

func TestFieldValues(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		field, marks, want, why string
		warnings                []string
	}{
		{"hops", "a:0:9 a:10:3 b:11:9 a:12:-1.5", "a 3, a -1.5", "", nil},
		{"took", "a:10:1.5ms a:11:0s", "a 1.5ms, a 0s", "", nil},
		{"took_ns", "a:10:2000", "a 2µs", "", nil},
		{"view", `a:10:["x","y"] a:11:[]`, "a 2, a 0", "", nil},
		{"hops", "a:10:3 a:11:NaN a:12:Inf a:13:2s a:14", "a 3", "", []string{`omitted 3 of 4 values that are non-numeric or in a different unit, such as "NaN" at a`, "have no field hops"}},
		{"hops", "a:10:many", "", `no value is a number; a has "many"`, nil},
		{"hops", "a:10", "", "no deliver event has a field hops", nil},
		{"hops", "b:10:1", "", "no matching deliver event at these peers", nil},
	} {
		got := FieldValues(Scope{Peers: []string{"a"}, Since: 10 * ms, From: "deliver"}, tt.field, marksOf(tt.marks))
		if valuesOf(got) != tt.want || got.Why != tt.why {
			t.Errorf("%s: got %q and %q, want %q and %q", tt.marks, valuesOf(got), got.Why, tt.want, tt.why)
		}
		wantWarnings(t, got, tt.warnings...)
	}
}

func TestCompare(t *testing.T) {
	t.Parallel()
	tenth, percent := record.Number(0.1), record.Number(99.9)
	for _, tt := range []struct {
		a, b record.Number
		want int
	}{
		{tenth + tenth + tenth, 0.3, 0}, {0.999, percent / 100, 0}, {0.999999, 1, -1}, {0, 0, 0},
		{record.Never, 1e30, 1}, {60e9 + 1, 60e9, 1},
	} {
		if got := Compare(tt.a, tt.b); got != tt.want {
			t.Errorf("Compare(%v, %v) = %d, want %d", tt.a, tt.b, got, tt.want)
		}
	}
}

func TestRoundsWithoutValues(t *testing.T) {
	t.Parallel()
	round := func(marks string) record.Measure {
		return Values(Scope{Peers: []string{"a"}}, record.Unitless, marksOf(marks))
	}
	for _, tt := range []struct{ first, second, warning string }{
		{"a:0:5ms", "a:1:soon", "rounds without a value: 1"},
		{"a:0:soon", "a:1:5ms", "rounds without a value: 1"},
		{"a:0:5ms", "a:1:7", "round with a different unit"},
	} {
		got := Joined(round(tt.first), round(tt.second))
		if wantWarnings(t, got, tt.warning); valuesOf(got) != "a 5ms" || got.Why != "" {
			t.Errorf("got %+v, want only 5ms", got)
		}
	}
}
