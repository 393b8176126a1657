package cli

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/app/eval"
	"peerlab.example/peerlab/internal/cli/cmdline"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

var (
	codeBlock = regexp.MustCompile("(?m)^ *```(\\w*).*\n((?:.*\n)*?) *```$")
	suiteLine = regexp.MustCompile(`(?m)^(peers|program|all|lab|expect|invariant|workload) `)
	peersLine = regexp.MustCompile(`(?m)^peers `)
)

// TestSuitesInTheManual runs "coordinator check" on each block of the language "lab".
func TestSuitesInTheManual(t *testing.T) {
	need.Unix(t, "executable scripts")
	dir := t.TempDir()
	files := []string{
		"server", "server-1", "server-2", "migrate", "redis-cli", "python3",
		"server.py", "shop.py", "test_set.py", "ring.jq",
	}
	for _, name := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\ntrue\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	if mistakesIn(t, dir, "alice   kv fetch colour\n") == "" {
		t.Error("an unknown command is no mistake")
	}
	count := 0
	for page, text := range manualPages(t) {
		for _, block := range codeBlock.FindAllStringSubmatch(text, -1) {
			switch language, lines := block[1], block[2]; {
			case strings.Contains(lines, "include shop.system.lab"): // integration/pages generates that file, and runs the suite
			case language == "lab":
				count++
				if mistakes := mistakesIn(t, dir, lines); mistakes != "" {
					t.Errorf("%s:\n%s\n%s", page, lines, mistakes)
				}
			case language == "" || language == "text" && suiteLine.MatchString(lines):
				t.Errorf("%s: name the language of this block; for suites, it is lab:\n%s", page, lines)
			}
		}
	}
	if count < 30 {
		t.Errorf("found only %d suites", count)
	}
}

// manualPages returns the texts of the manual by their paths.
func manualPages(t *testing.T) map[string]string {
	t.Helper()
	pages := map[string]string{}
	for _, pattern := range []string{"*.md", "*/*.md", "*/*/*.md"} {
		paths, _ := filepath.Glob("../../" + pattern) // fails only for a wrong pattern
		for _, path := range paths {
			pages[path] = testfile.Read(t, path)
		}
	}
	return pages
}

// mistakesIn checks a suite or a part of one, and returns its mistakes.
func mistakesIn(t *testing.T, dir, lines string) string {
	t.Helper()
	if formatted := string(suite.Format([]byte(lines))); formatted != lines {
		return "fmt writes:\n" + formatted
	}
	if !peersLine.MatchString(lines) {
		lines = "peers alice bob carol dave p[1..9]\n" + lines
	}
	file := testfile.Write(t, filepath.Join(dir, "page.lab"), lines)
	withEval := app.New("library", func(context.Context, app.Peer) (*int, error) { return new(int), nil },
		eval.Command(func(*int) map[string]any { return nil }))
	apps := append(chatOnly(), func() app.App { return readersApp{} }, withEval)
	for _, runner := range runnersFor(lines) {
		var out bytes.Buffer
		args := []string{"coordinator", "check", "--runner", runner, file}
		if Run(t.Context(), args, cmdline.Stdio{Out: &out, Err: &out}, apps) != 0 {
			return "with --runner " + runner + ": " + out.String()
		}
	}
	return ""
}

// runnersFor returns the runners with which a reader may expect a suite to work.
func runnersFor(lines string) []string {
	has := func(word string) bool { return regexp.MustCompile(`(?m)^ *` + word + ` `).MatchString(lines) }
	switch {
	case has("behind"), has("lab +move"), has("lab +chaos disk,kill"):
		return []string{"sim"}
	case has("program"), has("image"):
		return []string{"docker"}
	}
	return []string{"process", "sim", "docker"}
}

// readersApp has the commands, metrics and rules that the manual assumes in the reader's application.
// It never starts.
type readersApp struct{ app.App }

func (readersApp) Name() string { return "lease" }

func (readersApp) Commands() (specs []app.Spec) {
	for name, params := range map[string][]string{
		"kv get": {"key"}, "kv set": {"key", "value"}, "kv bootstrap": nil,
		"add": {"value"}, "list": nil, "tags add": {"value"}, "tags list": nil, "role": nil, "successor": nil,
	} {
		s := app.Spec{Name: name, Summary: name, Run: func(context.Context, *app.Env, app.Args) (any, error) { return nil, app.ErrNotStarted }}
		for _, param := range params {
			s.Params = append(s.Params, app.Param{Name: param, Kind: app.Text})
		}
		specs = append(specs, s)
	}
	return specs
}

func (readersApp) Metrics() []app.Metric {
	return []app.Metric{{Name: "leader", Help: "1 at the leader"}}
}

func (readersApp) Measure() []app.Sample { return nil }

func (readersApp) Rules() map[string]app.Rule {
	rule := app.NewRule("successor", func(map[string]string) error { return nil })
	return map[string]app.Rule{"one-ring": rule, "live-successors": rule}
}

// TestStablePrefixesStay checks that the reference still promises each released prefix of a printed
// command, and that the source still has it.
func TestStablePrefixesStay(t *testing.T) {
	t.Parallel()
	var source strings.Builder
	for _, pattern := range []string{"coordinator/*.go", "../runner/attach/*.go", "../testcoord/*/*.go", "../../labtest/*.go"} {
		paths, _ := filepath.Glob(pattern) // fails only for a wrong pattern
		for _, path := range paths {
			if !strings.HasSuffix(path, "_test.go") {
				source.WriteString(testfile.Read(t, path))
			}
		}
	}
	page := testfile.Read(t, "../../docs/reference/formats.md")
	for _, prefix := range []string{
		"to repeat this run:", "to repeat this run, explore only with", "to repeat the random choices:",
		"to repeat the random choices, add", "to repeat this search:", "for the same build, first:",
		"for a run that can be repeated exactly, try some seeds:", "to look at the failure:", "to debug it:",
		"to stop only at one peer, and from a virtual time on:", "start such a peer with:",
		"the command for its supervisor:", "# Run it with:",
	} {
		if !strings.Contains(page, "`"+prefix+"`") || !strings.Contains(source.String(), prefix) {
			t.Errorf("the reference or the source lacks %q", prefix)
		}
	}
}
