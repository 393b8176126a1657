package interp

import (
	"strings"
	"testing"
)

func TestSizesOfAny(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]int{
		"lab kill any 0": 0, "lab kill any 0%": 0, "lab kill any 1%": 1, "lab kill any 28%": 7, "lab kill any 100% !p1": 24,
		"k = 50%\nlab kill any $k":                                      13,
		"lab kill p[1..5]\nlab kill any 50%":                            15,
		"any 0 fail\nlab kill others":                                   25,
		"lab chaos kill at any 0 for 1m":                                0,
		"lab chaos kill at any 0 between steps\nall init\nlab sleep 1m": 0,
		"lab churn up 1s down 1s at any 0% for 1m":                      0,
	} {
		got := 0
		for _, l := range runSeed(t, 1, "peers p[1..25]\n"+steps+"\n").Lives {
			if l.End == "kill" {
				got++
			}
		}
		if got != want {
			t.Errorf("%q: got %d kills, want %d", steps, got, want)
		}
	}
}

func TestCheckOfNobodyFails(t *testing.T) {
	t.Parallel()
	for _, step := range []string{
		"expect any $k members alive = 9", "expect any $k never 1s event lost", "expect any $k agree on role",
		"! any $k noop", "retry any $k within 1s fail",
	} {
		l, r, _ := runSuite(t, "peers a b\nk = a echo 0\n"+step+"\n", testOptions{}, nil)
		if r.OK() || !strings.Contains(l.out.String(), "picks no peer") {
			t.Errorf("%s: want a failure because it has no peer\n%s", step, l.out.String())
		}
	}
}
