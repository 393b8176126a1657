package suite

import "testing"

func TestConsoleLine(t *testing.T) {
	t.Parallel()
	s, err := parse("a.lab", "param n = 3\npeers alice bob\nlater = alice member count\n")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		"bob member count # all":     "member count",
		"bob within 1s member count": "member count",
		"bob echo $SELF $I $n":       "echo bob 2 3",
		"bob echo $later":            "",
		"bob testfilters":            "",
		"bob nonsense":               "",
	} {
		if got, ok := s.ConsoleLine("bob", text); ok != (want != "") || ok && got != want {
			t.Errorf("%s: got %q and %t, want %q", text, got, ok, want)
		}
	}
}
