package maelstrom

import (
	"fmt"
	"strings"
	"testing"
)

func TestInitShowsAnUnfinishedLine(t *testing.T) {
	t.Parallel()
	for output, want := range map[string]string{
		`{"src": "n0"}`: `its unfinished line begins with: {"src": "n0"}`,
		"finished\n":    "and flush it",
	} {
		inLab(t, "n0", func(t *testing.T, l *lab) {
			_, _ = fmt.Fprint(l.out["n0"], output)
			if err := l.Init(t.Context(), "n0"); !strings.HasSuffix(fmt.Sprint(err), want) {
				t.Errorf("after %q: got %v, want %q", output, err, want)
			}
		})
	}
}
