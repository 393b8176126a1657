package interp

import "testing"

// TestInvariants checks that a violated invariant fails the run even if all steps pass. Here, a
// running peer is declared lost.
func TestInvariants(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
invariant no-false-death
invariant views-agree within 2s
invariant no-duplicates
all init
lab sleep 3s
alice accuse bob
lab sleep 3s
`, testOptions{}, nil)
	if err != nil || r.OK() {
		t.Errorf("passed %v, error %v, want a failed run", r.OK(), err)
	}
	wantStatuses(t, l, r, "5 ok", "6 ok", "7 ok", "8 ok", "2 FAIL", "3 FAIL", "4 ok")
	wantOutput(t, l,
		"alice declared bob lost at 3.000s, but bob was running", "    3.000s alice: lost peer=bob",
		"at 6.000s alice believes alice, carol to be alive, but the actual members are alice, bob, carol",
	)
}

// TestInvariantsHold checks that peers can be ended on purpose without a violation. Invariants are
// also checked after a failed step.
func TestInvariantsHold(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob carol
invariant no-false-death
invariant views-agree within 1s
all init
lab sleep 2s
lab kill carol
lab sleep 3s
expect alice output = nothing
alice noop
`, testOptions{}, nil)
	if err != nil {
		t.Error(err)
	}
	wantStatuses(t, l, r, "4 ok", "5 ok", "6 ok", "7 ok", "8 FAIL", "9 skip", "2 ok", "3 ok")
}
