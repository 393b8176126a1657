package record

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// Difference is a field in which two JSON values differ.
type Difference struct {
	// Field is a path such as "peers[2].role", or "" for the whole value.
	Field string
	// From and To are JSON, or "" if the value lacks the field.
	From, To string
}

// Differences compares two compact JSON values field by field. A list counts as one field, unless
// it contains objects and has the same length in both values. In a text of several lines, each line
// is a field.
func Differences(from, to string) []Difference { return differences("", from, to, 0) }

func differences(field, from, to string, depth int) (out []Difference) {
	const deepest = 8 // each level parses its values again
	if from == to {
		return nil
	}
	if a, b, ok := parseBoth[map[string]json.RawMessage]("{", from, to); ok && depth < deepest {
		keys := slices.AppendSeq(slices.Collect(maps.Keys(a)), maps.Keys(b))
		slices.Sort(keys)
		for _, key := range slices.Compact(keys) {
			path := strings.TrimPrefix(field+"."+key, ".")
			out = append(out, differences(path, string(a[key]), string(b[key]), depth+1)...)
		}
		return out
	}
	if a, b, ok := parseBoth[[]json.RawMessage]("[{", from, to); ok && depth < deepest && len(a) == len(b) {
		for i := range a {
			out = append(out, differences(fmt.Sprintf("%s[%d]", field, i), string(a[i]), string(b[i]), depth+1)...)
		}
		return out
	}
	if a, b, ok := parseBoth[string](`"`, from, to); ok && hasLines(a) && hasLines(b) {
		return lineDifferences(field, a, b)
	}
	return []Difference{{field, from, to}}
}

func hasLines(text string) bool { return strings.Contains(strings.TrimSpace(text), "\n") }

// lineDifferences compares two texts line by line. It matches lines by their names, such as "role"
// in "role:master".
func lineDifferences(field, from, to string) (out []Difference) {
	oldNames, old := namedLines(from)
	names, values := namedLines(to)
	gone := slices.DeleteFunc(oldNames, func(name string) bool { return values[name] != "" })
	for _, name := range append(names, gone...) {
		if old[name] != values[name] {
			out = append(out, Difference{strings.TrimPrefix(field+"."+name, "."), old[name], values[name]})
		}
	}
	return out
}

// namedLines splits lines such as "role:master", "role=master" or "STAT uptime 3" into names and quoted values.
// A line without a name of its own is called by its number.
func namedLines(text string) (names []string, values map[string]string) {
	values = map[string]string{}
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		name, value := fmt.Sprint("line ", i+1), line
		if m := namedLine.FindStringSubmatch(line); m != nil {
			beforeSign, beforeSpace, rest := m[1], m[2], m[3]
			ownName := beforeSign + beforeSpace // one of them is empty
			if values[ownName] == "" {          // no earlier line has that name
				name, value = ownName, rest
			}
		}
		names = append(names, name)
		values[name] = strconv.Quote(value)
	}
	return names, values
}

// namedLine matches a name that ends at the first ":" or "=", or else at the last space.
var namedLine = regexp.MustCompile(`^(?:([^:={]+?)\s*[:=]|(.*\S)\s)\s*(.*)$`)

// parseBoth parses two values if both have the prefix.
func parseBoth[T any](prefix, from, to string) (a, b T, ok bool) {
	ok = strings.HasPrefix(from, prefix) && strings.HasPrefix(to, prefix) &&
		json.Unmarshal([]byte(from), &a) == nil && json.Unmarshal([]byte(to), &b) == nil
	return a, b, ok
}

// String returns, for example, `succs ["p5","p6"] → ["p5"]`. If the values are long, it shows the
// part where they begin to differ.
func (d Difference) String() string {
	const (
		maxLength  = 60
		keptBefore = 15 // characters before the first that differs
	)
	from, to := []rune(cmp.Or(d.From, "(none)")), []rune(cmp.Or(d.To, "(none)"))
	same := 0
	for same < min(len(from), len(to)) && from[same] == to[same] {
		same++
	}
	if max(len(from), len(to)) > maxLength && same > keptBefore {
		from = append([]rune("…"), from[same-keptBefore:]...)
		to = append([]rune("…"), to[same-keptBefore:]...)
	}
	cut := func(s string) string { return phrase.Cut(s, maxLength) }
	text := fmt.Sprintf("%s %s → %s", cut(d.Field), cut(string(from)), cut(string(to)))
	return escapeUnprintable(strings.TrimPrefix(text, " "))
}

// escapeUnprintable writes control characters as JSON escapes. If they were dropped instead, two
// different values could look equal.
func escapeUnprintable(text string) string {
	var out strings.Builder
	for _, r := range text {
		if phrase.Clean(string(r)) == string(r) {
			out.WriteRune(r)
		} else {
			_, _ = fmt.Fprintf(&out, `\u%04x`, r)
		}
	}
	return out.String()
}

// Readable returns JSON for people: a string that contains a JSON object or list becomes that object or list.
func Readable(value string) string {
	var text string
	var inner bytes.Buffer
	if strings.HasPrefix(value, `"`) && json.Unmarshal([]byte(value), &text) == nil &&
		json.Compact(&inner, []byte(text)) == nil && isCompound(inner.String()) {
		return inner.String()
	}
	return value
}

// isCompound reports whether JSON is an object or a list.
func isCompound(value string) bool {
	return strings.HasPrefix(value, "{") || strings.HasPrefix(value, "[")
}

// Quoted returns a short form of an answer for people: a JSON object or list on one line as it is, and other
// texts in quotes.
func Quoted(text string) string {
	if isCompound(text) && phrase.Clean(text) == text && json.Valid([]byte(text)) {
		return phrase.Shorten(text)
	}
	return strconv.Quote(phrase.Shorten(text))
}
