package fast

import (
	"slices"
	"testing"

	"peerlab.example/peerlab/internal/record"
)

// TestGraphWithoutMembership checks that an ID from before a restart is no link, since it reaches nobody.
func TestGraphWithoutMembership(t *testing.T) {
	t.Parallel()
	r := simulated(t, specOfText(t, "x.lab", `profile none
peers alice bob
all init
old = bob member local
lab restart bob
bob init
new = bob member local
measure before graph echo "$old" json id
measure after graph echo "$new" json id
`, nil))
	for name, want := range map[string]record.Number{"before.components": 2, "before.dead": 1, "after.components": 1, "after.dead": 0} {
		if i := slices.IndexFunc(r.Measures, func(m record.Measure) bool { return m.Name == name }); i < 0 || r.Measures[i].Max != want {
			t.Errorf("%s: want %v in %+v", name, want, r.Failures())
		}
	}
}
