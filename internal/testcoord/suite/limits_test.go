package suite

import (
	"strings"
	"testing"
)

func TestLimitMistakes(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"lab chaos at for 1s":                            `invalid "at" option`,
		"lab chaos at":                                   `invalid "at" option`,
		"lab chaos at others for 1s":                     `"others" is not allowed after "at"`,
		"lab chaos at alise for 1s":                      "alice",
		"lab chaos at alice at bob for 1s":               `already set by "at alice"`,
		"lab chaos at alice !alice for 1s":               `"at" selects only 0 peers`,
		"lab chaos at any 3 for 1s":                      `"at" selects only 2 peers`,
		"lab chaos at most":                              "at most N down",
		"lab chaos at most one down for 1s":              `"one" is not a whole number`,
		"lab chaos at most 1 for 1s":                     "at most N down",
		"lab chaos kill,partition at most 0 down for 1s": `"at most 0 down" prevents all of these faults`,
		"lab chaos at most 1 down at most 2 down for 1s": `already set by "at most 1 down"`,
		"lab chaos recovery 1s for 1s":                   `"recovery" alone has no effect`,
		"lab chaos at most 1 down recovery for 1s":       "recovery D",
		"lab chaos keeping for 1s":                       "keeping NAME",
		"lab chaos keeping nothing for 1s":               "rule",
		"faults at most 1 down\nend":                     "faults needs a duration",
		"faults at alice for 1s\nend":                    "at most N down",
		"faults recovery 1s for 1s\nend":                 `"recovery" alone has no effect`,
	} {
		_, err := Parse("x.lab", []byte("peers alice bob\n"+line), Options{Table: table(), Runners: runners})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got the error %v, want %q", line, err, want)
		}
	}
}
