package suite

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// TestRunnerCannotMakeAFault checks the errors for a runner that can only make partitions.
func TestRunnerCannotMakeAFault(t *testing.T) {
	t.Parallel()
	_, err := Parse("x.lab", []byte(`peers alice bob
d =     alice noop
lab     partition alice | bob
lab     partition $d | bob
lab     latency 5ms
[sim]   lab loss 5%
[netns] lab loss 5%
lab     latency $d alice | bob
repeat  2 as i
  lab     loss $i%
end
[!netns] parallel
  lab     loss 1%
end
`), Options{Table: table(), Runners: runners, Runner: "netns", Lacks: func(a Ability) error {
		return map[Ability]error{CanDelay: errors.New("latency: the kernel lacks it"), CanLose: errors.New("loss: the kernel lacks it")}[a]
	}})
	var errs Errors
	if !errors.As(err, &errs) {
		t.Fatalf("got error %v, want Errors", err)
	}
	got := phrase.Each(errs, (*Error).Error)
	const why = ": the kernel lacks it; write [!netns] before the line to skip it there"
	want := []string{"x.lab:5:9: latency" + why, "x.lab:7:13: loss" + why, "x.lab:8:9: latency" + why, "x.lab:10:11: loss" + why}
	if d := cmp.Diff(want, got); d != "" {
		t.Errorf("-want +got:\n%s", d)
	}
}
