package main

import (
	"bytes"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// The figures of this study depend on the seeds, but not on the order of goroutines.
const (
	resumedSuite = "param n = 1\npeers p[1..3]\nx = any echo $I$n\nmeasure chosen of answer echo $x\n"
	resumedStudy = "coordinator study --fast --jobs 2 --runs 8 --vary n=1,2,3 --resume --report"
)

func studyInto(t *testing.T, dir, suite string) *exec.Cmd {
	return exec.CommandContext(t.Context(), "peerlab", append(strings.Fields(resumedStudy), dir, suite)...)
}

func finishStudy(t *testing.T, dir, suite string) (csv string) {
	t.Helper()
	if out, err := studyInto(t, dir, suite).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return testfile.Read(t, filepath.Join(dir, "study.csv"))
}

func TestKilledStudyResumes(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	suite, dir := testfile.Temp(t, "a.lab", resumedSuite), t.TempDir()
	lines := func() int {
		journal, _ := os.ReadFile(filepath.Join(dir, "study.journal")) // it is missing at first
		return bytes.Count(journal, []byte("\n"))
	}
	random := rand.New(rand.NewPCG(1, 2))
	for range 4 {
		cmd, enough := studyInto(t, dir, suite), min(lines()+random.IntN(6), 25)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		becomesTrue(func() bool { return lines() >= enough })
		_ = cmd.Process.Kill() // it may have finished
		_ = cmd.Wait()
	}
	got, want := finishStudy(t, dir, suite), finishStudy(t, t.TempDir(), suite)
	if got != want || lines() != 25 {
		t.Errorf("got a journal of %d lines for 24 runs, and\n%s\nwant\n%s", lines(), got, want)
	}

	for _, text := range []string{resumedSuite + "all echo more\n", "a typo"} {
		testfile.Write(t, suite, text)
		cmd := studyInto(t, dir, suite)
		out, _ := cmd.CombinedOutput()
		if cmd.ProcessState.ExitCode() != 2 || testfile.Read(t, filepath.Join(dir, "study.csv")) != want || lines() != 25 {
			t.Errorf("another suite is accepted, or has changed the results:\n%s", out)
		}
	}
}

func TestStudyResumesAfterAFullDisk(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	if err := exec.CommandContext(t.Context(), "unshare", "-rm", "true").Run(); err != nil {
		t.Skip("cannot create namespaces: ", err)
	}
	const script = `mount -t tmpfs -o size=8k none "$1" && ! peerlab $0 "$@" &&
		mount -o remount,size=32m "$1" && peerlab $0 "$@" && cat "$1/study.csv"`
	suite := testfile.Temp(t, "a.lab", resumedSuite)
	out, err := exec.CommandContext(t.Context(), "unshare", "-rm", "sh", "-c", script, resumedStudy, t.TempDir(), suite).CombinedOutput()
	for _, want := range []string{"no space left on device; fix that", "resuming after", finishStudy(t, t.TempDir(), suite)} {
		if err != nil || !strings.Contains(string(out), want) {
			t.Fatalf("got error %v, want %q in:\n%s", err, want, out)
		}
	}
}
