package program

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestTimeoutKeepsTheStartAndEndOfTheOutput(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		start, end := strings.Repeat("a", maxOutput), strings.Repeat("z", maxTail)
		m := &machine{run: func(p *process, c crew.Command) string {
			_, _ = io.WriteString(c.Stderr, start+"middle"+end)
			return p.work(time.Hour)
		}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, o := execute(ctx, m, "", "cli", "")
		failed, ok := errors.AsType[*crew.OutputError](o.Err)
		if !ok || !errors.Is(o.Err, context.DeadlineExceeded) {
			t.Fatalf("got %v, want a timeout with output", o.Err)
		}
		if want := start + "\n… 6 more bytes are left out\n" + end; failed.Output != want {
			t.Errorf("got %d bytes around %q, want %d", len(failed.Output), strings.Trim(failed.Output, "az"), len(want))
		}
	})
}
