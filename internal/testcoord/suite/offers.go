package suite

import (
	"cmp"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/invariant"
	"peerlab.example/peerlab/internal/testcoord/program"
)

// Completer completes lines of the suite language.
type Completer struct {
	Vocabulary
	Suite *Suite
	// Forms are those that a line can have.
	Forms []Form
	// State describes a peer.
	State func(peer string) string
	// Kinds returns the kinds of events that applications have emitted.
	Kinds func() []app.Suggestion
	// Ask completes a command at a peer, as its console would.
	Ask func(peer, line string) (offers []app.Suggestion, start int)
}

// NewCompleter returns a completer that knows nothing of a run.
func NewCompleter(s *Suite) Completer {
	commands := []Form{{Line: "[!] WHO [within D] COMMAND"}, {Line: "? WHO COMMAND"}}
	return Completer{
		Vocabulary: s.Vocabulary(), Suite: s, Forms: append(commands, Forms()...),
		State: func(string) string { return "a peer" },
		Kinds: func() []app.Suggestion { return nil },
		Ask:   func(_, _ string) ([]app.Suggestion, int) { return nil, 0 },
	}
}

// Complete offers words to insert at the end of a line. It also returns the offset of the word that
// an offer replaces.
func (c Completer) Complete(line string) (offers []app.Suggestion, start int) {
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
		for _, name := range c.Variables {
			add([]app.Suggestion{{Text: "$" + name, Description: "a variable"}})
		}
	}
	type place struct {
		part   string
		before int
	}
	done := map[place]bool{} // many forms continue alike
	for _, f := range c.Forms {
		for _, form := range expand(strings.Replace(f.Line, "invariant NAME", "invariant INVARIANT", 1)) {
			part, before := c.next(strings.Fields(form), typed)
			switch {
			case done[place{part, before}]:
			case part == "COMMAND":
				text := strings.Join(append(slices.Clone(typed[before:]), last), " ")
				if found, at := c.completeCommand(typed[:before], text); len(found) > 0 {
					offers, start = append(offers, found...), len(line)-len(text)+at
				}
			case literal().MatchString(part):
				add(phrase.Each(strings.Split(part, "|"), func(word string) app.Suggestion {
					return app.Suggestion{Text: word, Description: cmp.Or(meaning(typed, word), f.Meaning)}
				}))
			case part == "NAME" && before > 0 && (typed[before-1] == "keeping" || typed[before-1] == "satisfy"):
				add(phrase.Each(c.Rules, func(name string) app.Suggestion {
					return app.Suggestion{Text: name, Description: "a rule"}
				}))
			default:
				add(c.values(part))
			}
			done[place{part, before}] = true
		}
	}
	return command.Distinct(offers), start
}

// completeCommand completes a command that follows some words. If they name a peer, it knows the
// arguments best, such as its keys, and a service also knows its commands.
func (c Completer) completeCommand(before []string, text string) (offers []app.Suggestion, start int) {
	typed, _ := command.Split(text[:strings.LastIndexByte(text, ' ')+1]) // Complete offers nothing after a mistake
	if spec, _ := c.Commands.Find(typed); spec != nil || c.Suite.Program.Kind == program.Service {
		for _, word := range before {
			if peers, _ := c.Suite.Select(word); len(peers) > 0 {
				offers, start = c.Ask(peers[0], text)
				break
			}
		}
	}
	if len(offers) > 0 {
		return offers, start
	}
	return c.Commands.Complete(text, len(text), command.Live{Offline: true, Members: func() []app.Member {
		return phrase.Each(c.Names.Peers, func(name string) app.Member {
			return app.Member{Name: name, State: app.State(c.State(name))}
		})
	}})
}

// values returns the words that can stand for a placeholder of a form.
func (c Completer) values(placeholder string) []app.Suggestion {
	texts := expect.Values(placeholder)
	switch placeholder {
	case "WHO", "NAMES", "LINKS", "A", "B", "alice":
		return phrase.Each(append(c.Names.All(), "all"), func(name string) app.Suggestion {
			if c.Names.Peer(name) {
				return app.Suggestion{Text: name, Description: c.State(name)}
			}
			peers, _ := c.Suite.Select(name)
			return app.Suggestion{Text: name, Description: phrase.List(peers)}
		})
	case "METRIC":
		return phrase.Each(c.Commands.Metrics, func(m app.Metric) app.Suggestion {
			return app.Suggestion{Text: m.Name, Description: m.Help}
		})
	case "INVARIANT":
		texts = invariant.Names()
	}
	offers := phrase.Each(texts, func(text string) app.Suggestion {
		return app.Suggestion{Text: text, Description: meaning([]string{placeholder}, text)}
	})
	if placeholder == "KIND" {
		return append(c.Kinds(), offers...)
	}
	return offers
}
