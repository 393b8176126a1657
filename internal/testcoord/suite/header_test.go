package suite

import (
	"strings"
	"testing"
)

func TestDate(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]string{
		"":                                 "0001-01-01",
		"date 2027-01-31":                  "2027-01-31 00:00:00 +0000 UTC",
		"param d = 2000-01-01\ndate $d":    "2000-01-01 00:00:00",
		"date 2027-02-30":                  `invalid date "2027-02-30"; write a day from 2000-01-01 to 2149-12-31`,
		"date 1999-12-31":                  "invalid date",
		"date 2150-01-01":                  "invalid date",
		"date 2027-01-31 12:00":            `"12:00"`,
		"date 2027-01-31\ndate 2027-02-01": "date is already set in line 1",
	} {
		var got string
		if s, err := parse("a.lab", header+"\nalice init\n"); err != nil {
			got = err.Error()
		} else {
			got = s.Date.String()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %q, want %q", header, got, want)
		}
	}
}

func TestReplay(t *testing.T) {
	t.Parallel()
	for _, want := range []Replay{{true, "lan"}, {false, "lan"}, {true, "wan"}} {
		line := want.SeedLine(7)
		if s, err := parse("a.lab", line+"\nalice init\n"); err != nil {
			t.Error(err)
		} else if s.Seed != 7 || *s.Replay != want {
			t.Errorf("%s: got seed %d and %+v, want %+v", line, s.Seed, s.Replay, want)
		}
	}
	for rest, want := range map[string]string{
		"": "incomplete line", "fast latency": "incomplete line", "quick": `"quick"`, "fast wan": `"wan"`,
		"fast latency far": `"far"`, "fast latency wan too": `"too"`,
	} {
		if _, err := parse("a.lab", "seed 7 replay "+rest+"\nalice init\n"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got error %v, want %s", rest, err, want)
		}
	}
}

func TestStrict(t *testing.T) {
	t.Parallel()
	for src, want := range map[string]bool{
		"strict\nalice init\n":                       true,
		"strict\npeers strict\nstrict init\n":        true,
		"strict\nstrict init\n":                      true,
		"alice init\n":                               false,
		"strict init\n":                              false,
		"peers strict\nstrict init\n":                false,
		"strict = 3\nalice init\nalice echo $strict": false,
	} {
		if s, err := parse("a.lab", src); err != nil {
			t.Errorf("%q: %v", src, err)
		} else if s.Strict != want {
			t.Errorf("%q: got Strict %t, want %t", src, s.Strict, want)
		}
	}
	for _, src := range []string{"alice init\nstrict\n", "strict off\nalice init\n"} {
		if _, err := parse("a.lab", src); err == nil {
			t.Errorf("%q: got no error", src)
		}
	}
}
