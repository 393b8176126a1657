package membership

import (
	"context"
	"io"
	"log"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
)

const (
	// refusalPause is the time between two log lines about refusals of one kind.
	refusalPause = time.Minute
	// warningPause is the time between two log lines about memberlist's warnings of one kind. At
	// debug level, the log has every repetition.
	warningPause = 10 * time.Minute
	// udpFailures is how many probes must fail over UDP, but not over TCP, before the log warns
	// about UDP. A few such failures are normal when a partition heals.
	udpFailures = 30
)

// logThrottle limits how often the log repeats a line of one kind.
type logThrottle struct {
	mu     sync.Mutex
	logged map[string]time.Time // guarded by mu; by kind
}

// due reports whether it is time for another log line of that kind.
func (r *logThrottle) due(kind string, pause time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.logged[kind]) < pause {
		return false
	}
	if r.logged == nil {
		r.logged = make(map[string]time.Time)
	}
	r.logged[kind] = time.Now()
	return true
}

// rejectionLog counts rejected messages. Anyone can cause them, so it logs each kind at most once
// per refusalPause.
type rejectionLog struct {
	log    zerolog.Logger
	total  atomic.Uint64
	logged logThrottle
}

// add counts a rejection, and returns a log event for the caller to complete and send. If this kind
// was logged recently, the event is nil, which zerolog ignores.
func (r *rejectionLog) add(kind string) *zerolog.Event {
	total := r.total.Add(1)
	if !r.logged.due(kind, refusalPause) {
		return nil
	}
	return r.log.Warn().Uint64("total", total) //nolint:zerologlint // the caller sends it
}

// newLogger returns a logger for memberlist. It turns lines such as "[WARN] memberlist: text" into
// events of that level. After ctx has ended, all lines have the level debug, because memberlist
// reports each exchange that the shutdown interrupts.
func newLogger(ctx context.Context, to zerolog.Logger) *log.Logger {
	if to.GetLevel() == zerolog.Disabled {
		return log.New(io.Discard, "", 0) // formats nothing
	}
	return log.New(&logWriter{ctx: ctx, log: to}, "", 0)
}

// logWriter shows each kind of warning once in a while, because memberlist repeats some with every
// packet. log.Logger calls Write from one goroutine at a time.
type logWriter struct {
	ctx       context.Context
	log       zerolog.Logger
	warnings  logThrottle
	udpFailed int // probes that failed over UDP, but not over TCP
}

// Write takes one line.
func (w *logWriter) Write(line []byte) (int, error) {
	level, text := parseLine(line)
	switch {
	case w.ctx.Err() != nil:
		level = zerolog.DebugLevel
	case level < zerolog.WarnLevel:
	case strings.HasPrefix(text, "Refuting a suspect message"):
		level = zerolog.InfoLevel // normal: this peer answers a suspicion
	case strings.HasSuffix(text, errLeft.Error()):
		level = zerolog.DebugLevel // normal: old news about a member
	case strings.Contains(text, "UDP probes failed") && w.udpFailed < udpFailures:
		w.udpFailed++
		level = zerolog.DebugLevel
	case !w.warnings.due(kindOf(text), warningPause):
		level = zerolog.DebugLevel
	}
	if level >= w.log.GetLevel() { // WithLevel ignores the level of the logger
		w.log.WithLevel(level).Msg(text)
	}
	return len(line), nil
}

// kindOf returns the text up to the first name, number or address, which differ from one repetition
// to the next. This also bounds how many kinds there are.
func kindOf(text string) string {
	if end := strings.IndexAny(text, `0123456789~"'([:`); end >= 0 {
		return text[:strings.LastIndexByte(text[:end], ' ')+1]
	}
	return text
}

// levels are the levels in memberlist's lines.
var levels = map[string]zerolog.Level{
	"[DEBUG]": zerolog.DebugLevel, "[INFO]": zerolog.InfoLevel, "[WARN]": zerolog.WarnLevel,
	"[ERR]": zerolog.ErrorLevel, "[ERROR]": zerolog.ErrorLevel,
}

// parseLine splits a line of memberlist into level and text. Lines without a level are warnings.
func parseLine(line []byte) (zerolog.Level, string) {
	all := strings.TrimSpace(string(line))
	first, text, _ := strings.Cut(all, " ")
	level, ok := levels[first]
	if !ok {
		level, text = zerolog.WarnLevel, all
	}
	return level, strings.TrimPrefix(text, "memberlist: ")
}
