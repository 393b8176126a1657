package command

import (
	"slices"
	"strings"
	"unicode"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Live provides data of the running peer for completion. Its functions must not block, and may be
// nil.
type Live struct {
	// Members returns the members of the group.
	Members func() []app.Member
	// Offline is set if the commands belong to no running peer. Their own completers then know no
	// members, so names come from Members.
	Offline bool
	// Files lists the paths that begin with prefix. It is set only at the peer's own terminal.
	Files func(prefix string) []app.Suggestion
}

// Complete offers words for the cursor, which is a byte offset in line. It also returns the offset
// of the word that an offer replaces. Commands marked Everyday come first. Parse accepts every
// offer. If the completer of an application panics or takes more than 100 ms, its offers are
// missing.
func (t *Table) Complete(line string, cursor int, live Live) (offers []app.Suggestion, start int) {
	head := line[:max(0, min(cursor, len(line)))]
	if before, from, found := t.Syntax().CodeAtEnd(head); found {
		spec, _ := t.Find(before)
		return t.completeCode(spec, head, from)
	}
	words, prefix, start, err := splitAt(line, cursor)
	if err != nil {
		return nil, start
	}
	spec, nameWords := t.Find(words)
	onlyOneWordName := nameWords == 1 && len(words) == 1
	switch {
	case spec == nil:
		offers = t.completeCommand(words, prefix)
	case onlyOneWordName && t.isGroupWord(words[0].Text): // the name also begins other commands
		offers = append(t.completeCommand(words, prefix), t.completeArgument(spec, nil, prefix, live)...)
	default:
		offers = t.completeArgument(spec, words[nameWords:], prefix, live)
	}
	return offers, start
}

// splitAt returns the complete words before the cursor, and the unfinished word with its offset.
func splitAt(line string, cursor int) (words []Word, prefix string, start int, err error) {
	head := line[:max(0, min(cursor, len(line)))]
	start = len(strings.TrimRightFunc(head, func(r rune) bool { return !unicode.IsSpace(r) }))
	words, err = Split(head[:start])
	return words, head[start:], start, err
}

// Inner returns the offset of the argument at the cursor if that argument is itself a command line.
// Otherwise it returns 0.
func (t *Table) Inner(line string, cursor int) int {
	words, prefix, start, err := splitAt(line, cursor)
	spec, taken := t.Find(words)
	if err != nil || spec == nil {
		return 0
	}
	switch _, next := assignArguments(spec, words[taken:]); {
	case next.param == nil || next.param.Kind != app.Line:
		return 0
	case len(next.wordsSoFar) > 0:
		return next.wordsSoFar[0].Col - 1
	case strings.HasPrefix(prefix, "-"):
		return 0
	}
	return start
}

// isGroupWord reports whether a two-word command begins with first.
func (t *Table) isGroupWord(first string) bool {
	return len(t.inGroup(strings.TrimPrefix(first, "/"))) > 0
}

// completeCommand offers the next word of commands that begin with words and prefix. Everyday
// commands come first. Other first words are sorted by name. Second words keep the order of
// registration. Aliases are offered only if no name matches.
func (t *Table) completeCommand(words []Word, prefix string) []app.Suggestion {
	if len(words) > 1 {
		return nil
	}
	// Users may type a / before a command. first is the finished first word, with its blank.
	slash, first := "", ""
	if len(words) == 1 {
		first = strings.TrimPrefix(words[0].Text, "/") + " "
	} else if strings.HasPrefix(prefix, "/") {
		slash, prefix = "/", prefix[1:]
	}
	var offers []app.Suggestion
	groups := map[string][]string{} // the words that can follow an offer
	offer := func(name string, s *app.Spec) {
		rest, ok := strings.CutPrefix(name, first)
		if !ok || !strings.HasPrefix(rest, prefix) {
			return
		}
		next, second, more := strings.Cut(rest, " ")
		i := slices.IndexFunc(offers, func(o app.Suggestion) bool { return o.Text == slash+next })
		if i < 0 {
			i = len(offers)
			offers = append(offers, app.Suggestion{Text: slash + next, Description: s.Summary})
		}
		if more {
			groups[next] = append(groups[next], second)
			offers[i].Description = strings.Join(groups[next], ", ")
		}
	}
	others := t.filter(func(s *app.Spec) bool { return !s.Everyday })
	if first == "" {
		slices.SortFunc(others, func(a, b *app.Spec) int { return strings.Compare(a.Name, b.Name) })
	}
	for _, s := range append(t.Everyday(), others...) {
		offer(s.Name, s)
	}
	if len(offers) == 0 {
		for _, s := range t.specs {
			for _, a := range s.Aliases {
				offer(a, s)
			}
		}
	}
	return offers
}

// completeArgument offers values and flags for the unfinished word prefix. words are the finished
// words after the command's name.
func (t *Table) completeArgument(spec *app.Spec, words []Word, prefix string, live Live) []app.Suggestion {
	_, next := assignArguments(spec, words)
	lead := "" // the part of prefix before the value, such as "--state="
	if name, value, ok := strings.Cut(prefix, "="); ok && next.flags {
		if f := findFlag(spec, name); f != nil {
			next = nextArgument{param: flagParam(f)}
			lead, prefix = name+"=", value
		}
	}
	var offers []app.Suggestion
	for _, s := range t.completeValue(spec, next, prefix, live) {
		if q := Quote(s.Text); strings.HasPrefix(q, prefix) || strings.HasPrefix(s.Text, prefix) {
			offers = append(offers, app.Suggestion{Text: lead + q, Description: s.Description})
		}
	}
	if next.flags {
		for _, f := range spec.Flags {
			if name := "--" + f.Name; strings.HasPrefix(name, prefix) {
				offers = append(offers, app.Suggestion{Text: name, Description: f.Summary})
			}
		}
	}
	if next.param == nil || next.param.Kind != app.CommandName { // command names are already in order
		slices.SortStableFunc(offers, func(a, b app.Suggestion) int { return strings.Compare(a.Text, b.Text) })
	}
	return Distinct(offers)
}

// Distinct removes repeated offers.
func Distinct(offers []app.Suggestion) []app.Suggestion {
	seen := make(map[string]bool, len(offers))
	return slices.DeleteFunc(offers, func(s app.Suggestion) bool {
		again := seen[s.Text]
		seen[s.Text] = true
		return again
	})
}

// completeValue returns the possible values of the parameter next.param: those of its kind, and
// those of its own completer.
func (t *Table) completeValue(spec *app.Spec, next nextArgument, prefix string, live Live) []app.Suggestion {
	p := next.param
	if p == nil {
		return nil
	}
	var out []app.Suggestion
	switch p.Kind {
	case app.Enum:
		out = phrase.Each(p.Values, func(v string) app.Suggestion { return app.Suggestion{Text: v} })
	case app.Bool:
		out = []app.Suggestion{{Text: "true"}, {Text: "false"}}
	case app.MemberName:
		if live.Members != nil && (p.Complete == nil || live.Offline) {
			out = phrase.Each(live.Members(), func(m app.Member) app.Suggestion {
				return app.Suggestion{Text: m.Name, Description: memberLine(m)}
			})
		}
	case app.File:
		if live.Files != nil {
			out = live.Files(prefix)
		}
	case app.CommandName:
		out = t.completeCommand(next.wordsSoFar, prefix)
		if len(next.wordsSoFar) > 0 {
			return out
		}
	}
	complete := p.Complete
	if p.CompleteAfter != nil {
		complete = func() []app.Suggestion { return p.CompleteAfter(next.before) }
	}
	if complete != nil {
		out = append(out, t.runCompleter(spec.Name+" "+p.Name, complete)...)
	}
	return out
}

func memberLine(m app.Member) string {
	line := string(m.State)
	if m.Self {
		line += ", this peer"
	}
	if m.RTT > 0 {
		line += ", " + phrase.Duration(m.RTT)
	}
	return line
}
