package coordinator

import (
	"testing"

	"peerlab.example/peerlab/internal/testcoord/suite"
)

func TestSelection(t *testing.T) {
	t.Parallel()
	one, two := &suite.Suite{Name: "one"}, &suite.Suite{Name: "two", Tags: []string{"slow"}}
	for _, tt := range []struct {
		runPlan
		want int
	}{
		{runPlan{}, 2},
		{runPlan{filter: "o$"}, 1},
		{runPlan{tags: []string{"!slow"}}, 1},
		{runPlan{tags: []string{"nosuch"}}, 0},
		{runPlan{filter: "o", tags: []string{"slow", "!slow"}}, 0},
	} {
		got, err := tt.selectSuites([]*suite.Suite{one, two})
		if len(got) != tt.want || (err == nil) != (tt.want > 0) {
			t.Errorf("%+v: got %d suites and error %v, want %d suites", tt.runPlan, len(got), err, tt.want)
		}
	}
}
