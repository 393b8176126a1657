package cli

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// usageError explains a mistake in a command line, and suggests the command line that was probably
// meant. err is the error of cobra.
func usageError(root *cobra.Command, args []string, err error) error {
	cmd, rest, _ := root.Find(args)
	var unknown *pflag.NotExistError
	var value *pflag.InvalidValueError
	var missing *pflag.ValueRequiredError
	switch {
	case cmd == root && len(rest) > 0 && rest[0] == "functions":
		return errors.New("the Cloud Function has separate commands: in functions/ of a peerlab checkout, run " +
			"\"go run ./cmd/deploy --help\" or \"go run ./cmd/local --help\"; see functions/README.md")
	case cmd.HasSubCommands() && len(rest) > 0 && !strings.HasPrefix(rest[0], "-"):
		return fmt.Errorf("unknown command %q for %q%s", rest[0], cmd.CommandPath(), suggestCommand(root, rest))
	case errors.As(err, &unknown):
		return unknownFlag(root, cmd, unknown)
	case errors.As(err, &value):
		return fmt.Errorf("--%s %q: %s", value.GetFlag().Name, value.GetValue(),
			describeValidValues(value.GetFlag().Value.Type(), value.Unwrap()))
	case errors.As(err, &missing):
		return fmt.Errorf("the value of --%s is missing", missing.GetFlag().Name)
	}
	return err
}

// suggestCommand suggests a command line instead of rest, whose first word is wrong. That word may be
// a suite to run, a command in the wrong place, or a typing mistake.
func suggestCommand(root *cobra.Command, rest []string) string {
	paths := map[string]string{} // for each name, the path of the first command that has it
	for _, c := range allCommands(root) {
		paths[c.Name()] = cmp.Or(paths[c.Name()], c.CommandPath())
	}
	word, args := rest[0], rest[1:]
	path := cmp.Or(paths[word], paths[phrase.Nearest(word, slices.Sorted(maps.Keys(paths)))])
	if slices.Contains(suite.Extensions, strings.ToLower(filepath.Ext(word))) {
		path, args = paths["run"], rest
	}
	if path == "" {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", strings.TrimSpace(path+" "+phrase.ShellWords(args...)))
}

// unknownFlag suggests a flag of cmd, or else another command with such a flag.
func unknownFlag(root, cmd *cobra.Command, err *pflag.NotExistError) error {
	typed := "--" + err.GetSpecifiedName()
	if short := err.GetSpecifiedShortnames(); short != "" {
		typed = "-" + short // such as -name for --name
	}
	name, _, _ := strings.Cut(strings.TrimLeft(typed, "-"), "=")
	var own []string
	cmd.Flags().VisitAll(func(f *pflag.Flag) { own = append(own, f.Name) })
	if near := phrase.Nearest(name, own); near != "" {
		return fmt.Errorf("unknown flag %s; did you mean --%s?", typed, near)
	}
	paths := map[string]string{} // for each flag, the path of a command that has it
	for _, c := range allCommands(root) {
		c.Flags().VisitAll(func(f *pflag.Flag) { paths[f.Name] = cmp.Or(paths[f.Name], c.CommandPath()) })
	}
	if near := phrase.Nearest(name, slices.Sorted(maps.Keys(paths))); near != "" {
		return fmt.Errorf("unknown flag %s for %q; did you mean \"%s --%s\"?", typed, cmd.CommandPath(), paths[near], near)
	}
	return fmt.Errorf("unknown flag %s for %q", typed, cmd.CommandPath())
}

// allCommands returns the commands below cmd, at any depth. It skips hidden commands, and
// duplicates such as "coordinator run", which is the same as "run".
func allCommands(cmd *cobra.Command) (out []*cobra.Command) {
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() && !hasShortForm(c) {
			out = append(append(out, c), allCommands(c)...)
		}
	}
	return out
}

// hasShortForm reports whether a command below "coordinator" is also a command of the root.
func hasShortForm(c *cobra.Command) bool {
	_, rest, err := c.Root().Find([]string{c.Name()})
	return c.Parent().Name() == "coordinator" && err == nil && len(rest) == 0
}

// describeValidValues describes the values that a flag of this type accepts. err is the parse
// error.
func describeValidValues(kind string, err error) string {
	if errors.Is(err, strconv.ErrRange) {
		return "value out of range"
	}
	rule := map[string]string{
		"bool": "must be true or false", "int": "must be a whole number", "int32": "must be a whole number",
		"uint64": "must be a whole number, 0 or more", "duration": "must be a duration such as 300ms, 1.5s or 2m",
		"func": err.Error(),
	}[kind]
	return cmp.Or(rule, "invalid value; quote a value that contains quotes or commas")
}

// warnOfRepeatedFlags prints a note when a repeated flag overrides its earlier value. That is not
// an error, because scripts and aliases do it on purpose. args are the flags and arguments of cmd.
func warnOfRepeatedFlags(cmd *cobra.Command, args []string, say func(format string, args ...any)) {
	if cmd.DisableFlagParsing {
		return
	}
	last := map[string]string{}
	// The error is always nil, because cobra has parsed the same arguments.
	_ = cmd.Flags().ParseAll(args, func(f *pflag.Flag, value string) error {
		before, given := last[f.Name]
		if given && before != value && !slices.Contains([]string{"stringSlice", "stringArray", "lines", "func"}, f.Value.Type()) {
			say("--%s %s replaces --%[1]s %[3]s", f.Name, command.Quote(value), command.Quote(before))
		}
		last[f.Name] = value
		return nil
	})
}
