package interp

import (
	"strings"
	"testing"
)

// TestHistory writes 3 and then 4, but then reads 3, which is not linearizable.
func TestHistory(t *testing.T) {
	t.Parallel()
	l, r, err := runSuite(t, `peers alice bob
invariant linearizable read "member count" write "broadcast add"
alice broadcast add 3
bob member count
alice broadcast add 4
! alice fail
bob member count
bob sleep 1h &
lab kill bob
`, testOptions{}, nil)
	if err != nil || r.OK() {
		t.Errorf("passed %v, error %v, want a failed run", r.OK(), err)
	}
	wantOutput(t, l, `bob got "3" from "member count", which no linearization of 3 operations explains`, "bob: member count → 3")
	var got []string
	last := r.Operations[0].Start
	for _, o := range r.Operations {
		_, text, _ := strings.Cut(o.String(), " ")
		got = append(got, text)
		if o.NoEffect != (o.Line == "fail") {
			t.Errorf("%s: NoEffect is %t", o, o.NoEffect)
		}
		if o.End > 0 && (o.Start < last || o.End <= o.Start) {
			t.Errorf("%s: want a start at %s or later, and an end after the start", o, last)
		}
		last = o.End
	}
	want := "alice: broadcast add 3, bob: member count → 3, alice: broadcast add 4, alice: fail failed: this command always fails, bob: member count → 3, bob: sleep 1h did not complete"
	if text := strings.Join(got, ", "); text != want {
		t.Errorf("got %s, want %s", text, want)
	}
}
