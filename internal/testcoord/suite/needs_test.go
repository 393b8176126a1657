package suite

import (
	"slices"
	"testing"
)

func TestRealProcessesAreMachines(t *testing.T) {
	t.Parallel()
	if _, err := parseFor("process", NeedsMachines+"\nalice init"); err != nil {
		t.Error(err)
	}
}

func TestNeedsMachinesCanBeACommandOfAService(t *testing.T) {
	t.Parallel()
	for peers, isHeader := range map[string]bool{"": true, "peers needs\n": false} {
		s, err := parseFor("process", "program ./service $COORDINATOR\n"+peers+"needs machines\nlab sleep 1s")
		if err != nil {
			t.Fatal(err)
		}
		if got := slices.Contains(s.Needs, CanIsolate); got != isHeader {
			t.Errorf("after %q: got a header line: %t, want %t", peers, got, isHeader)
		}
	}
}
