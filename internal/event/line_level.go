package event

import (
	"regexp"
	"strings"
	"sync"
	"unicode"
)

// This file detects the log level of a line that any program printed, in any common log format. It
// normalizes the level to trace, debug, info, warn or error.

// levels has the level for each name that logs use.
var levels = map[string]string{
	"trc": "trace", "trace": "trace", "dbg": "debug", "debu": "debug", "debug": "debug",
	"i": "info", "inf": "info", "info": "info", "w": "warn", "wrn": "warn", "warn": "warn", "warning": "warn",
	"e": "error", "err": "error", "erro": "error", "error": "error", "severe": "error",
	"f": "error", "ftl": "error", "fata": "error", "fatal": "error", "pnc": "error", "panic": "error",
	"crit": "error", "critical": "error", "alert": "error", "emerg": "error", "dpanic": "error", "exception": "error",
	"10": "trace", "20": "debug", "30": "info", "40": "warn", "50": "error", "60": "error", // pino and bunyan
}

// Parts of levelPatterns.
const (
	levelName = `(TRC|TRACE|DBG|DEBUG?|INFO?|WRN|WARN|WARNING|ERR|ERROR?|SEVERE|` +
		`FTL|FATAL?|PNC|PANIC|CRIT|CRITICAL|ALERT|EMERG|EXCEPTION|DPANIC)`
	// lineHead matches the time, the thread and the logger at the start of a line. In the order of
	// its alternatives, it accepts any mix of: digits and punctuation as in "2025-01-02T15:04:05Z",
	// "[main]", "- app -", a logger after milliseconds as in ",123 app.db ", "UTC", "<nil>", "4PM"
	// and "Jan 2".
	lineHead = `^(?:[-\d/:.,+TZ \t\[\]|]|\[[^\]]*\]|- \S+ -|,\d{3} [a-z_][\w.]* |UTC|<nil>|\d[AP]M|[A-Z][a-z]{2} +\d)*?`
)

var (
	// ownStart matches the time and the level with which peerlab's own program begins a line.
	ownStart = regexp.MustCompile(`^\d\d:\d\d:\d\d ([A-Z]{3}) `)
	// levelPatterns match the name of the level in the usual formats of other programs.
	levelPatterns = sync.OnceValue(func() []*regexp.Regexp {
		return []*regexp.Regexp{
			regexp.MustCompile(lineHead + levelName + `\b`),                      // 15:04:05 INFO started
			regexp.MustCompile(lineHead + `(?i)[\[\t]` + levelName + ` *[\]\t]`), // 15:04:05 [info] started
			// The field must come within 60 characters, because a later one may mean another level.
			regexp.MustCompile(`^.{0,60}?\b(?:level|lvl)"?[=:] ?"?([A-Za-z]+)`), // level=info
			regexp.MustCompile(`^\{.*?"(?:level|levelname|severity)": ?"(\w+)`), // {"severity": "INFO"}
			regexp.MustCompile(`^([IWEF])\d{4} \d\d:`),                          // I0102 15:04:05 (glog)
			regexp.MustCompile(`(?i)^(warning|error|fatal|panic)(?: error)?: `), // fatal error: out of memory
		}
	})
)

// levelFields are the usual names for the level of a line.
var levelFields = []string{"level", "lvl", "levelname", "severity", "log.level", "@level"}

// LevelNamed returns the level that a logger means by a word, or "".
func LevelNamed(word string) string { return levels[strings.ToLower(word)] }

// LevelsMentioned returns the levels that the words of a text name. Single letters and numbers do
// not count.
func LevelsMentioned(text string) (found []string) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return !unicode.IsLetter(r) }) {
		if level := LevelNamed(word); level != "" && len(word) > 1 {
			found = append(found, level)
		}
	}
	return found
}

// LevelOf returns the level of a line, or "" if it has none. text is the line without the time and
// level at its start if peerlab itself wrote it, and otherwise the whole line.
func LevelOf(line string) (level, text string) {
	if m := ownStart.FindStringSubmatch(line); m != nil {
		timeAndLevel, word := m[0], m[1]
		if level := LevelNamed(word); level != "" {
			return level, line[len(timeAndLevel):]
		}
	}
	const acceptProse = true          // pairs count even in a line that looks like a sentence
	if strings.HasPrefix(line, "{") { // the patterns would also find a level in a nested object or a message
		if level := LevelIn(scanLine(line, acceptProse)); level != "" {
			return level, line
		}
	}
	for _, pattern := range levelPatterns() {
		if m := pattern.FindStringSubmatch(line); m != nil {
			return LevelNamed(m[1]), line
		}
	}
	return LevelIn(scanLine(line, acceptProse)), line
}

// LevelIn returns the level among the fields of a structured line, or "". A numeric level, such as
// pino's 30, counts only if the line also has the field "time". Otherwise level=30 could mean
// something else, such as a level of a tree.
func LevelIn(fields map[string]string) string {
	for _, name := range levelFields {
		word := fields[name]
		level := LevelNamed(word)
		if level == "" {
			continue
		}
		numeric := word[0] <= '9'
		if !numeric || fields["time"] != "" {
			return level
		}
	}
	return ""
}
