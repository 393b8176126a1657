package cli

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/config"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

const commandsHead = `# The command line

These are all commands of peerlab, and of a program with [your application](../applications.md).
` + "`--help`" + ` after a command also shows examples and exit codes. For the commands inside a peer, see
[console commands](../../HELP.md).
` + "`run`, `explore`, `study`, `check`, `fmt`, `debug`, `report` and `predict` also work after the word `coordinator`." + `

<!-- task generate writes this page. -->
`

func TestCommandsPageIsUpToDate(t *testing.T) {
	t.Parallel()
	testfile.Golden(t, "../../docs/reference/commands.md", commandsPage(), *update)
}

// commandsPage lists all commands. It explains each flag once, and links to that place from other commands.
func commandsPage() string {
	explained := map[string]string{} // for the name and usage of each flag, a link to its explanation
	for _, table := range []*config.Table{workbench.Settings(chatOnly()), bootstrapSettings()} {
		for _, f := range table.Fields() {
			explained[f.Key+f.Usage()] = "the [settings](configuration.md)"
		}
	}
	all := slices.DeleteFunc(allCommands(newRoot(cmdline.Stdio{}, chatOnly())), func(c *cobra.Command) bool {
		return c.Parent().Name() == "completion" || c.HasSubCommands() && c.Name() != "completion"
	})
	flags := map[*cobra.Command]string{}
	var models []*cobra.Command // readers look for shared flags at run and test
	for _, name := range []string{"run", "test"} {
		c := all[slices.IndexFunc(all, func(c *cobra.Command) bool { return c.Name() == name })]
		flags[c] = flagsOf(c, nil, explained)
		models = append(models, c)
	}
	for _, c := range all {
		if !slices.Contains(models, c) {
			flags[c] = flagsOf(c, modelOf(c, models), explained)
		}
	}
	page := commandsHead + "\n" + strings.Join(phrase.Each(all, linkTo), ",\n") + "\n"
	for _, c := range all {
		page += fmt.Sprintf("\n## %s\n\n%#q\n%s%s", c.CommandPath(), c.UseLine(), about(c), flags[c])
	}
	return page
}

// about returns the first paragraph of the help of a command, if it has one.
func about(c *cobra.Command) string {
	if c.Name() == "completion" {
		return "\nFor bash, add `source <(peerlab completion bash)` to `~/.bashrc`. It needs the package bash-completion.\n" +
			"`peerlab completion zsh --help` shows the steps for zsh, and likewise for fish and powershell.\n"
	}
	if c.Long == "" {
		return ""
	}
	first, _, _ := strings.Cut(c.Long, "\n\n")
	return "\n" + first + "\n"
}

func linkTo(c *cobra.Command) string {
	path := c.CommandPath()
	return fmt.Sprintf("[%#q](#%s)", strings.TrimPrefix(path, "peerlab "), strings.ReplaceAll(path, " ", "-"))
}

// modelOf returns the model of which c has more than two thirds of the flags, or nil.
func modelOf(c *cobra.Command, models []*cobra.Command) *cobra.Command {
	for _, model := range models {
		if has, lacks := compareFlags(c, model); len(has) > 2*len(lacks) {
			return model
		}
	}
	return nil
}

// compareFlags sorts the visible flags of model into those that c has, and those that it lacks.
func compareFlags(c, model *cobra.Command) (has, lacks []string) {
	model.Flags().VisitAll(func(f *pflag.Flag) {
		switch own := c.Flags().Lookup(f.Name); {
		case f.Hidden:
		case own == nil || own.Hidden:
			lacks = append(lacks, "`--"+f.Name+"`")
		default:
			has = append(has, "`--"+f.Name+"`")
		}
	})
	return has, lacks
}

// sameFlag reports whether model has a flag with the name and the meaning of f.
func sameFlag(model *cobra.Command, f *pflag.Flag) bool {
	other := model.Flags().Lookup(f.Name)
	return other != nil && !other.Hidden && other.Usage == f.Usage
}

// flagsOf describes the flags of a command, and adds the new ones to explained. If there is a model,
// one sentence stands for the flags that c shares with it.
func flagsOf(c, model *cobra.Command, explained map[string]string) (text string) {
	var links []string
	shared := map[string][]string{} // by link
	c.Flags().VisitAll(func(f *pflag.Flag) {
		switch link := explained[f.Name+f.Usage]; {
		case f.Hidden, model != nil && sameFlag(model, f):
		case link == "":
			explained[f.Name+f.Usage] = linkTo(c)
			text += flagRow(f)
		default:
			if shared[link] == nil {
				links = append(links, link)
			}
			shared[link] = append(shared[link], "`--"+f.Name+"`")
		}
	})
	if text != "" {
		text = "\n| flag | meaning |\n| --- | --- |\n" + text
	}
	if model != nil {
		text += "\nIt has all flags of " + linkTo(model)
		if _, lacks := compareFlags(c, model); len(lacks) > 0 {
			text += ", except " + strings.Join(lacks, ", ")
		}
		text += ".\n"
	}
	for _, link := range links {
		text += fmt.Sprintf("\nAs in %s: %s.\n", link, strings.Join(shared[link], ", "))
	}
	return text
}

