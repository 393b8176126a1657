package interp

import (
	"strings"
	"testing"
)

// TestMessageKindsMustExist relies on fake peers, which have sent only call:accept.
func TestMessageKindsMustExist(t *testing.T) {
	t.Parallel()
	for lines, unsent := range map[string]string{
		"lab loss 100% on call:accept / lab sleep 1s / lab kill all": "",
		"lab loss 100% on app":                                           "",
		"lab loss 0% on call:acept":                                      "",
		"lab loss 100% on call:acept":                                    "call:acept; the message kinds of this run: call:accept",
		"lab loss 100% on call:accept,reply:accept":                      "reply:accept",
		"lab outage alice | bob on call:acept for 1s":                    "call:acept",
		"faults for 2s / lab loss 100% on call:acept at 0s for 1s / end": "call:acept",
	} {
		src := "peers alice bob\n" + strings.ReplaceAll(lines, " / ", "\n") + "\nlab sleep 1s"
		l, r, _ := runSuite(t, src, testOptions{}, nil)
		if r.OK() != (unsent == "") || !r.OK() && !r.Failures()[0].OnlyInconclusive {
			t.Errorf("%s: want passed=%v, or else inconclusive\n%s", lines, unsent == "", l.out.String())
		}
		if unsent != "" {
			wantOutput(t, l, "no peer sent "+unsent)
		}
	}
}
