package interp

import (
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// TestRunGoesOnAfterInconclusive lists the failures of runs: E for inconclusive, and F for the others.
func TestRunGoesOnAfterInconclusive(t *testing.T) {
	t.Parallel()
	const (
		empty = "expect at most 1 of all within 1s event won per term"
		idle  = "lab chaos kill when event message for 1s"
	)
	for src, want := range map[string]string{
		empty + " / alice noop":                                                "E",
		empty + " / alice fail / alice fail":                                   "EF",
		"repeat 2 / " + empty + " / end / alice fail":                          "EEF",
		empty + " & / wait / alice fail":                                       "EF",
		"parallel / " + empty + " / retry bob within 2s fail / end":            "EF",
		"parallel / " + empty + " & / lab sleep 2s / end / alice fail":         "EF",
		"lab kill bob carol / expect all agree on role as v / alice become $v": "E",

		idle + " / expect alice event lost / alice fail":                      "EEF",
		idle + " / expect 1 of all event lost":                                "EE",
		idle + " / measure m from lost to joined / expect measure m max < 1s": "EE",
		idle + " / expect alice answer role = up":                             "EF",
		idle + " / alice emit put v=1 / expect all agree on event put v":      "EE",
		idle + " / all emit put v=$I / expect all agree on event put v":       "EF",
		idle + " / all emit elected / expect at most 1 of all event elected":  "EF",
		idle + " / all emit elected / expect 1 of all event elected x = 0":    "EF",
		idle + " / all emit elected / expect alice event elected x = 0":       "EF",
		empty + " / expect alice event lost":                                  "EF",
	} {
		l, r, err := runSuite(t, "peers alice bob carol\n"+strings.ReplaceAll(src, " / ", "\n")+"\n", testOptions{}, nil)
		letters := phrase.Each(r.Failures(), func(s record.Step) string { return pick(s.OnlyInconclusive, "E", "F") })
		if got := strings.Join(letters, ""); got != want || err != nil {
			t.Errorf("%s: got %s and the error %v, want %s\n%s", src, got, err, want, &l.out)
		}
	}
}
