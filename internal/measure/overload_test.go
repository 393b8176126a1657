package measure

import (
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// loaded returns an Overload in which processes waited for some percent of each second.
func loaded(percents ...time.Duration) *Overload {
	o, waited := &Overload{}, time.Hour
	o.Take(0, waited)
	for i, percent := range percents {
		waited += percent * time.Second / 100
		o.Take(time.Duration(i+1)*time.Second, waited)
	}
	return o
}

func TestOverloadOfMeasures(t *testing.T) {
	t.Parallel()
	const s = time.Second
	o := loaded(0, 49, 50, 100, 0, 0, 90, 0) // lacks CPU from 2 s to 4 s, and from 6 s to 7 s
	calm, busy := record.DurationSample("", 0, 2*s), record.DurationSample("", 2*s, 3*s)
	for name, test := range map[string]struct {
		samples []record.Sample
		want    string
	}{
		"calm":           {[]record.Sample{calm, record.DurationSample("", 4*s, 6*s)}, ""},
		"a quarter":      {[]record.Sample{record.DurationSample("", 4*s, 8*s)}, "1 of 1 value"},
		"a fifth":        {[]record.Sample{record.DurationSample("", 4*s, 9*s)}, ""},
		"no time":        {[]record.Sample{record.DurationSample("", 3*s, 3*s), record.DurationSample("", 5*s, 5*s)}, "1 of 2 values"},
		"reported later": {[]record.Sample{{From: 5 * s, To: 5 * s, Value: record.Number(2 * s)}}, "1 of 1 value"},
		"one in 20":      {append(slices.Repeat([]record.Sample{calm}, 19), busy), "1 of 20 values"},
		"one in 21":      {append(slices.Repeat([]record.Sample{calm}, 20), busy), ""},
	} {
		warnings := o.Warnings(New(name, record.Nanoseconds, test.samples))
		if (len(warnings) == 0) != (test.want == "") || len(warnings) > 0 && !strings.Contains(warnings[0].Text, test.want) {
			t.Errorf("%s: got %v, want %q", name, warnings, test.want)
		}
	}
	if warnings := o.Warnings(New("hops", record.Unitless, []record.Sample{busy})); warnings != nil {
		t.Errorf("a count has the warnings %v", warnings)
	}
}

func TestOverloadOfRuns(t *testing.T) {
	t.Parallel()
	const s = time.Second
	o := loaded(0, 100, 100, 0, 100)
	if warning := o.RunWarning(0, 12*s, false); warning == nil || !strings.Contains(warning.Text, "for 3s of 12s") {
		t.Errorf("got %v, want a warning for 3s of 12s", warning)
	}
	if long, short := o.RunWarning(0, 13*s, false), o.RunWarning(4500*time.Millisecond, 5*s, false); long != nil || short != nil {
		t.Errorf("got %v for less than a quarter, and %v for less than a second, want none", long, short)
	}
	if o.RunWarning(0, time.Hour, true) == nil {
		t.Error("got no gap with force")
	}
}
