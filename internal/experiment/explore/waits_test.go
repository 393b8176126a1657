package explore

import (
	"fmt"
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

func TestEachLineHasItsOwnWaitingTime(t *testing.T) {
	t.Parallel()
	step := func(line int, text string) record.Step {
		return record.Step{Line: line, Text: text, Kind: record.ExpectStep, Status: record.Passed}
	}
	r := &record.Run{File: "x.lab", Steps: []record.Step{step(2, "ring"), step(4, "loop"), step(4, "loop"), step(6, "ring")}}
	got := phrase.Each(waitsByLine(r), func(m record.Measure) string { return fmt.Sprint(m.Name, " ", m.Count) })
	if want := []string{"x.lab:2: ring 1", "loop 2", "x.lab:6: ring 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
