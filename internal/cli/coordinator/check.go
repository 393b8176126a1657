package coordinator

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/textfile"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/report"
	runnersim "peerlab.example/peerlab/internal/runner/sim"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file implements "peerlab check" and "peerlab fmt", and parses suites (test scripts) for all
// commands. A suite is always parsed for one runner, the backend that starts its peers, because not
// every runner can do everything that a suite may ask for.

// runnerOfModeFlag maps the flags --fast and --supervised to the runner that each belongs to.
// "check" accepts them too, because they change which suites that runner can run.
var runnerOfModeFlag = map[string]string{"fast": sim.RunnerName, "supervised": "attach"}

func newCheck(std cmdline.Stdio, apps []func() app.App) *cobra.Command {
	var opt suite.Options
	runners := newRunners()
	cmd := &cobra.Command{
		Use:   "check SUITE|DIR…",
		Short: "check suites without running them",
		Long: "Reads suites and the files they include, and reports all errors with their positions.\n" + fastByDefault + "\n\n" +
			"Exit codes: 0 no errors, 2 a suite has errors.",
		Example: "  peerlab check examples\n" +
			"  peerlab check --runner netns --set n=50 my.lab",
		Args: cmdline.Operands(1, cmdline.Many),
		RunE: func(cmd *cobra.Command, paths []string) error {
			if err := cmdline.OneOf("runner", opt.Runner, runnerNames()); err != nil {
				return err
			}
			if impliesSim(cmd.Flags()) {
				opt.Runner = runnerOfModeFlag["fast"]
			}
			for flag, name := range runnerOfModeFlag {
				if cmd.Flags().Changed(flag) && opt.Runner != name {
					return cmdline.UsageError(fmt.Errorf("--%s only works with --runner %s", flag, name))
				}
			}
			files, err := suiteFiles(paths)
			if err != nil {
				return err
			}
			choice := runnerChoice{runner: runners[slices.Index(runnerNames(), opt.Runner)]}
			choice.letSuitesChoose(cmd.Flags(), runners)
			suites, err := parseSuites(std, apps, choice.runner, choice.fast, files, &opt)
			for _, s := range suites {
				r := choice.runnerOf(s)
				if missing := findPrograms(std, r, s).orNil(); missing != nil {
					err = missing
					continue
				}
				if unfit := checkComputer(std, r, s); unfit != nil {
					err = unfit
					continue
				}
				for _, warning := range s.UnreadComparisons() {
					_, _ = fmt.Fprintln(std.Err, "warning", phrase.Clean(warning))
				}
				_, _ = fmt.Fprintln(std.Out, describeChecked(r, s))
			}
			return err
		},
	}
	cmd.Flags().StringVar(&opt.Runner, "runner", "process",
		"also check that the suites work with this runner: "+strings.Join(runnerNames(), ", "))
	for flag, name := range runnerOfModeFlag {
		// Let the runner define all its flags in a scratch set, and take only this one from it.
		runnerFlags := pflag.NewFlagSet("", pflag.ContinueOnError)
		runners[slices.Index(runnerNames(), name)].Flags(runnerFlags)
		cmd.Flags().AddFlag(runnerFlags.Lookup(flag))
	}
	opt.Params = addSet(cmd.Flags())
	return cmd
}

// checkComputer prints and returns an error if the runner knows that this computer cannot run a
// suite. Other commands leave that to the run, because some need none, such as a merge of shards.
func checkComputer(std cmdline.Stdio, r runnerInfo, s *suite.Suite) error {
	checker, ok := r.(interface{ CheckComputer(*suite.Suite) error })
	if !ok {
		return nil
	}
	if err := checker.CheckComputer(s); err != nil {
		return invalidSuitesError{reportInvalid(std, s, err)}
	}
	return nil
}

// describeChecked returns the line for a suite without errors.
func describeChecked(r runnerInfo, s *suite.Suite) string {
	line := fmt.Sprintf("%s: %s, %s", s.File, phrase.Counted(len(s.Peers), "peer"), phrase.Counted(s.Lines, "step"))
	settings := settingsOf(r, s)
	if settings.Engine != "" {
		line += ", on " + settings.Engine
	}
	if len(settings.Unmodified) > 0 {
		line += "; unmodified: " + phrase.Clean(strings.Join(settings.Unmodified, ", "))
	}
	return line
}

// addSet adds the flag --set NAME=VALUE, which overrides a parameter of a suite. The returned map
// is filled when the flags are parsed.
func addSet(flags *pflag.FlagSet) map[string]string {
	params := map[string]string{}
	flags.Func("set", "set a param of the suites with `NAME=VALUE`; repeatable", func(text string) error {
		name, value, ok := strings.Cut(text, "=")
		if !ok || name == "" {
			return errors.New("must be NAME=VALUE")
		}
		params[name] = value
		return nil
	})
	return params
}

// readOnce returns a function that reads files and caches their content. A suite may be parsed
// several times, but a pipe such as /dev/stdin can be read only once.
func readOnce() func(path string) ([]byte, error) {
	files := map[string][]byte{}
	return func(path string) ([]byte, error) {
		if data, known := files[path]; known {
			return data, nil
		}
		data, err := textfile.ReadUpTo(path, suite.MaxSource)
		if err == nil {
			files[path] = data
		}
		return data, err
	}
}

// runnerAbilities is the part of runner.Runner that decides which suites it can run.
type runnerAbilities interface {
	About() suite.Runner
	Lacks(a suite.Ability) error
	Find(of *suite.Suite, path string) error
}

// suiteParser is implemented by a runner that parses suites itself, because what it can do depends
// on the content of the suite.
type suiteParser interface {
	Parse(file string, src []byte, opt suite.Options) (*suite.Suite, error)
}