func flagRow(f *pflag.Flag) string {
	value, usage := pflag.UnquoteUsage(f)
	name := strings.TrimSpace("--" + f.Name + " " + value)
	if f.Shorthand != "" {
		name = "-" + f.Shorthand + ", " + name
	}
	if f.Name == "jobs" {
		usage += " (default one simulation for each CPU)"
	} else if !slices.Contains([]string{"", "0", "0s", "false", "[]"}, f.DefValue) {
		usage += " (default `" + f.DefValue + "`)"
	}
	if runners, only := strings.CutPrefix(strings.Join(f.Annotations["group"], ""), "with --runner "); only {
		usage = "with " + runners + ": " + usage
	}
	return fmt.Sprintf("| %#q | %s |\n", name, strings.ReplaceAll(usage, "|", `\|`))
}

func TestHelpBeginsWithWhatPeopleNeed(t *testing.T) {
	t.Parallel()
	for group, args := range map[string][]string{"Testing:": {"--help"}, "Writing suites:": {"coordinator", "--help"}} {
		if help := succeeds(t, args...); strings.Contains(help, "\nCommands:") || !strings.Contains(help, "\n"+group) {
			t.Errorf("%q: each command must be in a group:\n%s", args, help)
		}
	}
	if help := succeeds(t, "--help"); !regexp.MustCompile(`Testing:\n  run .*\n  explore .*\n  check `).MatchString(help) {
		t.Errorf("run, explore and check must be the first commands for testing:\n%s", help)
	}
	for _, name := range []string{"run", "explore"} {
		_, rest, _ := strings.Cut(succeeds(t, "coordinator", name, "--help"), "\nExamples:")
		if first := strings.Split(rest, "\n\n")[1]; !strings.HasPrefix(first, "Common flags:") || !strings.Contains(first, "--runner") {
			t.Errorf("%s: the first flags are:\n%s", name, first)
		}
	}
}

func TestShortAndLongFormsAreTheSameCommand(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"run", "explore", "study", "check", "fmt", "debug", "report", "predict"} {
		short, long := succeeds(t, "help", name), succeeds(t, "help", "coordinator", name)
		if !strings.Contains(long, "Usage:\n  peerlab coordinator "+name) {
			t.Errorf("the long form of %s is missing:\n%s", name, long)
		}
		if short != strings.Replace(long, "peerlab coordinator "+name, "peerlab "+name, 1) {
			t.Errorf("the forms differ, or the help shows a long form:\n%s\n%s", short, long)
		}
	}
}

// TestOldFlags checks that old flags appear only on the page about compatibility. Scripts test that they work.
func TestOldFlags(t *testing.T) {
	t.Parallel()
	texts := manualPages(t)
	for _, name := range []string{"run", "explore"} {
		texts["the help of "+name] = succeeds(t, "coordinator", name, "--help")
		texts["the completion of "+name] = succeeds(t, cobra.ShellCompRequestCmd, "coordinator", name, "--")
	}
	for place, text := range texts {
		for _, flag := range []string{"--netns", "--faults", "--longest"} {
			if got, want := strings.Contains(text, flag), strings.HasSuffix(place, "compatibility.md"); got != want {
				t.Errorf("%s has %s: got %v, want %v", place, flag, got, want)
			}
		}
	}
}

// TestOldNames checks that the old names of console commands work, and that only one page lists them.
func TestOldNames(t *testing.T) {
	t.Parallel()
	table, err := workbench.Table(chatOnly())
	page, errPage := os.ReadFile("../../docs/reference/compatibility.md")
	if err != nil || errPage != nil {
		t.Fatal(err, errPage)
	}
	const released = 35
	if all := slices.Concat(phrase.Each(table.Specs(), func(s *app.Spec) []string { return s.OldNames })...); len(all) < released {
		t.Errorf("releases have %d old names, but only %d are left: %q", released, len(all), all)
	}
	for _, s := range table.Specs() {
		for _, old := range s.OldNames {
			offers, start := table.Complete(old, len(old), command.Live{})
			switch regular := old == strings.Replace(s.Name, "member ", "memberlist ", 1); {
			case table.Lookup(old) != s:
				t.Errorf("%q does not work", old)
			case strings.Contains(command.Describe(s), old):
				t.Errorf("the help has %q", old)
			case slices.ContainsFunc(offers, func(o app.Suggestion) bool { return old[:start]+o.Text == old }):
				t.Errorf("completion offers %q", old)
			case !regular && !strings.Contains(string(page), "`"+old+"`"):
				t.Errorf("docs/reference/compatibility.md lacks %q", old)
			}
		}
	}
}
