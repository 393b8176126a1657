package console

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/sleep"
)

// Builtins are the commands of the console itself, such as help, set and quit. help describes the
// table of all commands, and is itself a part of that table. So call Specs first, build the table,
// and then pass it to Bind.
type Builtins struct {
	// AllowShell lets remote callers use the command shell.
	AllowShell bool
	// NoShell, if not empty, says why the peer has no shell.
	NoShell string

	table *command.Table
}

// Bind sets the table that help describes. It also fills table.Moved with advice for words that
// users may try here, but that are not commands of a console. Call it before the first command
// runs.
func (b *Builtins) Bind(table *command.Table) {
	b.table = table
	table.Moved = suiteWordAdvice()
	if table.Lookup("msg") != nil {
		table.Moved["send"] = "use msg TEXT to send to everyone, or tell NAME TEXT"
	}
	maps.DeleteFunc(table.Moved, func(name, _ string) bool { return table.Lookup(name) != nil })
}

// Specs returns all commands of the console.
func (b *Builtins) Specs() []app.Spec {
	return slices.Concat(sessionCommands(), b.helpCommands(), scriptCommands(), []app.Spec{b.shell()})
}

// sessionCommands returns the commands that run in the user's own process, even if the peer is
// remote.
func sessionCommands() []app.Spec {
	return slices.Concat(settingCommands(), wrapperCommands(), promptCommands())
}

// helpAllTopic is the topic that lists all commands.
const helpAllTopic = "all"

func (b *Builtins) helpCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "help", Aliases: []string{"?"}, Group: "cli", Everyday: true,
			Summary: "explain a command or a group of commands",
			Detail: "Without a name, lists the basic commands; help " + helpAllTopic + " lists every command.\n" +
				"--help or -h after a command also shows its help.",
			Example: "help member list",
			Params: []app.Param{{
				Name: "command", Kind: app.CommandName, Optional: true, Repeated: true,
				Complete: func() []app.Suggestion { return suggestions(append(b.table.Groups(), helpAllTopic)) },
			}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				name := strings.Join(args.All("command"), " ")
				if name == "groups" {
					return b.groupTable(), nil
				}
				return b.helpText(strings.TrimPrefix(name, "groups ")) // early versions had "help groups chat"
			},
		},
		{
			Name: "groups", Group: "cli", Summary: "list the groups of commands", Example: "groups",
			Run: func(context.Context, *app.Env, app.Args) (any, error) { return b.groupTable(), nil },
		},
	}
}

func (b *Builtins) groupTable() app.Table {
	t := app.Table{Columns: []string{"group", "commands"}}
	for _, g := range b.table.Groups() {
		names := phrase.Each(b.table.InGroup(g), func(s *app.Spec) string { return strings.TrimPrefix(s.Name, g+" ") })
		t.Add(g, strings.Join(names, ", "))
	}
	return t
}

func (b *Builtins) helpText(name string) (string, error) {
	switch name = strings.TrimPrefix(name, "/"); name {
	case "":
		return "Start with these commands:\n" + command.Summaries(b.table.Everyday()) +
			"\nhelp COMMAND explains a command, help GROUP lists a group, help " + helpAllTopic + " lists all.\n" +
			"Groups: " + strings.Join(b.table.Groups(), ", ") + ".\nTab completes what you type.\n", nil
	case helpAllTopic:
		return strings.Join(phrase.Each(b.table.Groups(), b.groupText), "\n"), nil
	}
	var parts []string
	if text := b.table.Moved[name]; text != "" {
		parts = append(parts, text)
	}
	spec := b.table.Lookup(name)
	if spec != nil {
		parts = append(parts, command.Describe(spec))
	}
	// A group whose only command has the same name would repeat the command's help.
	if slices.Contains(b.table.Groups(), name) && (spec == nil || len(b.table.InGroup(name)) > 1) {
		parts = append(parts, b.groupText(name))
	}
	if len(parts) > 0 {
		return strings.Join(parts, "\n"), nil
	}
	known := append(b.table.Groups(), b.table.Names()...)
	hint := cmp.Or(phrase.DidYouMean(name, known), "; help "+helpAllTopic+" lists them")
	return "", fmt.Errorf("there is no command or group %q%s", name, hint)
}

func (b *Builtins) groupText(group string) string {
	return group + "\n" + command.Summaries(b.table.InGroup(group))
}

// promptCommands returns the commands for people at a prompt.
func promptCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "history", Group: "cli", Local: true,
			Summary: "list or search the command history",
			Detail:  "!NUMBER reruns that line, !PREFIX the latest line with that prefix, and !! the last line.",
			Example: "history member",
			Params:  []app.Param{{Name: "text", Kind: app.Text, Optional: true, Repeated: true}},
			Run: inSession(func(_ context.Context, f *commandFrame, args app.Args) (any, error) {
				if f.session.History == nil {
					return nil, errors.New("only a prompt has a history")
				}
				return f.session.History.table(strings.Join(args.All("text"), " ")), nil
			}),
		},
		executeCommand(), playCommand(),
		{
			Name: "clear", Group: "cli", Local: true, Summary: "clear the screen", Example: "clear",
			Run: inSession(func(_ context.Context, f *commandFrame, _ app.Args) (any, error) {
				if t := f.session.Output.Terminal(); t != nil {
					t.Clear()
				}
				return nil, nil
			}),
		},
		{
			Name: "quit", Aliases: []string{"exit"}, Group: "development", Everyday: true,
			Summary: "leave the group and exit; in a remote console, only the console exits", Example: "quit",
			Run: func(context.Context, *app.Env, app.Args) (any, error) { return nil, command.ErrQuit },
		},
	}
}

func scriptCommands() []app.Spec {
	return []app.Spec{
		{
			Name: "echo", Group: "script", Summary: "print a text", Example: "echo the left side is ready",
			Params: []app.Param{{Name: "text", Kind: app.Text, Optional: true, Repeated: true}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				return strings.Join(args.All("text"), " "), nil
			},
		},
		{
			Name: "sleep", Group: "script", Summary: "sleep for a duration (default 1s)", Example: "sleep 1.5s",
			Params: []app.Param{{Name: "duration", Kind: app.Duration, Optional: true}},
			Run: func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
				d := time.Second
				if args.Has("duration") {
					d = args.Duration("duration")
				}
				return nil, sleep.For(ctx, d)
			},
		},
	}
}

// suiteWordAdvice returns advice by word, for users who type something at a prompt that works only
// in a suite (a test file): a keyword, or a test command of an early version of peerlab.
func suiteWordAdvice() map[string]string {
	suite := fmt.Sprintf("%q", Executable()+" coordinator run SUITE")
	expect := "expectations belong in suites; run one with " + suite + ", or look here with member list and status"
	moved := map[string]string{
		"expect": expect, "retry": expect, "sometimes": expect, "assert": expect,
		"lab":  "this word belongs in suites; the commands here begin with fault, such as fault partition",
		"kill": "a console ends only its own peer: quit says goodbye, member shutdown does not; suites can kill others",
	}
	for _, name := range []string{"filter", "filters", "localfilters", "reset", "run", "summary", "summaryprepare"} {
		moved["test"+name] = "tests are suites now, with lines such as \"expect bob event message from=alice text=hello\"; run one with " + suite
	}
	return moved
}
