package interp

import (
	"maps"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// wantFirstFailures looks for a text in the first failure of each suite. With "", the suite must pass.
func wantFirstFailures(t *testing.T, header string, suites map[string]string) {
	t.Helper()
	for src, want := range suites {
		l, r, err := runSuite(t, header+src, testOptions{}, nil)
		if err != nil || r.OK() != (want == "") || !r.OK() && !strings.Contains(r.Failures()[0].Err, want) {
			t.Errorf("%q: error %v, want the failure %q\n%s", src, err, want, l.out.String())
		}
	}
}

func TestAssignAField(t *testing.T) {
	t.Parallel()
	wantFirstFailures(t, "edition 2\npeers a b\n", map[string]string{
		"x = all member list json [1].name\nexpect $x = bob":                                 "",
		"x = retry a member list until json [0].name = alice json [1].name\nexpect $x = bob": "",
		`x = all echo {"id":1,"at":"$SELF"} json id`:                                         "",
		`x = retry all echo {"at":"$SELF"} json at`:                                          "do not agree",
		`x = a echo {"id":"null"} json id`:                                                   "",
		`x = a echo {"id":null} json id`:                                                     "id is null",
		`x = a echo {} json id`:                                                              "missing id",
		`x = retry a within 250ms echo {} json id`:                                           "in 3 attempts: missing id",
	})
	wantFirstFailures(t, "peers a\n", map[string]string{"x = retry a echo json id\nexpect $x = \"json id\"": ""})
}

func TestAttemptsHaveGrowingTimeouts(t *testing.T) {
	t.Parallel()
	wantFirstFailures(t, "peers a b\n", map[string]string{
		"edition 2\nretry all within 1m sleep 29s": "",
		"edition 2\nretry all within 1m sleep 1h":  "in 4 attempts: an attempt was not done within 30s",
		"retry all within 1m sleep 59s":            "",
	})
}

func TestRecordsWhetherLoadSucceeded(t *testing.T) {
	t.Parallel()
	_, r, err := runSuite(t, "peers a b\na init\n? a fail\nrepeat 2\n? a fail &\n? all member info $SELF\n! a fail\nend", testOptions{}, nil)
	want := record.EverTrue{`"? a fail &" in line 5`: false, `"? all member info $SELF" in line 6`: true}
	if got := r.Succeeded(); err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v and error %v, want %v", got, err, want)
	}
}
