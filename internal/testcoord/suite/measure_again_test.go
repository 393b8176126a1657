package suite

import (
	"fmt"
	"strings"
	"testing"
)

func TestMistakesOfLeakChecks(t *testing.T) {
	t.Parallel()
	const header = "peers alice\nmeasure m of metric members\nmeasure e of event sent hop\n"
	for line, want := range map[string]string{
		"expect measure e again <= 2x":               "e cannot be measured again",
		"expect measure m again < 2x":                `expected "again <="`,
		"expect measure m within 1m max < 2":         `expected "again <="`,
		"expect measure m again <= 2":                `invalid multiplier "2"`,
		"expect measure m again <= -1x":              `invalid multiplier "-1x"`,
		"expect measure m again <= 2x +":             "missing",
		"expect measure m again <= 2x + few":         `"few" is not a number`,
		"expect measure m again <= 2x 10":            `"10"`,
		"measure g of metric process_goroutines":     `the runner "process" cannot count a peer's goroutines`,
		"expect all metric process_open_sockets < 9": `the runner "process" cannot read a peer's sockets and memory`,
		"measure r rate process_goroutines for 1s":   "has no rate",
	} {
		_, err := Parse("test.lab", []byte(header+line), Options{Table: table(), Runners: runners, Runner: "process"})
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s\ngot %v, want %q", line, err, want)
		}
	}
}

func TestLabMetricIsRefusedOnce(t *testing.T) {
	t.Parallel()
	const src = "lab add alice\nmeasure g of metric process_goroutines"
	_, err := Parse("test.lab", []byte(src), Options{Table: table(), Runners: runners, Runner: "process"})
	if strings.Count(fmt.Sprint(err), "cannot count") != 1 {
		t.Errorf("got %v, want one refusal", err)
	}
}
