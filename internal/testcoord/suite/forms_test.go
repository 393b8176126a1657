package suite

import (
	"strings"
	"testing"
)

func TestFormsArePlainText(t *testing.T) {
	t.Parallel()
	for _, f := range Forms() {
		if strings.Contains(f.Meaning, "](") || strings.Contains(f.Meaning, "`") {
			t.Errorf("%s: got %q, want no markup", f.Line, f.Meaning)
		}
	}
}
