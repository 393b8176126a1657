package console

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// errNoSession is returned by session commands that run outside a console.
var errNoSession = errors.New("this works only at a console")

// inSession adapts run to the field Run of an app.Spec. It passes run the commandFrame from the
// context, which has the console's session and the command's output.
func inSession(run func(ctx context.Context, f *commandFrame, args app.Args) (any, error)) func(context.Context, *app.Env, app.Args) (any, error) {
	return func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
		f := frameOf(ctx)
		if f == nil {
			return nil, errNoSession
		}
		return run(ctx, f, args)
	}
}

func settingCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "events", Group: "cli", Local: true, Everyday: true,
			Summary: "show the events of the peer as they happen",
			Detail: "To filter by kind, add kind=joined,left.\n" +
				"\"events off\" stops it. \"events\" alone shows whether it is on.",
			Example: "events on kind=joined,left,lost",
			Params: []app.Param{
				{Name: "switch", Kind: app.Enum, Values: onOff, Optional: true},
				{Name: "kinds", Kind: app.Word, Optional: true, Repeated: true, Complete: func() []app.Suggestion { return suggestWithDetails("kind=", event.Kinds()) }},
			},
			Run: inSession(runEvents),
		},
		{
			Name: "set", Group: "cli", Local: true,
			Summary: "set an option or a variable of this console, or list them",
			Detail: "There are four options:\n" +
				"  output: the format of results, " + strings.Join(command.Formats(), ", ") + "\n" +
				"  timing: whether each line shows how long it took\n" +
				"  pager: whether $PAGER, or less, shows results that are longer than the window\n" +
				"  timestamps: whether messages show when they arrived\n" +
				"Any other name is a variable. Later lines can use its value as $NAME, except between single quotes.\n" +
				"NAME = COMMAND stores the result of a command.",
			Example: "set output json",
			Params: []app.Param{
				{Name: "name", Kind: app.Text, Optional: true, Complete: func() []app.Suggestion { return suggestWithDetails("", optionValues) }},
				{Name: "value", Kind: app.Text, Optional: true, Repeated: true, CompleteAfter: func(before []string) []app.Suggestion { return suggestions(optionValues[before[0]]) }},
			},
			Run: inSession(runSet),
		},
		{
			Name: "unset", Group: "cli", Local: true, Summary: "remove a variable", Example: "unset x",
			Params: []app.Param{{Name: "name", Kind: app.Text}}, Run: inSession(runUnset),
		},
		{
			Name: "alias", Group: "cli", Local: true,
			Summary: "define an alias, or list the aliases",
			Detail:  "Arguments are appended to the alias. Variables are expanded when the alias is used.",
			Example: "alias lost = member list --state lost",
			Params:  []app.Param{{Name: "name", Kind: app.Text, Optional: true}, {Name: "line", Kind: app.Raw, Optional: true}},
			Run:     inSession(runAlias),
		},
		{
			Name: "unalias", Group: "cli", Local: true, Summary: "remove an alias", Example: "unalias lost",
			Params: []app.Param{{Name: "name", Kind: app.Text}}, Run: inSession(runUnalias),
		},
		{
			Name: "mute", Group: "cli", Local: true,
			Summary: "hide messages and other asynchronous output",
			Detail:  "Results, errors and the log are still shown. \"mute off\" unmutes. \"mute\" alone shows whether it is on.",
			Example: "mute on",
			Params:  []app.Param{{Name: "switch", Kind: app.Enum, Values: onOff, Optional: true}},
			Run:     inSession(runMute),
		},
	}
}

// suggestWithDetails returns a suggestion for each name. The name's list, such as the fields of an
// event, is the description.
func suggestWithDetails(before string, names map[string][]string) []app.Suggestion {
	var out []app.Suggestion
	for name, list := range names {
		out = append(out, app.Suggestion{Text: before + name, Description: strings.Join(list, ", ")})
	}
	return out
}

func suggestions(texts []string) []app.Suggestion {
	return phrase.Each(texts, func(text string) app.Suggestion { return app.Suggestion{Text: text} })
}

func runSet(_ context.Context, f *commandFrame, args app.Args) (any, error) {
	s, name := f.session, args.String("name")
	_, option := optionValues[name]
	words := args.All("value")
	if len(words) > 1 && words[0] == "=" {
		words = words[1:]
	}
	switch value := strings.Join(words, " "); {
	case name == "":
		return s.settings(), nil
	case args.Has("value") && option:
		return nil, s.SetOption(name, value)
	case args.Has("value"):
		return nil, s.setVariable(name, command.Variable{Text: value})
	case option:
		return s.Option(name), nil
	}
	v, err := s.variable(name)
	return v.Text, err
}

func (s *Session) settings() app.Table {
	t := app.Table{Columns: []string{"name", "value", "kind"}}
	for _, name := range slices.Sorted(maps.Keys(optionValues)) {
		t.Add(name, s.Option(name), "option")
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, name := range slices.Sorted(maps.Keys(s.vars)) {
		t.Add(name, s.vars[name].Text, "variable")
	}
	return t
}

// misspelledKindNote returns a note if one of the kinds looks like a misspelling of a kind of
// peerlab's own events, or "". That is no error, because applications define their own kinds.
func misspelledKindNote(kinds []string) string {
	known := slices.Sorted(maps.Keys(event.Kinds()))
	for _, kind := range kinds {
		if near := phrase.Nearest(kind, known); near != "" && near != kind {
			return fmt.Sprintf("note: only an application can log %q; did you mean %q?", kind, near)
		}
	}
	return ""
}

func runUnset(_ context.Context, f *commandFrame, args app.Args) (any, error) {
	s, name := f.session, args.String("name")
	if _, err := s.variable(name); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.vars, name)
	return nil, nil
}

func runMute(_ context.Context, f *commandFrame, args app.Args) (any, error) {
	out := f.session.Output
	if !args.Has("switch") {
		on, unseen := out.Muted()
		return app.Record{{Name: "mute", Value: onOrOff(on)}, {Name: "not_shown", Value: unseen}}, nil
	}
	on := args.String("switch") == "on"
	if unseen := out.Mute(on); unseen > 0 && !on {
		fmt.Fprintf(f.out, "lines not shown: %d\n", unseen)
	}
	return nil, nil
}

func runEvents(ctx context.Context, f *commandFrame, args app.Args) (any, error) {
	if !args.Has("switch") {
		on, kinds := f.session.feed.showing()
		return app.Record{{Name: "events", Value: onOrOff(on)}, {Name: "kinds", Value: kinds}}, nil
	}
	if args.String("switch") == "off" {
		f.session.feed.stop()
		return nil, nil
	}
	var kinds []string
	for _, word := range args.All("kinds") {
		kinds = append(kinds, strings.FieldsFunc(strings.TrimPrefix(word, "kind="), func(r rune) bool { return r == ',' })...)
	}
	if note := misspelledKindNote(kinds); note != "" {
		fmt.Fprintln(f.out, note)
	}
	return nil, f.session.showEvents(ctx, kinds)
}
