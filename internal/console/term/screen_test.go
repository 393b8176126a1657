package term

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"

	"github.com/hinshun/vt10x"
)

// terminal is an emulated terminal.
type terminal struct {
	mu sync.Mutex
	vt vt10x.Terminal
	n  int // the number of writes
}

func newTerminal(cols, rows int) *terminal {
	return &terminal{vt: vt10x.New(vt10x.WithSize(cols, rows))}
}

func (t *terminal) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.n++
	// Real terminal drivers return to the first column at each line end (OPOST and ONLCR).
	if _, err := t.vt.Write([]byte(strings.ReplaceAll(string(p), "\n", "\r\n"))); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (t *terminal) lines() []string {
	var out []string
	for l := range strings.SplitSeq(strings.TrimRight(t.vt.String(), "\n "), "\n") {
		out = append(out, strings.TrimRight(l, " "))
	}
	return out
}

func (t *terminal) expect(test *testing.T, want ...string) {
	test.Helper()
	t.mu.Lock()
	defer t.mu.Unlock()
	if got := t.lines(); strings.Join(got, "\n") != strings.Join(want, "\n") {
		test.Errorf("on the screen:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// fixed returns the size function of a window that never changes.
func fixed(rows, cols int) func() (int, int) { return func() (int, int) { return rows, cols } }

func TestLinesGoAboveTheFrame(t *testing.T) {
	t.Parallel()
	term := newTerminal(20, 8)
	s := newScreen(term, fixed(8, 20))
	s.Line("before", true)
	s.flush()
	s.show([]string{"> mem", "  member", "  mute"}, 5, 0, 20)
	s.Line("one", true)
	s.flush()
	s.Line("two", true)
	s.Line("a line that is longer than the screen", true)
	s.flush()
	term.expect(t, "before", "one", "two", "a line that is longe", "r than the screen", "> mem", "  member", "  mute")
	s.show([]string{"> memb", "  member"}, 6, 0, 20)
	term.expect(t, "before", "one", "two", "a line that is longe", "r than the screen", "> memb", "  member")
	for i := range 10 { // scrolls
		s.Line(fmt.Sprintf("line %d", i), true)
	}
	s.flush()
	term.expect(t, "line 4", "line 5", "line 6", "line 7", "line 8", "line 9", "> memb", "  member")
	s.leave("> member info")
	s.Line("output", true)
	s.flush()
	term.expect(t, "line 5", "line 6", "line 7", "line 8", "line 9", "> member info", "output")
	s.close()
	s.Line("after the end", false)
	term.expect(t, "line 6", "line 7", "line 8", "line 9", "> member info", "output", "after the end")
}

func TestLinesAboveLongPrompt(t *testing.T) {
	t.Parallel()
	term := newTerminal(10, 8)
	s := newScreen(term, fixed(8, 10))
	defer s.close()
	s.show([]string{"> 34567890", "1234567"}, 7, 1, 10)
	s.Line("one", true)
	s.flush()
	term.expect(t, "one", "> 34567890", "1234567")
	s.show([]string{"> 34567890", "1234567890", ""}, 0, 2, 10)
	s.Line("two", true)
	s.flush()
	term.expect(t, "one", "two", "> 34567890", "1234567890")
	s.show([]string{"> 34567890", "1234567890", ""}, 3, 0, 10) // a full row below the cursor
	s.Line("three", true)
	s.flush()
	term.expect(t, "one", "two", "three", "> 34567890", "1234567890")
}

// TestLinesDuringResize checks that after the window was resized, lines wait for the next drawing,
// because the position of the prompt is unknown.
func TestLinesDuringResize(t *testing.T) {
	t.Parallel()
	term := newTerminal(20, 8)
	cols := 20 // guarded by s.mu
	s := newScreen(term, func() (int, int) { return 8, cols })
	defer s.close()
	s.show([]string{"> text"}, 6, 0, 20)
	s.holdLines(false)
	s.Line("held", false)
	s.flush()
	term.expect(t, "> text")
	s.show([]string{"> text"}, 6, 0, 20)
	s.flush()
	term.expect(t, "held", "> text")
	s.mu.Lock()
	cols = 10 // the signal has not arrived yet
	s.mu.Unlock()
	s.Line("again", false)
	s.flush()
	term.expect(t, "held", "> text")
	s.show([]string{"> text"}, 6, 0, 10)
	s.flush()
	term.expect(t, "held", "again", "> text")
}

// TestSlowTerminal checks that a slow terminal blocks Line only if wait is set. Other lines are
// dropped and counted.
func TestSlowTerminal(t *testing.T) {
	t.Parallel()
	term := newTerminal(80, 4)
	s := newScreen(term, fixed(4, 80))
	s.mu.Lock() // the terminal takes no lines
	for i := range maxQueue + 10 {
		s.Line(fmt.Sprint(i), false)
	}
	var writers sync.WaitGroup
	writers.Go(func() { s.Line("waited", true) })
	s.mu.Unlock()
	writers.Wait()
	s.close()
	s.Line("late", true)
	text := term.vt.String()
	for _, want := range []string{"… 10 lines are not shown: the terminal is too slow", "waited", "late"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not on the screen:\n%s", want, text)
		}
	}
}

// TestLinesAreDrawnTogether checks that many lines in a short time are drawn together.
func TestLinesAreDrawnTogether(t *testing.T) {
	t.Parallel()
	term := newTerminal(20, 8)
	s := newScreen(term, fixed(8, 20))
	s.show([]string{"> "}, 2, 0, 20)
	for i := range 1000 {
		s.Line(fmt.Sprint(i), true)
	}
	s.close()
	if term.n > 100 {
		t.Errorf("%d writes for 1000 lines, want at most 100", term.n)
	}
}

// TestRewrappedPrompt checks that the whole prompt is replaced after the terminal has wrapped its
// rows again.
func TestRewrappedPrompt(t *testing.T) {
	t.Parallel()
	cols := 20
	s := newScreen(io.Discard, func() (int, int) { return 8, cols })
	defer s.close()
	s.reflows = true
	s.show([]string{"\x1b[0;94;49m> 漢字漢字漢\x1b[0m", "> two", "a third row"}, 11, 2, 20)
	for _, tt := range []struct{ cols, want int }{{20, 2}, {11, 4}, {5, 6}, {20, 2}} {
		s.mu.Lock()
		cols = tt.cols
		got := s.above()
		s.mu.Unlock()
		if got != tt.want {
			t.Errorf("%d columns: the prompt begins %d rows above the cursor, want %d", cols, got, tt.want)
		}
	}
}
