package suite

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// Running is what a prompt knows for completion, in addition to its suite. Each field may be nil.
type Running struct {
	// Forms replace the forms of suites, for a line that begins with a word of the prompt.
	Forms []Form
	// State describes a peer.
	State func(peer string) string
	// Kinds returns the kinds of events that applications have emitted.
	Kinds func() []app.Suggestion
	// Ask completes a command at a peer, as its console would.
	Ask func(peer, line string) (offers []app.Suggestion, start int)
}

// Complete offers words to insert at the end of a line. It also returns the offset of the word that
// an offer replaces.
func (s *Suite) Complete(line string, r Running) (offers []app.Suggestion, start int) {
	start = strings.LastIndexAny(line, " \t") + 1
	typed, last := strings.Fields(line[:start]), line[start:]
	add := func(found []app.Suggestion) {
		for _, o := range found {
			if strings.HasPrefix(o.Text, last) {
				offers = append(offers, o)
			}
		}
	}
	if strings.HasPrefix(last, "$") {
		for _, name := range slices.Sorted(maps.Keys(s.parser.vars)) {
			add([]app.Suggestion{{Text: "$" + name, Description: "a variable"}})
		}
	}
	if r.Forms == nil {
		r.Forms = append([]Form{{"[!] WHO [within D] COMMAND", ""}, {"? WHO COMMAND", ""}}, Forms()...)
	}
	type place struct {
		part   string
		before int
	}
	done := map[place]bool{} // many forms continue alike
	for _, f := range r.Forms {
		for _, form := range expand(strings.Replace(f.Line, "invariant NAME", "invariant INVARIANT", 1)) {
			part, before := s.next(strings.Fields(form), typed)
			switch {
			case done[place{part, before}]:
			case part == "COMMAND":
				text := strings.Join(append(slices.Clone(typed[before:]), last), " ")
				if found, at := s.completeCommand(typed[:before], text, r); len(found) > 0 {
					offers, start = append(offers, found...), len(line)-len(text)+at
				}
			case literal().MatchString(part):
				add(phrase.Each(strings.Split(part, "|"), func(word string) app.Suggestion {
					return app.Suggestion{Text: word, Description: cmp.Or(meaning(typed, word), f.Meaning)}
				}))
			case part == "NAME" && before > 0 && (typed[before-1] == "keeping" || typed[before-1] == string(satisfy)):
				add(s.ruleNames())
			default:
				add(s.values(part, r))
			}
			done[place{part, before}] = true
		}
	}
	return command.Distinct(offers), start
}

// completeCommand completes a command that follows some words. If they name a peer, it knows the
// arguments best, such as its keys, and a service also knows its commands.
func (s *Suite) completeCommand(before []string, text string, r Running) (offers []app.Suggestion, start int) {
	table := s.parser.Table
	typed, _ := command.Split(text[:strings.LastIndexByte(text, ' ')+1]) // Complete offers nothing after a mistake
	if spec, _ := table.Find(typed); r.Ask != nil && (spec != nil || s.Program.Kind == program.Service) {
		for _, word := range before {
			if peers, _ := s.Select(word); len(peers) > 0 {
				offers, start = r.Ask(peers[0], text)
				break
			}
		}
	}
	if len(offers) > 0 {
		return offers, start
	}
	return table.Complete(text, len(text), command.Live{Offline: true, Members: func() []app.Member {
		return phrase.Each(s.parser.Names.Peers, func(name string) app.Member {
			return app.Member{Name: name, State: app.State(r.describe(name))}
		})
	}})
}

// ruleNames returns the rules of the suite and of its applications.
func (s *Suite) ruleNames() []app.Suggestion {
	names := slices.AppendSeq(slices.Collect(maps.Keys(s.parser.rules)), maps.Keys(s.parser.Table.Rules))
	slices.Sort(names)
	return phrase.Each(names, func(name string) app.Suggestion { return app.Suggestion{Text: name, Description: "a rule"} })
}

// describe returns the description of a peer.
func (r Running) describe(peer string) string {
	if r.State == nil {
		return "a peer"
	}
	return r.State(peer)
}

// values returns the words that can stand for a placeholder of a form.
func (s *Suite) values(placeholder string, r Running) []app.Suggestion {
	texts := expect.Values(placeholder)
	switch placeholder {
	case "WHO", "NAMES", "LINKS", "A", "B", "alice":
		return phrase.Each(append(s.parser.Names.All(), "all"), func(name string) app.Suggestion {
			if s.parser.Names.Peer(name) {
				return app.Suggestion{Text: name, Description: r.describe(name)}
			}
			peers, _ := s.Select(name)
			return app.Suggestion{Text: name, Description: phrase.List(peers)}
		})
	case "METRIC":
		return phrase.Each(s.parser.Table.Metrics, func(m app.Metric) app.Suggestion {
			return app.Suggestion{Text: m.Name, Description: m.Help}
		})
	case "INVARIANT":
		texts = invariant.Names()
	}
	offers := phrase.Each(texts, func(text string) app.Suggestion {
		return app.Suggestion{Text: text, Description: meaning([]string{placeholder}, text)}
	})
	if placeholder == "KIND" && r.Kinds != nil {
		return append(r.Kinds(), offers...)
	}
	return offers
}
