package study

import (
	"testing"

	"peerlab.example/peerlab/internal/membership"
)

func lan(t *testing.T) membership.Tuning {
	t.Helper()
	tuning, err := membership.Profile("lan")
	if err != nil {
		t.Fatal(err)
	}
	return tuning
}

// No formula has a number for a peer that is alone. For larger groups, the number does not fall as
// the group grows.
func TestTheory(t *testing.T) {
	t.Parallel()
	for name := range formulas {
		for _, theory := range theory(name, lan(t), []int{1, 10, 500}) {
			alone, ten, many := theory.Numbers[0], theory.Numbers[1], theory.Numbers[2]
			if alone != -1 || ten <= 0 || many < ten {
				t.Errorf("%s, %s: got %v for 1, 10 and 500 peers, want -1 and then numbers that do not fall", name, theory.Of, theory.Numbers)
			}
		}
	}
	if got := theory("bytes", lan(t), []int{10}); got != nil {
		t.Errorf("the measure bytes has theory: %v", got)
	}
}
