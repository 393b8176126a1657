package study

import (
	"strings"
	"testing"
)

func TestRanges(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"1..3,10": "1 2 3 10", "0..0.3%:0.1": "0% 0.1% 0.2% 0.3%", "0ms..50ms:20ms": "0ms 20ms 40ms", `1\..3,p[1..2]`: "1..3 p[1..2]",
		"3..1": "", "1s..2m": "", "1..1000000000": "", "0.1..0.5": "",
	} {
		a, err := readAxis("v=" + text)
		if got := strings.Join(a.Values, " "); got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q and error %v, want %q", text, got, err, want)
		}
	}
}
