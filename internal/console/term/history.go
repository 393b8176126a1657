//go:build !wasip1

package term

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	prompt "github.com/c-bata/go-prompt"
)

// historyCursor implements the keys Up and Down. It goes through the lines of the history that
// begin with the typed text.
type historyCursor struct {
	lines []string // oldest first; the last one is the typed text
	at    int      // the index of the line that is shown
}

// move shows the previous line (step -1) or the next one (step 1).
func (r *historyCursor) move(e *editor, history func() []string, step int) {
	// Start a new walk if there is none, or if the user has edited the line that is shown.
	if len(r.lines) == 0 || r.lines[r.at] != e.Text() {
		r.lines = append(linesWithPrefix(history(), e.Text()), e.Text())
		r.at = len(r.lines) - 1
	}
	r.at = max(0, min(r.at+step, len(r.lines)-1))
	if line := r.lines[r.at]; line != e.Text() {
		e.reset(line)
	}
}

// linesWithPrefix returns the lines that begin with text, or all lines if none does.
func linesWithPrefix(lines []string, text string) []string {
	out := matching(lines, func(l string) bool { return strings.HasPrefix(l, text) && l != text })
	if len(out) == 0 {
		out = matching(lines, func(string) bool { return true })
	}
	return out
}

// matching returns the lines that match, without consecutive duplicates.
func matching(lines []string, match func(line string) bool) []string {
	return slices.Compact(slices.DeleteFunc(slices.Clone(lines), func(l string) bool { return !match(l) }))
}

// historySearch implements Ctrl-R. It looks for lines of the history that contain the typed text.
type historySearch struct {
	lines  []string         // the history, oldest first
	text   string           // what to look for
	older  int              // how many newer lines with the text to skip
	failed bool             // whether no other line has the text
	typed  *prompt.Document // the text to restore when the user cancels
}

func (s *historySearch) prompt() string {
	if s.failed {
		return fmt.Sprintf("(failed reverse-i-search)`%s': ", s.text)
	}
	return fmt.Sprintf("(reverse-i-search)`%s': ", s.text)
}

// showMatch shows a line that contains the text. older is the number of newer matches that it
// skips.
func (s *historySearch) showMatch(e *editor, older int) {
	found := matching(s.lines, func(l string) bool { return strings.Contains(l, s.text) })
	s.older, s.failed = older, older >= len(found)
	if !s.failed {
		line := found[len(found)-1-older]
		at := strings.LastIndex(line, s.text)
		e.set(line[:at], line[at:])
	}
}

// press handles a key, and reports whether the search continues. If taken is false, the key ended
// the search and must also be handled as usual.
func (s *historySearch) press(e *editor, key string) (goesOn, taken bool) {
	if isText(key) {
		for _, r := range key {
			s.text += string(r)
			s.showMatch(e, 0)
		}
		return true, true
	}
	switch keyOf(key) {
	case prompt.ControlR:
		if s.text != "" {
			s.showMatch(e, s.older+1)
		}
	case prompt.Backspace, prompt.ControlH:
		_, size := utf8.DecodeLastRuneInString(s.text)
		s.text = s.text[:len(s.text)-size]
		if s.text == "" {
			e.restore(s.typed)
			s.failed = false
		} else {
			s.showMatch(e, 0)
		}
	case prompt.Escape, prompt.ControlG:
		e.restore(s.typed)
		return false, true
	default:
		return false, false
	}
	return true, true
}
