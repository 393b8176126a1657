package terminal

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	runewidth "github.com/mattn/go-runewidth"
	"golang.org/x/term"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// Line is a terminal with a status line below the output. It does not change the terminal's modes,
// so a killed process leaves nothing to restore. A nil Line has no terminal, and ignores Set.
type Line struct {
	out   io.Writer // the terminal
	fd    uintptr   // the terminal's file descriptor
	cols  func() int
	color bool

	mu      sync.Mutex
	text    string // guarded by mu; the complete status
	shown   string // guarded by mu; the part that is on the screen
	midLine bool   // guarded by mu; whether the last output ended without a newline
}

// NewLine returns a status line for a terminal. If color is set, the status is dimmed.
func NewLine(terminal *os.File, color bool) *Line {
	cols := func() int {
		width, _, err := term.GetSize(int(terminal.Fd()))
		if err != nil || width <= 0 {
			return 80
		}
		return width
	}
	return &Line{out: terminal, fd: terminal.Fd(), cols: cols, color: color}
}

// Fd returns the file descriptor of the terminal.
func (s *Line) Fd() uintptr { return s.fd }

// Write prints to the terminal.
func (s *Line) Write(p []byte) (int, error) { return s.print(s.out, p) }

// WriterAbove returns a writer that prints to w, above the status line. w must write to the same
// terminal.
func (s *Line) WriterAbove(w io.Writer) io.Writer { return aboveWriter{s, w} }

type aboveWriter struct {
	line *Line
	out  io.Writer
}

func (b aboveWriter) Fd() uintptr { return b.line.fd }

func (b aboveWriter) Write(p []byte) (int, error) { return b.line.print(b.out, p) }

func (s *Line) print(out io.Writer, p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.erase()
	s.midLine = p[len(p)-1] != '\n'
	n, err := out.Write(p)
	s.draw()
	return n, err
}

// Set changes the status. An empty status removes the line.
func (s *Line) Set(text string) {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.text = text
	s.draw()
}

// erase removes the status line. If the window has become narrower, some terminals wrap the line,
// and a part of it stays. Clearing more could remove output on terminals that do not wrap. The
// caller holds mu.
func (s *Line) erase() {
	if s.shown != "" {
		s.shown = ""
		_, _ = io.WriteString(s.out, "\r\x1b[J") // ignore errors, because closing the terminal ends the process with SIGHUP
	}
}

// draw draws the status line, unless it would interrupt a line of output. The caller holds mu.
func (s *Line) draw() {
	const margin = 3 // columns to leave free for the cursor and "^C"
	room := s.cols() - margin
	if s.text == "" || room < 1 {
		s.erase()
		return
	}
	text := runewidth.Truncate(s.text, room, "…")
	if s.midLine || text == s.shown {
		return
	}
	s.shown = text
	if s.color {
		text = "\x1b[2m" + text + "\x1b[0m"
	}
	_, _ = io.WriteString(s.out, "\r"+text+"\x1b[J") // overwrite the old status, to avoid flicker
}

// Status describes an unfinished run: its simulated time, its peers, the peers that the run waits for,
// and the current step.
func Status(r *record.Run, waiting []string) string {
	waits := ""
	if len(waiting) > 0 {
		waits = "waits for " + phrase.JoinFirst(waiting, 3, ", ")
	}
	simulated := ""
	if r.Simulated > 0 {
		simulated = "(" + Elapsed(r.Simulated) + " simulated)"
	}
	return Join(simulated, describePeers(r), waits, currentActivity(r))
}

// Join joins the non-empty parts of a status.
func Join(parts ...string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), "  ")
}

// currentActivity returns the latest running step, or the phase of the run.
func currentActivity(r *record.Run) string {
	if len(r.Running) == 0 {
		return r.Phase
	}
	last := r.Running[len(r.Running)-1]
	what := fmt.Sprintf("%d %s", last.Line, phrase.Clean(last.Text))
	if last.File != "" {
		what = phrase.Clean(last.File) + ":" + what
	}
	if last.Round != "" {
		what += " (" + last.Round + ")"
	}
	if n := len(r.Running) - 1; n > 0 {
		what = fmt.Sprintf("%s (and %d more)", what, n)
	}
	return what
}

// describePeers returns, for example, "4 alive, 1 frozen, 2 killed".
func describePeers(r *record.Run) string {
	last := map[string]record.Life{}
	for _, l := range r.Lives {
		last[l.Peer] = l
	}
	words := map[string]string{"up": "alive", "starting": "starting", "frozen": "frozen", "kill": "killed", "died": "died"}
	count := map[string]int{}
	for _, l := range last {
		// A running process has only a State, and one that has exited has only an End.
		count[cmp.Or(words[string(l.State)+l.End], "stopped")]++
	}
	var parts []string
	for _, state := range []string{"alive", "starting", "frozen", "killed", "stopped", "died"} {
		if count[state] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", count[state], state))
		}
	}
	return strings.Join(parts, ", ")
}

// Elapsed formats a duration like "12.3s", or like "2m05s" if it is at least a minute.
func Elapsed(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%.1fs", d.Truncate(100*time.Millisecond).Seconds())
	}
	return fmt.Sprintf("%dm%02ds", d/time.Minute, d%time.Minute/time.Second)
}
