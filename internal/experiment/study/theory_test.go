package study

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

const crashing = `param n = 3
param m = 1
param profile = lan
profile $profile
peers p[1..$n]
MEASURE
all init
p1 broadcast add news today
p1 echo early
lab sleep 1s
p1 echo now
lab kill p1
`

// Theory depends on what a measure measures, and never on its name.
func TestTheoryFitsTheMeasure(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		`a from command line="broadcast add news today" to data key=news`: "[max p50]",
		`a from command line="echo now" to suspected peer=p1`:             "[min]",
		`a from command line="echo now" to lost peer=p1`:                  "[max min]",
		`a rate gossip_packets_sent_total for 1s`:                         "[p50]",
		`a from command line="echo now" to lost peer=p1 by all !p1`:       "[max min]",
		`a from command line="echo now" to lost peer=p1 by p2`:            "[]",
		`message from sent to message`:                                    "[]",
		`message from command line="echo early" to data key=news`:         "[]",
		`lost from command line="echo early" to lost peer=p1`:             "[]",
		`lost from suspected peer=p1 to lost peer=p1`:                     "[]",
		`packets rate gossip_bytes_sent_total for 1s`:                     "[]",
	} {
		s := grid(t, strings.Replace(crashing, "MEASURE", "measure "+line, 1), "n=3,5").Results(nil)
		if got := fmt.Sprint(slices.Sorted(maps.Keys(s.Measures[0].Theory))); got != want {
			t.Errorf("%s: got theory for %s, want %s", line, got, want)
		}
	}
}

// Each point has the theory of its peers and its profile. A peer that is alone has none.
func TestTheoryFitsThePoint(t *testing.T) {
	t.Parallel()
	src := strings.Replace(crashing, "MEASURE", `measure a from command line="echo now" to suspected`, 1)
	for vary, want := range map[string]string{
		"n=1,10 profile=lan,wan": "- - 2s 10s",
		"m=3,4":                  "- -",
		"m=1 n=10":               "-",
	} {
		m := grid(t, src, strings.Fields(vary)...).Results(nil).Measures[0]
		var got []string
		for _, c := range m.Cells {
			text := "-"
			if n, ok := c.Expected["min"]; ok {
				text = m.Unit.Format(n)
			}
			got = append(got, text)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", vary, got, want)
		}
	}
}
