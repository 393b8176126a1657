package suite

import (
	"strings"
	"testing"
)

func TestChaosMistakes(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"lab chaos":                                       "chaos needs a duration",
		"lab chaos 30s":                                   `missing keyword before the duration`,
		"lab chaos kil for 1s":                            `unknown chaos kind "kil"`,
		"lab chaos kill for 1s":                           `the runner "attach" cannot kill a peer`,
		"lab chaos for 1s for 2s":                         `already set by "for 1s"`,
		"lab chaos every 1s every 2s for 9s":              `already set by "every 1s"`,
		"lab chaos every 1us for 1s":                      "at least 1ms",
		"lab chaos when metric nothing = 1 for 1s":        "nothing",
		"lab chaos between steps":                         "cannot inject faults between steps",
		"lab chaos between steps &":                       "cannot be used in a block",
		"faults for 1s\nalice init\nend":                  "a fault with a fixed start time and duration",
		"faults for 1s\nlab loss 5% at 2s for 1s\nend":    "this fault starts too late: the block ends after 1s",
		"faults for 1s\nlab heal a at 0s for 1s\nend":     `"heal" is not a fault`,
		"faults for 1s\nlab freeze bob at 0s for 1s\nend": "cannot freeze a peer",
		"faults for 1s":                                   `has no "end"`,
	} {
		_, err := Parse("x.lab", []byte("peers alice bob\n"+line), Options{Table: table(), Runners: runners, Runner: "attach"})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", line, err, want)
		}
	}
}
