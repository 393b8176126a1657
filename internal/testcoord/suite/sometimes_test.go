package suite

import "testing"

func TestNeedsIndependentRuns(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]bool{
		"expect all event lost":                                  false,
		"sometimes all event lost":                               true,
		"repeat 2\nsometimes all event lost\nend":                true,
		"measure delay from sent to message within 5s at others": true,
	} {
		s, err := Parse("a.lab", []byte("peers alice bob\n"+line), Options{Table: table()})
		if err != nil {
			t.Fatal(err)
		}
		if got := s.NeedsIndependentRuns(); got != want {
			t.Errorf("%q: got %t, want %t", line, got, want)
		}
	}
}
