package cli

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/txtar"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/testkit/need"
)

// TestMistakes runs the command lines of testdata/mistakes.txt.
func TestMistakes(t *testing.T) {
	need.Unix(t, "error messages")
	cases, err := txtar.ParseFile("testdata/mistakes.txt")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := txtar.Write(cases, dir); err != nil {
		t.Fatal(err)
	}
	t.Chdir(dir)
	t.Setenv("XDG_STATE_HOME", dir)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute) // ends commands that start by mistake
	defer cancel()
	_, lines, _ := strings.Cut(string(cases.Comment), "\n")
	var line, errs string
	for next := range strings.Lines(lines) {
		next = strings.TrimSuffix(next, "\n")
		if want, ok := strings.CutPrefix(next, "  "); ok {
			if !strings.Contains(errs, want) {
				t.Errorf("peerlab %s\ngot  %swant %s", line, errs, want)
			}
		} else if next != "" {
			line = next
			var stdout, stderr bytes.Buffer
			code := Run(ctx, strings.Fields(line), cmdline.Stdio{In: os.Stdin, Out: &stdout, Err: &stderr}, chatOnly())
			if code != cmdline.Usage || stdout.Len() > 0 {
				t.Errorf("peerlab %s\ngot exit code %d and the output %q, want code %d and no output", line, code, &stdout, cmdline.Usage)
			}
			errs = stderr.String()
		}
	}
}
