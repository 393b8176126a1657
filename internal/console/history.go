package console

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/textfile"
)

// historyCap is how many of the file's newest lines are loaded. If the file has more than twice as
// many, it is shortened to them.
const historyCap = 1000

// lineEnd stands for a newline inside an entry, because the file has one line per entry.
const lineEnd = "\v"

// History holds the lines typed at a prompt, and saves them in a file that only the user can read.
// Several consoles can share the file: each reads the whole file when it starts, and then appends
// its own lines.
type History struct {
	mu    sync.Mutex
	path  string   // guarded by mu, like all below; empty if the history is only in memory
	lines []string // cleaned by cleanLines
	err   error    // why the file cannot be used
}

// NewHistory reads the file, if there is one. With an empty path, the history is only in memory. If
// the file cannot be used, the first Add returns the reason.
func NewHistory(path string) *History {
	h := &History{path: path}
	if path != "" {
		h.err = h.load()
	}
	return h
}

func (h *History) load() error {
	data, err := textfile.ReadUpTo(h.path, 64<<20)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info, err := os.Stat(h.path); err == nil && info.Mode().IsRegular() && info.Mode().Perm()&0o077 != 0 {
		_ = os.Chmod(h.path, 0o600) // lines may have secrets; this fails for the file of another user
	}
	for line := range strings.SplitSeq(string(data), "\n") {
		line = cleanLines(strings.ReplaceAll(line, lineEnd, "\n"), noWrap)
		if strings.TrimSpace(line) != "" {
			h.lines = append(h.lines, line)
		}
	}
	over := len(h.lines) - historyCap
	h.lines = h.lines[max(over, 0):]
	if over <= historyCap {
		return nil
	}
	text := ""
	for _, line := range h.lines {
		text += inFile(line)
	}
	if err := atomicfile.Write(h.path, 0o600, false, []byte(text)); err != nil {
		return fmt.Errorf("shorten %s: %w", h.path, err)
	}
	return nil
}

// inFile returns an entry as a line of the file.
func inFile(line string) string { return strings.ReplaceAll(line, "\n", lineEnd) + "\n" }

// Add appends a line, unless it begins with a blank or repeats the previous line. After an error,
// the history is only in memory.
func (h *History) Add(line string) error {
	line = cleanLines(line, noWrap)
	if line == "" || strings.HasPrefix(line, " ") {
		return nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if n := len(h.lines); n > 0 && h.lines[n-1] == line {
		return nil
	}
	h.lines = append(h.lines, line)
	if h.path == "" {
		return nil
	}
	if h.err == nil {
		f, err := textfile.Append(h.path)
		if err == nil {
			_, err = f.Write([]byte(inFile(line)))
			err = errors.Join(err, f.Close())
		}
		h.err = err
	}
	if h.err != nil {
		h.path = ""
	}
	return h.err
}

// Lines returns all entries, oldest first. Callers must not change them.
func (h *History) Lines() []string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lines
}

func (h *History) table(text string) app.Table {
	h.mu.Lock()
	defer h.mu.Unlock()
	t := app.Table{Columns: []string{"number", "line"}}
	for i, line := range h.lines {
		if strings.Contains(line, text) {
			t.Add(i+1, line)
		}
	}
	return t
}

// Expand replaces !NUMBER with the entry of that number, !START with the newest entry that begins
// with START, and !! with the last entry. It returns other lines unchanged.
func (h *History) Expand(line string) (string, error) {
	what, ok := strings.CutPrefix(strings.TrimSpace(line), "!")
	if !ok || what == "" {
		return line, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if n, err := strconv.Atoi(what); err == nil && n > 0 {
		if n > len(h.lines) {
			return "", fmt.Errorf("the history has no line %d", n)
		}
		return h.lines[n-1], nil
	}
	if what == "!" {
		what = ""
	}
	for i := len(h.lines) - 1; i >= 0; i-- {
		if strings.HasPrefix(h.lines[i], what) {
			return h.lines[i], nil
		}
	}
	return "", fmt.Errorf("no line of the history begins with %q", what)
}
