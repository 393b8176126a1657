package versions

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// rejected is the outcome of a command or a suite that does not run at all.
const rejected = "rejected"

// The marks of an outcome.
const (
	wrong     = "wrong"
	overruled = "overruled"
)

// A row is a paragraph of table.txt, whose first lines explain the format.
type row struct {
	input    []string // a command, a suite or a comment
	outcomes []outcome
}

type outcome struct {
	release string // or "today"
	text    string
	mark    string // wrong or overruled if today's outcome must differ, or else empty
	reason  string // for the mark
}

var outcomeLine = regexp.MustCompile(`^ +(\w+):? +(.+)$`)

func parseRow(paragraph string) row {
	var r row
	for line := range strings.SplitSeq(strings.TrimSpace(paragraph), "\n") {
		switch match := outcomeLine.FindStringSubmatch(line); {
		case match == nil:
			r.input = append(r.input, line)
		case (match[1] == wrong || match[1] == overruled) && len(r.outcomes) > 0:
			last := &r.outcomes[len(r.outcomes)-1]
			last.mark, last.reason = match[1], match[2]
		default:
			r.outcomes = append(r.outcomes, outcome{release: match[1], text: match[2]})
		}
	}
	return r
}

func (r row) String() string {
	lines := slices.Clone(r.input)
	for _, o := range r.outcomes {
		lines = append(lines, fmt.Sprintf("    %-8s  %s", o.release, o.text))
		if o.mark != "" {
			lines = append(lines, fmt.Sprintf("%14s%s: %s", "", o.mark, o.reason))
		}
	}
	return strings.Join(lines, "\n") + "\n"
}

func (r row) isComment() bool { return strings.HasPrefix(r.input[0], "#") }

func (r row) index(release string) int {
	return slices.IndexFunc(r.outcomes, func(o outcome) bool { return o.release == release })
}

// record sets the outcome of a release, and keeps a line for today at the end.
func (r *row) record(release, text string) {
	if i := r.index(release); i >= 0 {
		r.outcomes[i].text = text
		return
	}
	end := r.index("today")
	if end < 0 {
		end = len(r.outcomes)
	}
	r.outcomes = slices.Insert(r.outcomes, end, outcome{release: release, text: text})
}

// check returns why the row does not allow today's outcome, or an empty string.
func (r row) check(today string) string {
	match := slices.IndexFunc(r.outcomes, func(o outcome) bool { return o.text == today })
	for i, o := range r.outcomes {
		superseded := o.text == rejected && i < len(r.outcomes)-1
		switch {
		case o.mark != "" && o.text == today:
			return "the explanation is stale, because this equals the outcome of " + o.release
		case o.mark == overruled && (match < 0 || match == r.index("today")):
			return "the outcome of " + o.release + " is overruled, but this is not that of another release"
		case o.mark == "" && o.text != today && !superseded:
			return "this differs from the outcome of " + o.release + "; restore that, or say why it was wrong"
		}
	}
	if match < 0 {
		return `no outcome is expected; add a line for "today"`
	}
	return ""
}

func TestRowsAllowOnlyExplainedDifferences(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ outcomes, today, want string }{
		{"old 1; new 1", "1", ""},
		{"old 1; new 1", "2", "differs from the outcome of old"},
		{"old 1; new 2", "1", "differs from the outcome of new"},
		{"old 1; new 2; wrong: why", "1", ""},
		{"old 1; wrong: why; new 1", "1", "stale"},
		{"old 1; new 2; overruled: why", "1", ""},
		{"old 1; new 1; overruled: why", "1", "stale"},
		{"old 1; overruled: why; today 2", "2", "not that of another release"},
		{"old 1; wrong: why", "2", "no outcome is expected"},
		{"old 1; wrong: why; today 2", "2", ""},
		{"old 1; wrong: why; today 2", "3", "differs from the outcome of today"},
		{"old 1; today 2", "2", "differs from the outcome of old"},
		{"old rejected; new 1", "1", ""},
		{"old rejected; new 1", rejected, "differs from the outcome of new"},
		{"old rejected; new rejected", "1", "differs from the outcome of new"},
	} {
		got := parseRow("> v x\n " + strings.ReplaceAll(tc.outcomes, ";", "\n")).check(tc.today)
		if !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s, and today %s: got %q, want %q", tc.outcomes, tc.today, got, tc.want)
		}
	}
}
