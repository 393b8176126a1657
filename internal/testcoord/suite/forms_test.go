package suite

import (
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/expect"
)

func TestFormsArePlainText(t *testing.T) {
	t.Parallel()
	lines := slices.Concat(RuleForms(), expect.Forms())
	for _, f := range Forms() {
		lines = append(lines, f.Line)
		if strings.Contains(f.Meaning, "](") || strings.Contains(f.Meaning, "`") {
			t.Errorf("%s: got %q, want no markup", f.Line, f.Meaning)
		}
	}
	for _, line := range lines {
		if strings.ContainsAny(line, "`\\") {
			t.Errorf("got %q, want no markup", line)
		}
	}
}
