package cmdline

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"golang.org/x/term"
)

// helpWidth is the width of help texts, unless the terminal is narrower.
const helpWidth = 100

// flagGroup is the annotation that holds the help heading of a flag.
const flagGroup = "group"

// Heading returns the annotations of a flag that is under this heading in the help. Headings appear
// in the order of their first flags.
func Heading(text string) map[string][]string { return map[string][]string{flagGroup: {text}} }

// GroupFlags puts all flags that have no heading yet under a heading.
func GroupFlags(cmd *cobra.Command, heading string) {
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		if f.Annotations == nil {
			f.Annotations = Heading(heading)
		}
	})
}

// Everyday is the heading of the flags that people need most. It comes before all others.
// --help shows only these, and the command "help" shows all.
const Everyday = "every day"

// MoveFlags puts the flags with these names under a heading.
func MoveFlags(flags *pflag.FlagSet, heading string, names ...string) {
	for _, name := range names {
		flags.Lookup(name).Annotations = Heading(heading)
	}
}

// commandOrder is the annotation that lists the subcommands in the order of the help. cobra sorts
// them by name, and only a global variable turns that off.
const commandOrder = "order"

// GroupCommands puts the subcommands with these names under a heading. Headings appear in the order
// of the calls, and commands in the order of the names.
func GroupCommands(parent *cobra.Command, heading string, names ...string) {
	parent.AddGroup(&cobra.Group{ID: heading, Title: heading})
	if parent.Annotations == nil {
		parent.Annotations = map[string]string{}
	}
	parent.Annotations[commandOrder] += " " + strings.Join(names, " ")
	for _, c := range parent.Commands() {
		if slices.Contains(names, c.Name()) {
			c.GroupID = heading
		}
	}
}

// UsageFunc returns the function that prints the usage of a command.
func UsageFunc(std Stdio) func(*cobra.Command) error {
	width := helpWidth
	if f, ok := std.Out.(interface{ Fd() uintptr }); ok {
		if columns, _, err := term.GetSize(int(f.Fd())); err == nil && columns > 0 {
			width = min(width, columns)
		}
	}
	return func(cmd *cobra.Command) error {
		w := cmd.OutOrStderr()
		line := cmd.UseLine()
		if cmd.HasAvailableSubCommands() {
			line = cmd.CommandPath() + " COMMAND"
		}
		_, _ = fmt.Fprintf(w, "Usage:\n  %s\n", line)
		if cmd.HasExample() {
			_, _ = fmt.Fprintf(w, "\nExamples:\n%s\n", cmd.Example)
		}
		for _, group := range cmd.Groups() {
			writeCommands(w, cmd, group)
		}
		writeCommands(w, cmd, &cobra.Group{Title: "Commands"})
		writeFlags(w, cmd, width)
		if cmd.HasAvailableSubCommands() {
			_, _ = fmt.Fprintf(w, "\nUse \"%s COMMAND --help\" for the flags of a command.\n", Invocation(cmd))
		}
		return nil
	}
}

func writeCommands(w io.Writer, parent *cobra.Command, group *cobra.Group) {
	order := strings.Fields(parent.Annotations[commandOrder])
	commands := slices.SortedStableFunc(slices.Values(parent.Commands()), func(a, b *cobra.Command) int {
		return slices.Index(order, a.Name()) - slices.Index(order, b.Name())
	})
	var rows strings.Builder
	for _, c := range commands {
		if c.IsAvailableCommand() && c.GroupID == group.ID {
			fmt.Fprintf(&rows, "  %-*s  %s\n", c.NamePadding(), c.Name(), c.Short)
		}
	}
	if rows.Len() > 0 {
		_, _ = fmt.Fprintf(w, "\n%s:\n%s", group.Title, &rows)
	}
}

func writeFlags(w io.Writer, cmd *cobra.Command, width int) {
	const other = "other" // flags without a group
	var headings []string
	groups := map[string]*pflag.FlagSet{}
	cmd.Flags().VisitAll(func(f *pflag.Flag) {
		heading := other
		if g := f.Annotations[flagGroup]; len(g) > 0 {
			heading = g[0]
		}
		if groups[heading] == nil {
			headings = append(headings, heading)
			groups[heading] = &pflag.FlagSet{}
			groups[heading].SortFlags = false
		}
		groups[heading].AddFlag(f)
	})
	if everyday := groups[Everyday]; everyday != nil && cmd.Flags().Changed("help") {
		all := Executable() + " help" + strings.TrimPrefix(Invocation(cmd), Executable())
		_, _ = fmt.Fprintf(w, "\nCommon flags:\n%s\nUse \"%s\" for all flags.\n", everyday.FlagUsagesWrapped(width), all)
		return
	}
	if i := slices.Index(headings, Everyday); i > 0 {
		headings = slices.Concat([]string{Everyday}, headings[:i], headings[i+1:])
	}
	for _, heading := range headings {
		title := strings.ToUpper(heading[:1]) + heading[1:]
		if len(headings) == 1 {
			title = "Flags"
		}
		if groups[heading].HasAvailableFlags() {
			_, _ = fmt.Fprintf(w, "\n%s:\n%s", title, groups[heading].FlagUsagesWrapped(width))
		}
	}
}
