package suite

import (
	"strings"
	"testing"
)

func TestLimitsApplyToEachTypedLine(t *testing.T) {
	t.Parallel()
	s, err := parse("a.lab", "peers alice\n")
	for i := 0; i <= maxSteps && err == nil; i++ {
		_, err = s.ParseMore("lab sleep 1s #" + strings.Repeat("x", MaxSource/maxSteps))
	}
	if err != nil {
		t.Error(err)
	}
}

func TestUnfinished(t *testing.T) {
	t.Parallel()
	s, err := parse("a.lab", "peers alice\n")
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"alice init": false, "repeat 2": true, "[linux] repeat 2\n  alice init": true, "repeat 2\nparallel\nend": true, "repeat 2\nalice init\nend": false, "end": false,
	} {
		if s.Unfinished(text) != want {
			t.Errorf("%q: got %t", text, !want)
		}
	}
}

// TestFaultsBetweenStepsBeforeAPrompt checks that a lab opens a suite that explore has written.
func TestFaultsBetweenStepsBeforeAPrompt(t *testing.T) {
	t.Parallel()
	const src = "alice init\nalice noop\n"
	const chaos = "lab chaos between steps"
	opt := Options{Table: table(), Runners: runners, Prompt: true}
	if _, err := Parse("x.lab", []byte(src+chaos), opt); err != nil {
		t.Errorf("in the file: %v", err)
	}
	s, err := Parse("x.lab", []byte(src), opt)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.ParseMore(chaos); err == nil {
		t.Error("at the prompt: got no error")
	}
}
