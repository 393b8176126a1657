// Package idioms checks that ordinary Go behaves in each simulation as it does in real processes.
// The subtests are TestIdioms/COLUMN/ROW. With -short, the libraries are not compiled.
package idioms

import (
	"cmp"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// A column is a way to run suites. Each cell has the result of its row, unless the column lists an error.
type column struct {
	name    string
	flags   []string
	needs   string            // a header line for all rows
	rejects map[string]string // by row, a regular expression for why the suite does not start
	fails   map[string]string // by row, a regular expression for why it fails
	slow    []string          // the rows that -short leaves out
}

var columns = []column{
	{
		name: "process", flags: []string{"--parallel=4"},
		rejects: map[string]string{"wall-lease": "set a peer's clock", "monotonic-lease": "set a peer's clock"},
	},
	{
		name: "fast", flags: []string{"--fast"},
		fails: map[string]string{
			"kill-frees-mutex-held-long": `(?s)^a p mutex: not done within .*globals\.go`, // package variables survive a restart
		},
	},
	{
		name: "native", flags: []string{"--fast"}, needs: suite.NeedsMachines,
		fails: map[string]string{
			"subprocess-input":   "a simulated program cannot start other programs",
			"subprocess-output":  "a simulated program cannot start other programs",
			"file-beside-binary": "asset.txt: no such file",
		},
	},
	{
		name: "wasm", flags: []string{"--runner=sim"},
		fails: map[string]string{
			"subprocess-input":   "a simulated program cannot start other programs",
			"subprocess-output":  "a simulated program cannot start other programs",
			"file-beside-binary": "asset.txt: no such file",
			"poll-context":       "a is in an endless loop",
		},
		slow: []string{"poll-context"}, // its error takes 10 s of CPU time
	},
}

func TestIdioms(t *testing.T) {
	need.Unix(t, "file locks and signals")
	rows, probe := buildProbe(t)
	for _, c := range columns {
		t.Run(c.name, func(t *testing.T) { c.test(t, probe, rows) })
	}
}

// buildProbe returns the rows to test, and the program for them.
func buildProbe(t *testing.T) (rows []row, probe string) {
	t.Helper()
	rows, tags := idioms, []string{program.Simulates}
	if !testing.Short() {
		rows, tags = slices.Concat(idioms, libraries), append(tags, "libraries")
	}
	probe = program.Build(t, "probe", tags...)
	testfile.Write(t, filepath.Join(filepath.Dir(probe), "asset.txt"), "hello")
	return rows, probe
}

// test runs all rows that -run selects in one command, because a simulation takes seconds to start.
func (c column) test(t *testing.T, probe string, rows []row) {
	if err := native.Check(); err != nil && c.needs != "" {
		t.Skip(err)
	}
	var suites []string
	var failures map[string]string
	for _, r := range rows {
		if testing.Short() && slices.Contains(c.slow, r.name) {
			continue
		}
		t.Run(r.name, func(t *testing.T) {
			if want, rejected := c.rejects[r.name]; rejected {
				compare(t, c.run(t, probe, r.write(t, c.needs)), want)
				return
			}
			suites = append(suites, r.write(t, c.needs))
			t.Parallel() // waits until c.test has returned
			got, ran := failures[r.name]
			if !ran {
				t.Fatal("the suite has no result")
			}
			compare(t, got, cmp.Or(c.fails[r.name], r.fails))
		})
	}
	if len(suites) > 0 {
		reports := t.TempDir()
		t.Log(c.run(t, probe, append(suites, "--report", reports)...))
		failures = readFailures(t, reports)
	}
}

// run returns the output of "coordinator run", which may fail.
func (c column) run(t *testing.T, probe string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), probe, slices.Concat([]string{"coordinator", "run", "--seed=1"}, c.flags, args)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatal(err)
	}
	return string(out)
}

func compare(t *testing.T, got, want string) {
	t.Helper()
	if want == "" && got != "" {
		t.Errorf("want a pass, got:\n%s", got)
	} else if !regexp.MustCompile(want).MatchString(got) {
		t.Errorf("want an error that matches %#q, got:\n%s", want, cmp.Or(got, "a pass"))
	}
}

// readFailures returns the failures of each suite in a report. The text is empty for a suite that passed.
func readFailures(t *testing.T, dir string) map[string]string {
	t.Helper()
	single, _ := filepath.Glob(filepath.Join(dir, "run.json"))
	several, _ := filepath.Glob(filepath.Join(dir, "*", "run.json"))
	failures := map[string]string{}
	for _, file := range append(single, several...) {
		var run record.Run
		if err := json.Unmarshal([]byte(testfile.Read(t, file)), &run); err != nil {
			t.Fatal(err)
		}
		var lines []string
		for _, step := range run.Failures() {
			lines = append(append(lines, step.Summary()), step.Details...)
		}
		failures[run.Suite] = strings.Join(lines, "\n")
	}
	return failures
}

// write writes the suite, and returns its path.
func (r row) write(t *testing.T, needs string) string {
	t.Helper()
	const day = 24 * time.Hour
	dir, now := t.TempDir(), time.Now().UTC()
	text := strings.NewReplacer(
		"; ", "\n",
		"$OUTSIDE", filepath.Join(dir, "outside"),
		"$TODAY", now.Format(time.DateOnly),
		"$VALID", certificate(t, now.Add(-2*day), now.Add(day)),
		"$EXPIRED", certificate(t, now.Add(-3*day), now.Add(-2*day)),
	).Replace(cmp.Or(r.header, "peers a") + "; profile local; all init; " + r.steps + "\n")
	return testfile.Write(t, filepath.Join(dir, r.name+".lab"), needs+"\n"+text)
}

// certificate returns a self-signed certificate in hexadecimal DER.
func certificate(t *testing.T, from, until time.Time) string {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	template := &x509.Certificate{NotBefore: from, NotAfter: until}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return hex.EncodeToString(der)
}
