package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"peerlab.example/peerlab/app"
)

// HelpTopic returns the name of the command or group that a line asks about, or nil. Examples are
// "member list --help", "member -h" and "member list ?". For a command with free text, --help must
// be the only argument, and ? is text: "msg ?" sends a question mark.
func (t *Table) HelpTopic(words []Word) []Word {
	spec, taken := t.Find(words)
	takesText := false // whether the command takes the rest of the line as text
	switch {
	case spec != nil:
		takesText = slices.ContainsFunc(spec.Params, isRest)
	case len(words) == 2 && t.isGroupWord(words[0].Text):
		taken = 1
	default:
		return nil
	}
	args := words[taken:]
	alone := len(args) == 1
	for _, w := range args {
		isHelpFlag := (w.Text == "--help" || w.Text == "-h") && (alone || !takesText)
		isQuestion := w.Text == "?" && alone && !takesText
		isDeclaredFlag := spec != nil && findFlag(spec, w.Text) != nil
		if (isHelpFlag || isQuestion) && !isDeclaredFlag && !w.Quoted {
			return words[:taken]
		}
	}
	return nil
}

// Synopsis returns the syntax of a command: NAME ARG [OPTIONAL…] [--flag VALUE].
func Synopsis(s *app.Spec) string {
	var b strings.Builder
	b.WriteString(s.Name)
	for _, p := range s.Params {
		name := strings.ToUpper(p.Name)
		if values := fewValues(p.Kind, p.Values); values != "" {
			name = values
		}
		if p.Repeated || takesLine(p) {
			name += "…"
		}
		if p.Optional {
			name = "[" + name + "]"
		}
		b.WriteString(" " + name)
	}
	for _, f := range s.Flags {
		b.WriteString(" [" + flagName(f))
		if f.Kind != app.Bool {
			b.WriteString(" " + cmp.Or(fewValues(f.Kind, f.Values), strings.ToUpper(string(f.Kind))))
		}
		b.WriteString("]")
	}
	return b.String()
}

// maxSynopsisValues is the maximum number of values in a synopsis. Completion offers longer lists.
const maxSynopsisValues = 8

// fewValues lists the values of an Enum, unless there are too many for a synopsis.
func fewValues(kind app.Kind, values []string) string {
	if kind != app.Enum || len(values) > maxSynopsisValues {
		return ""
	}
	return strings.Join(values, "|")
}

func flagName(f app.Flag) string {
	if f.Short == "" {
		return "--" + f.Name
	}
	return "-" + f.Short + ", --" + f.Name
}

// Groups returns the names of the groups in the order of registration.
func (t *Table) Groups() []string {
	var out []string
	for _, s := range t.specs {
		if !slices.Contains(out, s.Group) {
			out = append(out, s.Group)
		}
	}
	return out
}

// InGroup returns the commands of a group, with everyday commands first.
func (t *Table) InGroup(group string) []*app.Spec {
	return append(t.filter(func(s *app.Spec) bool { return s.Group == group && s.Everyday }),
		t.filter(func(s *app.Spec) bool { return s.Group == group && !s.Everyday })...)
}

// Everyday returns the everyday commands, which new users should know.
func (t *Table) Everyday() []*app.Spec {
	return t.filter(func(s *app.Spec) bool { return s.Everyday })
}

func (t *Table) filter(match func(*app.Spec) bool) []*app.Spec {
	return slices.DeleteFunc(slices.Clone(t.specs), func(s *app.Spec) bool { return !match(s) })
}

// maxSynopsisWidth is the maximum width of a synopsis that shares a line with its summary.
const maxSynopsisWidth = 30

// Summaries lists commands, one on each line.
func Summaries(specs []*app.Spec) string {
	width := 0
	for _, s := range specs {
		if n := utf8.RuneCountInString(short(s)); n <= maxSynopsisWidth {
			width = max(width, n)
		}
	}
	var b strings.Builder
	for _, s := range specs {
		text := short(s)
		if utf8.RuneCountInString(text) > width { // the summary goes on the next line
			fmt.Fprintf(&b, "  %s\n", text)
			text = ""
		}
		fmt.Fprintf(&b, "  %-*s  %s\n", width, text, s.Summary)
	}
	return b.String()
}

// short returns the synopsis without flags.
func short(s *app.Spec) string {
	bare := *s
	bare.Flags = nil
	return Synopsis(&bare)
}

// Describe returns the help text of a command.
func Describe(s *app.Spec) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n  %s\n", Synopsis(s), s.Summary)
	if s.Detail != "" {
		fmt.Fprintf(&b, "\n  %s\n", strings.Join(detailLines(s), "\n  "))
	}
	if len(s.Flags) > 0 {
		b.WriteString("\n")
		for _, f := range s.Flags {
			fmt.Fprintf(&b, "  %-16s %s%s\n", flagName(f), f.Summary, defaultText(f))
		}
	}
	fmt.Fprintf(&b, "\nexample\n  %s\n", s.Example)
	if len(s.Aliases) > 0 {
		fmt.Fprintf(&b, "aliases\n  %s\n", strings.Join(s.Aliases, ", "))
	}
	return b.String()
}

func defaultText(f app.Flag) string {
	if f.Default == "" || f.Kind == app.Bool {
		return ""
	}
	return " (default " + f.Default + ")"
}

// detailLines returns the detail of a command, and joins the lines of each sentence.
func detailLines(s *app.Spec) []string {
	lines := strings.Split(strings.TrimSpace(s.Detail), "\n")
	out := lines[:1]
	for _, line := range lines[1:] {
		previous := out[len(out)-1]
		endsSentence := strings.HasSuffix(previous, ".") || strings.HasSuffix(previous, ":")
		if endsSentence || isEmptyOrIndented(previous) || isEmptyOrIndented(line) {
			out = append(out, line)
		} else {
			out[len(out)-1] = previous + " " + line
		}
	}
	return out
}

func isEmptyOrIndented(line string) bool { return line == "" || line[0] == ' ' }
