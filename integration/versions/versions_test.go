// Package versions tests peers of this version together with peers of an earlier version:
//
//	cd integration && go test ./versions
package versions

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/released"
)

// earlierSource returns a directory with the source of an earlier commit.
func earlierSource(t *testing.T, commit string) string {
	t.Helper()
	if testing.Short() && commit != released.Commits[len(released.Commits)-1] {
		t.Skip("it builds an old release")
	}
	git := exec.Command("git", "archive", "--output", filepath.Join(t.TempDir(), "source.tar"), commit)
	git.Dir = "../.."
	if out, err := git.CombinedOutput(); err != nil {
		t.Skipf("the history lacks commit %s: %s", commit, out)
	}
	source := t.TempDir()
	if out, err := exec.Command("tar", "-xf", git.Args[3], "-C", source).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return source
}

func buildEarlier(t *testing.T, commit string) string {
	t.Helper()
	return program.Build(t, filepath.Join(earlierSource(t, commit), "cmd", "peerlab"))
}

// process is a running peer or service.
type process struct {
	t      *testing.T
	mu     sync.Mutex
	output bytes.Buffer // guarded by mu
}

// Write appends to the output of the process.
func (p *process) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.output.Write(b)
}

func (p *process) text() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.output.String()
}

func start(t *testing.T, program string, args ...string) *process {
	t.Helper()
	p := &process{t: t}
	cmd := exec.Command(program, args...)
	home := t.TempDir()
	cmd.Env = append(os.Environ(), "HOME="+home, "XDG_STATE_HOME="+home)
	cmd.Stdout, cmd.Stderr = p, p
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return p
}

// prints waits for output that matches a pattern. It returns the last group of the pattern, or the
// whole match if there are no groups.
func (p *process) prints(pattern string) string {
	p.t.Helper()
	want := regexp.MustCompile(pattern)
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(time.Minute); time.Now().Before(end); <-tick.C {
		if found := want.FindStringSubmatch(p.text()); found != nil {
			return found[len(found)-1]
		}
	}
	p.t.Fatalf("nothing matches %s in\n%s", pattern, p.text())
	return ""
}

// TestRollingUpdate replaces the members of a group one by one, with new addresses and this version of
// the program. See testdata/update.lab.
func TestRollingUpdate(t *testing.T) {
	t.Parallel()
	now := program.Peerlab(t)
	for _, release := range released.Commits {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			update(t, buildEarlier(t, release), now)
		})
	}
}

// update runs the suite with two programs.
func update(t *testing.T, earlier, now string) {
	t.Helper()
	dir := t.TempDir()
	suite, err := os.ReadFile("testdata/update.lab")
	if err != nil {
		t.Fatal(err)
	}
	// The first start of each name runs the earlier version.
	script := fmt.Sprintf("#!/bin/sh\ncd %q\nname=$1; shift\nprogram=%q\n[ -e $name ] || program=%q\ntouch $name\n"+
		"exec $program peer --name $name --profile local \"$@\"\n", dir, now, earlier)
	err = errors.Join(os.WriteFile(filepath.Join(dir, "update.lab"), suite, 0o600), os.WriteFile(filepath.Join(dir, "peer.sh"), []byte(script), 0o700))
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command(now, "coordinator", "run", filepath.Join(dir, "update.lab")).CombinedOutput()
	if err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
