package interp

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/network"
)

func TestIdleFaultWarns(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]int{
		"lab hangup 99% alice -> bob":                    0,
		"lab hangup 0% alice -> bob":                     0,
		"lab hangup 1% alice -> bob":                     1,
		"repeat 2\nlab hangup 1% for 1s\nend":            1,
		"faults for 3s\nlab hangup 1% at 1s for 1s\nend": 1,
		"lab chaos hangup for 10s":                       1,
		"lab chaos hangup,latency for 10s":               0,
		"lab dns hang alice -> bob":                      1,
		"lab fragment 1%":                                1,
		"lab truncate 99%":                               0,
		"lab chaos truncate for 10s":                     1,
		"faults for 3s\nlab dns fail at 1s for 1s\nend":  1,
	} {
		var opt testOptions
		opt.Faults, opt.FaultHit = &kernel{}, func(r network.Fault) bool { return r.Percent == 99 }
		l, _, err := runSuite(t, "peers alice bob\n"+steps, opt, nil)
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Count(l.out.String(), " lasts"); got != want {
			t.Errorf("%s: got %d warnings, want %d\n%s", steps, got, want, &l.out)
		}
	}
}
