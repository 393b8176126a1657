package cli

import (
	"bytes"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/config"
	"peerlab.example/peerlab/internal/peer/workbench"
	"peerlab.example/peerlab/internal/testkit/need"
)

// stderrOf runs an invalid command line and returns its errors.
func stderrOf(t *testing.T, args ...string) string {
	t.Helper()
	var errs bytes.Buffer
	if code := Run(t.Context(), args, cmdline.Stdio{In: os.Stdin, Out: &bytes.Buffer{}, Err: &errs}, chatOnly()); code != cmdline.Usage {
		t.Errorf("%q: exit code %d, want %d", args, code, cmdline.Usage)
	}
	return errs.String()
}

func TestSuggestions(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"fmtt x.lab":                        `did you mean "peerlab fmt x.lab"?`,
		"x.lab":                             `did you mean "peerlab run x.lab"?`,
		"coordinator rnu x.lab":             `did you mean "peerlab run x.lab"?`,
		"coordinator peer":                  `did you mean "peerlab peer"?`,
		"serve":                             `did you mean "peerlab coordinator serve"?`,
		"functions deploy --project x":      `in functions/ of a peerlab checkout, run "go run ./cmd/deploy --help"`,
		"peer --nme alice":                  `unknown flag --nme; did you mean --name?`,
		"peer -name alice":                  `unknown flag -name; did you mean --name?`,
		"peer --probe-intervall 1s":         `did you mean --probe-interval?`,
		"--nme alice":                       `did you mean "peerlab peer --name"?`,
		"bootstrap --gossip 127.0.0.1:1":    `did you mean "peerlab peer --gossip"?`,
		"bootstrap --seeds 1..3":            `did you mean "peerlab explore --seeds"?`,
		"coordinator run":                   `SUITE|DIR… is missing; for example: peerlab run examples/first.lab`,
		"peer alice":                        `unexpected "alice": "peerlab peer" takes flags only`,
		"peer --name":                       `the value of --name is missing`,
		"coordinator run --seed -1 x.lab":   `--seed "-1": must be a whole number, 0 or more`,
		"coordinator run --timeout 5 x.lab": `--timeout "5": must be a duration such as 300ms, 1.5s or 2m`,
	} {
		if got := stderrOf(t, strings.Fields(line)...); !strings.Contains(got, want) {
			t.Errorf("peerlab %s\ngot  %swant %s", line, got, want)
		}
	}
}

// TestReplacedFlags checks that a flag whose value is replaced is noted, and that flags with several
// values are not.
func TestReplacedFlags(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"--profile lan --profile wan 10":                 "peerlab: --profile wan replaces --profile lan\n",
		"--profile lan --profile=lan 10":                 "",
		"--tune gossip-nodes=3 --tune gossip-nodes=5 10": "",
	} {
		var errs bytes.Buffer
		args := append([]string{"coordinator", "predict"}, strings.Fields(line)...)
		if code := Run(t.Context(), args, cmdline.Stdio{In: os.Stdin, Out: io.Discard, Err: &errs}, chatOnly()); code != 0 || errs.String() != want {
			t.Errorf("%s: exit code %d and errors %q, want 0 and %q", line, code, &errs, want)
		}
	}
}

// goName matches names of Go packages and functions in errors, such as "time: " or
// strconv.ParseUint.
var goName = regexp.MustCompile(`strconv|\b[a-z]+\.[A-Z][a-z]+[A-Z]?|\b(time|parse|tls|x509|json|yaml|url|csv): |invalid syntax`)

// TestValueErrors gives invalid values to all flags, environment variables and files. The errors
// must not contain Go names.
func TestValueErrors(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	check := func(where string, err error) (wrong bool) {
		if err != nil && goName.MatchString(err.Error()) {
			t.Errorf("%s: the error contains a Go name: %v", where, err)
		}
		return err != nil
	}
	refused := 0
	for _, value := range []string{"x\x00", "99999999999999999999999999", "1,\"2", ""} {
		tried := map[string]bool{} // many commands have the same flags
		for _, cmd := range allCommands(newRoot(cmdline.Stdio{}, chatOnly())) {
			cmd.Flags().VisitAll(func(f *pflag.Flag) {
				if tried[f.Name+f.Usage] {
					return
				}
				tried[f.Name+f.Usage] = true
				root := newRoot(cmdline.Stdio{}, chatOnly())
				args := slices.Concat(strings.Fields(cmd.CommandPath())[1:], []string{"--" + f.Name + "=" + value})
				fresh, rest, err := root.Find(args)
				if err != nil {
					t.Fatal(err)
				}
				if err = fresh.ParseFlags(rest); err != nil {
					err = usageError(root, args, err)
				} else if fresh.PreRunE != nil {
					err = fresh.PreRunE(fresh, nil)
				}
				if check(strings.Join(args, " "), err) {
					refused++
				}
			})
		}
	}
	if refused < 100 {
		t.Errorf("only %d values were refused, want at least 100", refused)
	}
	for _, table := range []*config.Table{workbench.Settings(chatOnly()), bootstrapSettings()} {
		for _, f := range table.Fields() {
			for _, value := range []string{"x\x01", "99999999999999999999999999", "[", "[1]", "{a: b}", "~"} {
				_, err := table.FromEnvironment([]string{f.Env() + "=" + value})
				check(f.Env(), err)
				_, err = table.Parse("file", []byte("version: 1\n"+f.Key+": "+value+"\n"))
				check("file: "+f.Key, err)
			}
		}
	}
}

// In a long help text, each flag except --help is under a heading.
func TestHelpHeadings(t *testing.T) {
	t.Parallel()
	root := newRoot(cmdline.Stdio{}, chatOnly())
	for _, path := range []string{"coordinator run", "coordinator serve", "peer", "bootstrap"} {
		cmd, _, err := root.Find(strings.Fields(path))
		if err != nil {
			t.Fatal(err)
		}
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if f.Annotations["group"] == nil {
				t.Errorf("peerlab %s --%s has no heading", path, f.Name)
			}
		})
	}
	var out bytes.Buffer
	if code := Run(t.Context(), []string{"help", "coordinator", "run"}, cmdline.Stdio{In: os.Stdin, Out: &out, Err: &out}, nil); code != 0 {
		t.Errorf("--help: got exit code %d, want 0", code)
	}
	for _, heading := range []string{"Run:", "Peers:", "Reports:", "With --runner sim:", "With --runner kubernetes:"} {
		if !strings.Contains(out.String(), "\n"+heading+"\n") {
			t.Errorf("the heading %q is missing", heading)
		}
	}
}

// Help fits into 100 columns.
func TestHelpWidth(t *testing.T) {
	t.Parallel()
	root := newRoot(cmdline.Stdio{}, chatOnly())
	for _, cmd := range append([]*cobra.Command{root}, allCommands(root)...) {
		for line := range strings.Lines(cmd.Long + "\n" + cmd.UsageString()) {
			if n := len([]rune(strings.TrimRight(line, "\n"))); n > 100 && !strings.HasPrefix(line, "  peerlab ") {
				t.Errorf("%s: this line has %d columns, want at most 100: %s", cmd.CommandPath(), n, line)
			}
		}
	}
}
