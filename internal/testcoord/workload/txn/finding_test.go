package txn

import (
	"slices"
	"strings"
	"testing"
)

func TestExplain(t *testing.T) {
	t.Parallel()
	long := make([]int, 100)
	for i := range long {
		long[i] = i + 1
	}
	history := parse(t, "w x 1", "-r x, w x 2", "?r x, append y 3", "r y 1 2")
	history = append(history, Txn{Steps: []Step{{F: "r", Key: "z", Read: long}}})
	got := Explain(Finding{Kind: "K", Meaning: "m", Text: "text", Txns: []int{0, 1, 2, 3, 4}}, history)
	want := []string{
		"K: m",
		"  T0: wrote 1 to key x",
		"  T1: read key x, wrote 2 to key x (failed)",
		"  T2: read key x, appended 3 to key y (outcome unknown)",
		"  T3: read 1 2 from key y",
		"  T4: read … 85 86 87 88 89 90 91 92 93 94 95 96 97 98 99 100 from key z",
		"text", "",
	}
	if !slices.Equal(strings.Split(got, "\n"), want) {
		t.Errorf("got\n%s\nwant\n%s", got, strings.Join(want, "\n"))
	}
}
