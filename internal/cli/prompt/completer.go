package prompt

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
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// completer completes lines of the suite language by matching the typed words against forms. A form
// is a line of the grammar, such as "[!] WHO [within D] COMMAND", in which capitals are
// placeholders and brackets are optional. Each form that matches says what may come next.
type completer struct {
	suite.Vocabulary
	suite *suite.Suite
	// forms are all the forms that the line may have.
	forms []suite.Form
	// state returns the state of a peer, such as "not started", to show beside its name.
	state func(peer string) string
	// kinds returns the kinds of events that applications have emitted.
	kinds func() []app.Suggestion
	// ask asks a running peer to complete one of its console commands.
	ask func(peer, line string) (offers []app.Suggestion, start int)
}

// newCompleter returns a completer that uses only the suite, and no state of a run.
func newCompleter(s *suite.Suite) completer {
	commands := []suite.Form{{Line: "[!] WHO [within D] COMMAND"}, {Line: "? WHO COMMAND"}}
	return completer{
		Vocabulary: s.Vocabulary(), suite: s, forms: append(commands, suite.Forms()...),
		state: func(string) string { return "a peer" },
		kinds: func() []app.Suggestion { return nil },
		ask:   func(_, _ string) ([]app.Suggestion, int) { return nil, 0 },
	}
}

// complete offers words to insert at the end of a line. It also returns the offset of the word that
// an offer replaces.
func (c completer) complete(line string) (offers []app.Suggestion, start int) {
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
	// Many forms continue in the same way. Handle each next part at each position only once.
	type place struct {
		part   string
		before int
	}
	done := map[place]bool{}
	for _, f := range withOptions(c.forms, typed) {
		for _, form := range expandForm(strings.Replace(f.Line, "invariant NAME", "invariant INVARIANT", 1)) {
			part, before := c.nextPart(strings.Fields(form), typed)
			switch {
			case done[place{part, before}]:
			case part == "COMMAND":
				text := strings.Join(append(slices.Clone(typed[before:]), last), " ")
				if found, at := c.completeCommand(typed[:before], text); len(found) > 0 {
					offers, start = append(offers, found...), len(line)-len(text)+at
				}
			case literalPattern().MatchString(part):
				add(phrase.Each(strings.Split(part, "|"), func(word string) app.Suggestion {
					return app.Suggestion{Text: word, Description: cmp.Or(describeWord(typed, word), f.Meaning)}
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

// completeCommand completes text, the console command in a line such as "alice get k". before has
// the words that precede the command. If they name a peer, that peer is asked, because it knows
// live arguments such as its keys. It is asked only for a known command, or if it runs a service,
// which has commands of its own. The fallback is the static table of commands.
func (c completer) completeCommand(before []string, text string) (offers []app.Suggestion, start int) {
	// A syntax error is ignored here, because Complete below then offers nothing.
	typed, _ := c.Commands.Syntax().Split(text[:strings.LastIndexByte(text, ' ')+1])
	if spec, _ := c.Commands.Find(typed); spec != nil || c.suite.Program.Kind == program.Service {
		for _, word := range before {
			if peers, _ := c.suite.Select(word); len(peers) > 0 {
				offers, start = c.ask(peers[0], text)
				break
			}
		}
	}
	if len(offers) > 0 {
		return offers, start
	}
	return c.Commands.Complete(text, len(text), command.Live{Offline: true, Members: func() []app.Member {
		return phrase.Each(c.Names.Peers, func(name string) app.Member {
			return app.Member{Name: name, State: app.State(c.state(name))}
		})
	}})
}

// values returns the words that can stand for a placeholder of a form.
func (c completer) values(placeholder string) []app.Suggestion {
	texts := expect.Values(placeholder)
	switch placeholder {
	case "WHO", "NAMES", "LINKS", "A", "B", "alice":
		return phrase.Each(append(c.Names.All(), "all"), func(name string) app.Suggestion {
			if c.Names.Peer(name) {
				return app.Suggestion{Text: name, Description: c.state(name)}
			}
			peers, _ := c.suite.Select(name)
			return app.Suggestion{Text: name, Description: phrase.List(peers)}
		})
	case "METRIC", expect.MetricPlaceholder:
		return phrase.Each(expect.Metrics(c.Commands), func(m app.Metric) app.Suggestion {
			return app.Suggestion{Text: m.Name, Description: m.Help}
		})
	case "INVARIANT":
		texts = invariant.Names()
	}
	offers := phrase.Each(texts, func(text string) app.Suggestion {
		return app.Suggestion{Text: text, Description: describeWord([]string{placeholder}, text)}
	})
	if placeholder == "KIND" {
		return append(c.kinds(), offers...)
	}
	return offers
}
