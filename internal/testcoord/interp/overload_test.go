package interp

import (
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/record"
)

// TestOverload has a machine that lacks CPU for some seconds. The news take from 0 s to 5 s, and
// the rate from 7 s to the end at 10 s.
func TestOverload(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		from, to time.Duration
		run      bool
		measures []string
	}{
		{0, 0, false, nil},
		{2, 3, false, nil},
		{4, 7, true, nil},
		{3, 5, true, []string{"news"}},
		{5, 8, true, []string{"heard"}},
	} {
		var opt testOptions
		opt.CPUWait = func() (time.Duration, error) {
			age := time.Since(time.Now().Truncate(time.Hour))
			return min(max(age, test.from*time.Second), test.to*time.Second), nil
		}
		_, r, err := runSuite(t, `peers alice bob
measure news from joined to message by bob
all init
lab sleep 5s
alice msg hello
lab sleep 2s
measure heard rate heard_total for 3s
`, opt, nil)
		if err != nil || !r.OK() {
			t.Fatalf("got error %v and the failures %v", err, r.Failures())
		}
		var marked []string
		for _, m := range r.Measures {
			if m.Overloaded() {
				marked = append(marked, m.Name)
			}
		}
		warned := slices.ContainsFunc(r.Warnings, func(g record.Warning) bool { return g.Kind == record.Overloaded })
		if warned != test.run || !slices.Equal(marked, test.measures) {
			t.Errorf("%+v: got the warnings %v, and marks at %q", test, r.Warnings, marked)
		}
	}
}