// findPrograms checks that a runner can find the programs of a suite. It prints the missing
// programs, and the notes of the suite.
func findPrograms(std cmdline.Stdio, r runnerAbilities, s *suite.Suite) invalidSuitesError {
	for _, note := range s.Notes {
		_, _ = fmt.Fprintln(std.Err, "note", phrase.Clean(note))
	}
	missing := s.FindPrograms(func(path string) error { return r.Find(s, path) })
	if missing == nil {
		return nil
	}
	_, _ = fmt.Fprintln(std.Err, missing)
	return invalidSuitesError{{s.File, missing}}
}

// setRunner makes opt parse suites for a runner.
func setRunner(opt *suite.Options, r runnerAbilities) {
	about := r.About()
	opt.Runners, opt.Runner, opt.Lacks, opt.Facts = Runners(), about.Name, r.Lacks, machineFacts(about)
	opt.Runners[slices.Index(runnerNames(), about.Name)] = about // the chosen runner's abilities depend on its flags
}

// parseSuites parses all files for the runner r, and prints their errors. Unless fast is nil, it
// replaces r for suites that default to --fast.
func parseSuites(
	std cmdline.Stdio, apps []func() app.App, r, fast runnerAbilities, files []string, opt *suite.Options,
) ([]*suite.Suite, error) {
	table, err := workbench.Table(apps)
	if err != nil {
		return nil, err
	}
	opt.Table, opt.IsOwnFile = table, report.IsOwnFile
	setRunner(opt, r)
	if opt.Read == nil {
		opt.Read = readOnce()
	}
	var suites []*suite.Suite
	var invalid invalidSuitesError
	for _, file := range files {
		src, err := opt.Read(file)
		if err != nil {
			cmdline.PrintError(std.Err, fmt.Errorf("suite: %w", err))
			invalid = append(invalid, invalidSuite{file, err})
			continue
		}
		chosen := r
		if fast != nil && suite.DefaultsToFast(file, src, *opt) {
			chosen = fast
		}
		parsed, err := parseFor(std, chosen, file, src, *opt)
		if err != nil {
			invalid = append(invalid, invalidSuite{file, err})
			continue
		}
		suites = append(suites, parsed)
	}
	return suites, invalid.orNil()
}

// parseFor parses a suite for a runner, and prints its errors.
func parseFor(std cmdline.Stdio, r runnerAbilities, file string, src []byte, opt suite.Options) (*suite.Suite, error) {
	setRunner(&opt, r)
	parse := suite.Parse
	if parser, ok := r.(suiteParser); ok {
		parse = parser.Parse
	}
	parsed, err := parse(file, src, opt)
	if err != nil {
		suggestFast(std, r, file, src, opt)
		_, _ = fmt.Fprintln(std.Err, err)
	}
	return parsed, err
}

// suggestFast prints a line if --fast accepts a suite that r has rejected. That is the easiest way
// to run it, because it needs neither root, containers nor a change to the suite.
func suggestFast(std cmdline.Stdio, r runnerAbilities, file string, src []byte, opt suite.Options) {
	if s, ok := r.(interface{ Engine() sim.Engine }); ok && s.Engine().Fast() {
		return
	}
	if !runnersim.FastAccepts(file, src, opt) {
		return
	}
	advice := "add --fast"
	if opt.Runner != sim.RunnerName {
		advice = fmt.Sprintf("use --fast instead of the runner %q", opt.Runner)
	}
	_, _ = fmt.Fprintf(std.Err, "%s: to simulate this suite as it is, %s\n", phrase.Clean(file), advice)
}

func newFmt(std cmdline.Stdio) *cobra.Command {
	var write, check bool
	cmd := &cobra.Command{
		Use:   "fmt SUITE|DIR…",
		Short: "format suites",
		Long: "Aligns the second column of suites, and prints them. With -w it changes the files; with --check it\n" +
			"only lists files that would change.\n\n" +
			"Exit codes: 0 done, 1 with --check if a file would change, 2 a file cannot be read.",
		Example: "  peerlab fmt -w examples\n" +
			"  peerlab fmt --check examples",
		Args: cmdline.Operands(1, cmdline.Many),
		RunE: func(_ *cobra.Command, paths []string) error {
			files, err := suiteFiles(paths)
			if err != nil {
				return err
			}
			var result error
			for _, file := range files {
				changed, err := formatFile(std, file, write, check)
				if err != nil {
					return err
				}
				if check && changed {
					result = cmdline.Exit{Code: cmdline.Failed}
				}
			}
			return result
		},
	}
	cmd.Flags().BoolVarP(&write, "write", "w", false, "change the files instead of printing them")
	cmd.Flags().BoolVar(&check, "check", false, "list files that would change, and fail if there are any")
	cmdline.Exclusive(cmd, "write", "check")
	return cmd
}

// formatFile formats one file. It reports whether formatting changes the file.
func formatFile(std cmdline.Stdio, file string, write, check bool) (changed bool, err error) {
	src, err := textfile.ReadUpTo(file, suite.MaxSource)
	if err != nil {
		return false, cmdline.UsageError(fmt.Errorf("suite: %w", err))
	}
	formatted := suite.Format(src)
	changed = !bytes.Equal(src, formatted)
	switch {
	case check && changed:
		_, err = fmt.Fprintln(std.Out, file)
	case check || write && !changed: // nothing to print or write
	case write:
		if err = cmdline.ReplaceFile(file, formatted); err != nil {
			err = fmt.Errorf("format %s: %w", file, atomicfile.Reason(err))
		}
	default:
		_, err = std.Out.Write(formatted)
	}
	return changed, err
}
