package suite

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
)

// linesWithOptions has the beginning of each line, and then its options.
var linesWithOptions = [][]string{
	{"lab chaos kill", "for 9s", "at once", "at alice,bob", "every 500 ms", "longest 1s", "at most 1 down", "recovery 2s", "process"},
	{"lab chaos", "for 9s", "when members alive = 1", "every 1s", "at alice"},
	{"lab churn", "up 1m", "down 5s", "for 2m", "shape 0.5", "at bob", "stop", "as new"},
	{"lab kill alice", "for 1s", "torn", "silent", "20ms into stop"},
	{"lab loss 5% alice -> bob", "for 1s", "on packets", "as lossy"},
	{"measure m from publish to deliver", "per id", "within 5s", "at others", "by alice", "after 10s"},
}

func TestOrderOfOptionsDoesNotMatter(t *testing.T) {
	t.Parallel()
	property.Check(t, func(t *rapid.T) {
		line := rapid.SampledFrom(linesWithOptions).Draw(t, "line")
		meaning := func(options []string) *Suite {
			s, err := parseFor("sim", "peers alice bob\n"+line[0]+" "+strings.Join(options, " ")+"\n")
			if err != nil {
				t.Fatal(err)
			}
			return s
		}
		shuffled := rapid.Permutation(line[1:]).Draw(t, "options")
		if d := cmp.Diff(meaning(line[1:]), meaning(shuffled), sameMeaning(), cmpopts.IgnoreFields(Step{}, "Text"), cmpopts.IgnoreFields(Suite{}, "Mentions")); d != "" {
			t.Fatalf("the order changes the meaning (-before +after):\n%s", d)
		}
	})
}

func FuzzLine(f *testing.F) {
	for _, line := range linesWithOptions {
		f.Add(strings.Join(line, " "))
	}
	f.Add(`expect alice json [].peers[0].name != "1.10"`)
	f.Add("expect alice metric age_seconds <= 99 %")
	opt := Options{Table: table(), Runners: runners, Runner: "sim", Read: reader(nil)}
	f.Fuzz(func(t *testing.T, line string) { checkParsed(t, []byte("peers alice bob\n"+line), opt) })
}
