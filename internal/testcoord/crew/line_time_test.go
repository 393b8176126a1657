package crew

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
)

func TestParseStamp(t *testing.T) {
	t.Parallel()
	const second = 1893499200 // 2030-01-01T12:00:00Z
	for text, want := range map[string]struct{ after, step time.Duration }{
		"2030-01-01T12:00:00Z":             {0, time.Second},
		"2030-01-01T13:00:00.250+01:00":    {250e6, time.Millisecond},
		"2030-01-01T13:00:00.250+0100":     {250e6, time.Millisecond},
		"2030-01-01 12:00:00,000001Z":      {1e3, time.Microsecond},
		"2030-01-01T12:00:00.12345678901Z": {123456789, 1},
		"1893499200":                       {0, time.Second},
		"1893499200.25":                    {250e6, 10 * time.Millisecond},
		"1893499200250":                    {250e6, time.Millisecond},
		"1893499200250.5":                  {250.5e6, 100 * time.Microsecond},
		"1893499200250001":                 {250001e3, time.Microsecond},
		"1893499200250000001":              {250000001, 1},
		"1893499200.2500000019":            {250000001, 1},
	} {
		got, step, ok := parseStamp(text)
		if !ok || !got.Equal(time.Unix(second, int64(want.after))) || step != want.step {
			t.Errorf("%s: got %v in steps of %s, want %+v", text, got, step, want)
		}
	}
	for _, text := range []string{"", "12", "3.5s", "1.8934992e9", "18934992002", "9999999999", "12:00:00", "2030-01-01T12:00:00"} {
		if got, _, ok := parseStamp(text); ok {
			t.Errorf("%s: got %v, want no time", text, got)
		}
	}
}

// TestOwnTimes reads a line at 10 s, 20 s and so on. Each names a time of the run, or none.
func TestOwnTimes(t *testing.T) {
	t.Parallel()
	type seconds = []float64
	for name, test := range map[string]struct {
		clocks Clocks
		stamps []string
		want   seconds
	}{
		"read late":       {SharedClock, []string{"08.249", "12.499"}, seconds{8.25, 12.5}},
		"whole seconds":   {SharedClock, []string{"07", "19", "30"}, seconds{8, 20, 30}},
		"in the future":   {SharedClock, []string{"59.000"}, seconds{10}},
		"out of order":    {SharedClock, []string{"08.999", "06.999"}, seconds{9, 9}},
		"some without":    {SharedClock, []string{"", "04.999", ""}, seconds{5, 5, 30}},
		"clock is behind": {SharedClock, []string{"-1", "05.000"}, seconds{10, 20}},
		"other machine":   {SeparateClocks, []string{"08.999", "19.997", "24.999"}, seconds{10, 19.998, 25}},
		"simulation":      {SimulatedClocks, []string{"09.999", "12.000"}, seconds{10, 20}},
	} {
		synctest.Test(t, func(t *testing.T) { // begins at 2000-01-01T00:00:00Z
			c := New([]string{"alice"}, Options{Book: record.New(record.Run{}), Clocks: test.clocks})
			log := logCapturingMachine{crew: c, instance: c.peers["alice"].instance}
			for _, stamp := range test.stamps {
				_ = sleep.For(t.Context(), 10*time.Second)
				if stamp == "-1" {
					_, _ = fmt.Fprintln(log, "time=1999-12-31T23:59:55.000Z event=tick")
				} else {
					_, _ = fmt.Fprintf(log, "time=2000-01-01T00:00:%sZ event=tick\n", stamp)
				}
			}
			got := map[bool]seconds{}
			for _, e := range c.opt.Book.Run().Aligned() {
				got[e.CapturedOutside()] = append(got[e.CapturedOutside()], float64(e.At.Milliseconds())/1000)
			}
			if !slices.Equal(got[true], test.want) || !slices.Equal(got[false], test.want) {
				t.Errorf("%s: got lines at %v and events at %v, want %v", name, got[true], got[false], test.want)
			}
		})
	}
}
