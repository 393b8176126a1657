//go:build linux

package machine

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
)

// TestProbes runs each probe of testdata/probe on Linux and on a machine, and compares the output.
func TestProbes(t *testing.T) {
	need.Builds(t)
	native := filepath.Join(t.TempDir(), "probe")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", native, "./testdata/probe").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	names, err := exec.CommandContext(t.Context(), native).Output()
	if err != nil {
		t.Fatal(err)
	}
	for name := range strings.FieldsSeq(string(names)) {
		if strings.HasPrefix(name, "linux") && !Engine.Native {
			continue
		}
		t.Run(name, func(t *testing.T) {
			got := probeMachine(t, name)
			if want := probeLinux(t, native, name); got != want {
				t.Errorf("\nmachine: %s\nLinux:   %s", got, want)
			}
			t.Log(got)
		})
	}
}

// probeLinux runs a probe in an empty directory. If its name contains "isolated", it gets a network
// namespace of its own.
func probeLinux(t *testing.T, program, name string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, name)
	cmd.Dir = t.TempDir()
	cmd.Env = append(cmd.Environ(), "GODEBUG=asyncpreemptoff=1") // its signals would cut blocking calls short
	if strings.Contains(name, "isolated") {
		cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET | syscall.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		}
	}
	out, err := cmd.CombinedOutput()
	if _, ran := errors.AsType[*exec.ExitError](err); err != nil && !ran && cmd.SysProcAttr != nil {
		t.Skipf("no network namespace: %v", err)
	}
	if reason, ok := bytes.CutPrefix(out, []byte("skip: ")); ok {
		t.Skipf("%s", reason)
	}
	if err != nil {
		t.Fatalf("on Linux: %v\n%s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// probeMachine runs a probe, and also a copy of it that is made after a millisecond.
func probeMachine(t *testing.T, name string) string {
	t.Helper()
	l := newLab(t, 1)
	m := l.at(alice)
	m.Disk.WriteFile("/etc/hosts", []byte("127.0.0.1 localhost\n"))
	if strings.HasSuffix(name, "small_disk") {
		m.Disk.SetSize(4 << 20)
	}
	m.Start(Engine.Program("probe"), Command{Args: []string{"probe", name}})
	l.Run(time.Millisecond)
	fork, forked := l.Fork(), bytes.NewBufferString(l.out.String())
	defer fork.Close()
	writeTo(fork, forked)
	l.Run(time.Hour)
	fork.Run(time.Hour)
	if forked.String() != l.out.String() {
		t.Errorf("the copy went on in another way:\n%s%s", forked, &l.out)
	}
	return strings.TrimSpace(l.out.String())
}
