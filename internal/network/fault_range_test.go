package network

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestRangesInRules(t *testing.T) {
	t.Parallel()
	r, err := ParseFault("partition p[2..5000] q[08..100] | *")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"p2": true, "p5000": true, "q08": true, "q100": true,
		"p1": false, "p5001": false, "p02": false, "q8": false, "q008": false, "p": false, "p+3": false, "pp3": false,
	} {
		if got := r.Crosses(name, "alice"); got != want {
			t.Errorf("%s is in a range: got %t, want %t", name, got, want)
		}
	}
	for text, twice := range map[string]string{"p[1..50] | p[50..90]": "p50", "p[20..30] | p[1..50]": "p20", "p7 | p[1..50]": "p7"} {
		if _, err := ParseFault("partition " + text); err == nil || !strings.Contains(err.Error(), twice+" is given twice") {
			t.Errorf("%s: got %v, want that %s is given twice", text, err, twice)
		}
	}
}

func TestWithRanges(t *testing.T) {
	t.Parallel()
	run := func(format string, first, last int) (names []string) {
		for n := first; n <= last; n++ {
			names = append(names, fmt.Sprintf(format, n))
		}
		return names
	}
	names := slices.Concat([]string{"alice"}, run("p%d", 1, 120), run("p%d", 122, 123), run("q%02d", 5, 100))
	group := WithRanges(names)
	if got, want := strings.Join(group, " "), "alice p[1..120] p122 p123 q[05..100]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got := WithoutRanges(group, append([]string{"p121"}, names...)); !slices.Equal(got, names) {
		t.Errorf("got %v, want %v", got, names)
	}
}
