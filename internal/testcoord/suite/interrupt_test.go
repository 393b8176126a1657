package suite

import (
	"strings"
	"testing"
)

func TestMistakesOfInterruptionsAndOutages(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"lab kill alice into start":                   "expected a fixed positive duration",
		"lab kill alice 1s into":                      "D into start|stop",
		"lab kill alice 1s into starting":             "D into start|stop",
		"lab outage alice | bob":                      "an outage needs partition sides and a duration",
		"lab outage for 1m":                           "an outage needs partition sides and a duration",
		"lab chaos outage when event joined for 1m":   "outages have their own schedule",
		"faults for 1m\nlab outage at 1s for 1s\nend": `"outage" is not a fault`,
	} {
		if _, err := parseFor("sim", "peers alice bob\n"+line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", line, err, want)
		}
	}
	for _, line := range []string{"lab kill alice into start", "lab kill into 1s into stop"} {
		if _, err := parseFor("sim", "peers alice into start\n"+line); err != nil {
			t.Errorf("%q: %v", line, err)
		}
	}
}
