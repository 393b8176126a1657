package daemon

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/lib/textfile"
)

// tailLines is how many lines of the log are kept for "log tail".
const tailLines = 512

// Logs writes the log of a daemon to standard error (or above a live prompt) and, if set, to a file.
// It keeps the last 512 lines. Its levels can change at any time.
type Logs struct {
	components []string                 // sorted; components that can have their own level
	levels     atomic.Pointer[levelSet] // replaced with mu held

	mu sync.Mutex
	// out is standard error. It formats JSON lines for people, or writes them unchanged. It is
	// guarded by mu.
	out  sink
	file sink     // guarded by mu; has no writer if there is no file
	path string   // guarded by mu; the path of file
	tail []string // guarded by mu; the last lines

	diverted map[string]*sink // guarded by mu; replaces out for some components
}

// sink is a writer of log lines that may fail for a while, such as a file on a full disk.
type sink struct {
	w    io.Writer // may be nil
	lost int       // lines lost since the last successful write
}

// LogFormats are the formats that NewLogs knows.
var LogFormats = []string{"auto", "json", "console"}

// NewLogs makes logs that write to w in a format: json, console, or auto, which means console on a
// terminal and json elsewhere. color applies to console. components can have their own levels.
func NewLogs(w io.Writer, format, level string, terminal, color bool, components ...string) (*Logs, error) {
	w = textfile.NewLines(w)
	l := &Logs{out: sink{w: w}, components: slices.Sorted(slices.Values(components))}
	l.levels.Store(&levelSet{})
	switch {
	case format == "console", format == "auto" && terminal:
		people := zerolog.ConsoleWriter{Out: w, NoColor: !color, TimeFormat: time.TimeOnly}
		if terminal {
			people.FieldsExclude = []string{"stack"} // stacks would fill the screen; "log tail" and the file have them
		}
		l.out.w = people
	case format == "json", format == "auto":
	default:
		return nil, fmt.Errorf("log format %q: must be one of %s", format, strings.Join(LogFormats, ", "))
	}
	return l, l.SetLevel(level)
}

// Logger returns a logger that writes to l. A line whose level is too low for every component is
// dropped before it is rendered, and so costs next to nothing.
func (l *Logs) Logger() zerolog.Logger {
	return zerolog.New(l).Sample(levelSampler{l}).With().Timestamp().Logger()
}

// Divert writes the lines of some components to w instead of standard error, in the format console.
func (l *Logs) Divert(w io.Writer, components ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.diverted = map[string]*sink{}
	for _, name := range components {
		l.diverted[name] = &sink{w: zerolog.ConsoleWriter{Out: w, NoColor: true, TimeFormat: time.TimeOnly}}
	}
}

// ToFile also writes the log to a file, as JSON lines. It appends, and creates the file with mode
// 0600. An empty path closes the file. If the new file cannot be opened, the old one stays in use.
func (l *Logs) ToFile(path string) error {
	var file sink
	if path != "" {
		lines, err := textfile.Append(path)
		if err != nil {
			return fmt.Errorf("log file: %w", err)
		}
		file.w = lines
	}
	l.mu.Lock()
	old := l.file.w
	l.file, l.path = file, path
	l.mu.Unlock()
	if c, ok := old.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

// Reopen opens the log file again by its name, after another program renamed it to rotate logs.
func (l *Logs) Reopen() {
	path := l.File()
	if path == "" {
		return
	}
	log := l.Logger()
	if err := l.ToFile(path); err != nil {
		log.Error().Err(err).Msg("cannot reopen the log file; the old one stays in use")
		return
	}
	log.Info().Str("file", path).Msg("log file reopened")
}

// File is the path of the log file, or "".
func (l *Logs) File() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.path
}

// Tail returns the last n lines. If component is set, only its lines count.
func (l *Logs) Tail(n int, component string) []string {
	l.mu.Lock()
	lines := slices.Clone(l.tail)
	l.mu.Unlock()
	if component != "" {
		lines = slices.DeleteFunc(lines, func(line string) bool { return componentOf([]byte(line)) != component })
	}
	return lines[max(0, len(lines)-n):]
}

// Write makes Logs a writer for zerolog, which calls WriteLevel.
func (l *Logs) Write(p []byte) (int, error) { return l.WriteLevel(zerolog.NoLevel, p) }

// WriteLevel writes a line if its level is high enough.
func (l *Logs) WriteLevel(level zerolog.Level, p []byte) (int, error) {
	if !l.levels.Load().writes(level, p) {
		return len(p), nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.tail = append(l.tail, string(bytes.TrimRight(p, "\n")))
	l.tail = l.tail[max(0, len(l.tail)-tailLines):]
	l.write(p)
	return len(p), nil // a full disk must not stop the daemon
}

// write writes a line to the file and to standard error. mu is held. Lost lines are reported on
// standard error: the first one at once, and their number when writing works again.
func (l *Logs) write(line []byte) {
	out := &l.out
	if l.diverted != nil {
		out = cmp.Or(l.diverted[componentOf(line)], out)
	}
	for _, s := range []*sink{&l.file, out} {
		if s.w == nil {
			continue
		}
		_, err := s.w.Write(line)
		if err == nil && s.lost == 0 {
			continue
		}
		isFile := s == &l.file
		report := zerolog.New(l.out.w).With().Timestamp().Logger()
		if isFile {
			report = report.With().Str("file", l.path).Logger()
		}
		if err == nil {
			report.Error().Int("lost", s.lost).Msg("the log is writable again; earlier lines were lost")
			s.lost = 0
			continue
		}
		s.lost++
		if s.lost == 1 && isFile {
			report.Error().Err(err).Msg("cannot write the log file; dropping lines until it is writable")
		}
	}
}
