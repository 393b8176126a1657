package workload

import (
	"encoding/json"
	"iter"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/valuetext"
)

// This file interprets the results of commands. They have no fixed format, so it uses heuristics
// for common clients.

// numbers returns the whole numbers in a text. 1000001.0 and 1.000001e+06 are such numbers, too.
func numbers(text string) iter.Seq[int] {
	return func(yield func(int) bool) {
		for rest := valuetext.WithoutEscapes(text); ; {
			start := strings.IndexAny(rest, digits)
			if start < 0 {
				return
			}
			rest = rest[start:]
			end := len(rest) - len(strings.TrimLeft(rest, digits))
			if end < len(rest) && (rest[end] == '.' || end == 1) {
				end += len(fraction().FindString(rest[end:]))
			}
			f, err := strconv.ParseFloat(rest[:end], 64)
			if rest = rest[end:]; err == nil && f < 1<<53 && f == float64(int(f)) && !yield(int(f)) {
				return
			}
		}
	}
}

const digits = "0123456789"

// fraction matches what may follow the first digits of a number.
var fraction = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^(\.\d+)?([eE]\+?\d\d?\b)?`) })

// field returns the value of the first of the named fields that the JSON object in text has,
// ignoring case. If text is no such object, it returns text itself.
func field(text string, names ...string) string {
	var object map[string]json.RawMessage
	if !strings.HasPrefix(text, "{") || json.Unmarshal([]byte(text), &object) != nil {
		return text
	}
	for _, name := range names {
		for has, value := range object {
			if strings.EqualFold(has, name) {
				return string(value)
			}
		}
	}
	return text
}

// missingKeyPattern matches the usual errors for a key without a value. It does not match "leader not found".
var missingKeyPattern = sync.OnceValue(func() *regexp.Regexp {
	const (
		name   = `["'\x60]?[ks]?\d+["'\x60]?` // of a key
		key    = `(\b(key|value|entry)( ` + name + `)?|\b[ks]\d+["']?):? (is |was )?`
		absent = `(not[ _-]?found|(does ?not|doesn't|not)[ _-]exist|not set|has no value|no such file)`
	)
	return regexp.MustCompile(`(?i)\b(no such|unknown|missing) (key|value|entry)\b|` + key + absent +
		`|^(exit status \d+: )?(error: )?(` + absent + `|no value)(:? (for )?` + name + `)?$` +
		`|^404 |^error 20:`) // HTTP and Maelstrom
})

// saysMissing reports whether the error of a read says that the key has no value. part is the
// suite's "missing" setting, a substring of such errors. If it is set, it replaces the heuristics.
func saysMissing(err, part string) bool {
	if part != "" {
		return strings.Contains(err, part)
	}
	return missingKeyPattern().MatchString(err)
}

// errorResultPattern matches errors that some clients print as results, such as redis-cli without -e.
var errorResultPattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(\(error\) |(?i:error:)|` +
		`(ERR|READONLY|LOADING|BUSY|MOVED|TRYAGAIN|CLUSTERDOWN|MASTERDOWN|NOREPLICAS|NOAUTH|MISCONF|OOM|WRONGTYPE) )`)
})

// errorIn returns the error that a command has reported in its result, although it exited
// successfully, or "". what is the type of the request, such as "write".
func errorIn(what, result string) string {
	if inner := field(result, "error"); inner != result && !slices.Contains([]string{"null", `""`, "false", "0"}, inner) {
		return strings.Trim(inner, `"`)
	}
	denied := (what == "write" || what == "add") && field(result, "ok", "success") == "false"
	if denied || errorResultPattern().MatchString(result[:min(len(result), 20)]) {
		return result
	}
	return ""
}

// casReply is what a compare-and-set says.
type casReply int

const (
	casUnclear casReply = iota
	casSwapped
	casNotSwapped
	casNoResult // it has no result
)

// parseCASReply reads the result of a compare-and-set.
func parseCASReply(result string) casReply {
	text := field(strings.TrimSpace(result), "swapped", "succeeded", "success", "applied", "ok", "result")
	text, _, _ = strings.Cut(text, "\n")
	text = strings.TrimPrefix(strings.ToLower(strings.Trim(text, "\" \r")), "(integer) ")
	switch {
	case slices.Contains([]string{"true", "1", "ok", "yes", "success", "swapped"}, text):
		return casSwapped
	case slices.Contains([]string{"false", "0", "no", "failure", "mismatch"}, text):
		return casNotSwapped
	case slices.Contains([]string{"", "null", "{}"}, text):
		return casNoResult
	}
	return casUnclear
}
