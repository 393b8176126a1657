package sim

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
)

// TestStderr checks that Stderr keeps a panic that follows other output and arrives in pieces, and
// that Stderr limits its memory.
func TestStderr(t *testing.T) {
	t.Parallel()
	const dump = "panic: it was meant\n\ngoroutine 1 [running]:\n"
	for _, pieces := range []int{1, 3, 1000} {
		var s Stderr
		for i := range 20_000 {
			fmt.Fprintf(&s, "line %d of what a program prints\n", i)
		}
		for text := dump; text != ""; {
			n := min(pieces, len(text))
			_, _ = s.Write([]byte(text[:n]))
			text = text[n:]
		}
		_, _ = s.Write(bytes.Repeat([]byte("x"), 2*maxStacks))
		got := s.String()
		if e := broken(1, true, got); e.Why != "panic: it was meant" || !strings.Contains(got, "line 19999 of") || !strings.Contains(got, dump) {
			t.Errorf("in pieces of %d bytes: the panic or the output before it is lost; the error is %q", pieces, e.Why)
		}
		if len(got) > maxStacks+keptBefore {
			t.Errorf("%d bytes are kept, want at most %d", len(got), maxStacks+keptBefore)
		}
	}
}

func TestHangKeepsItsReleasedKind(t *testing.T) {
	t.Parallel()
	const want = "no-progress-a-peer-or-a-rule-is-in-an-endless-loop"
	for _, why := range []string{TimeStandsStill, TimeStandsStill + " while alice computes"} {
		if got := NoProgress(1, why).Kind([]string{"alice"}); got != want {
			t.Errorf("%s: got %s, want %s", why, got, want)
		}
	}
}
