package keeper

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"
)

// The tests of package proctree run keepers.
func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// TestStartsEarly fails if an import makes a keeper wait for the initialization of larger packages.
func TestStartsEarly(t *testing.T) {
	t.Parallel()
	out, err := exec.Command("go", "list", "-deps", ".").Output()
	if err != nil {
		t.Fatal(err)
	}
	for _, late := range []string{"reflect", "sort", "strings"} {
		if slices.Contains(strings.Fields(string(out)), late) {
			t.Errorf("the package depends on %s", late)
		}
	}
}

func TestStartedByHand(t *testing.T) {
	t.Parallel()
	out, err := exec.Command(os.Args[0], Command).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "only the coordinator runs") {
		t.Errorf("got %q and error %v, want a refusal", out, err)
	}
}

func TestMessages(t *testing.T) {
	t.Parallel()
	var wire bytes.Buffer
	for _, want := range []Order{
		{Signal: syscall.SIGSTOP},
		{
			Path: "/bin/a b", Dir: "ü", Args: []string{"", "\t\n\"", "\xff\x00"}, Env: []string{strings.Repeat("x", 1<<17)},
			Daemon: true, User: []int{0, 7, 8}, Stop: syscall.SIGINT,
		},
	} {
		_ = want.Send(&wire)
		if got, err := receiveOrder(&wire); err != nil || !cmp.Equal(want, got) {
			t.Errorf("got error %v, -want +got:\n%s", err, cmp.Diff(want, got))
		}
	}
	want := Report{Errno: syscall.ENOENT, Idle: true, Text: "a\nb"}
	_ = want.send(&wire)
	whole := wire.Bytes()
	if got, err := ReceiveReport(&wire); err != nil || got != want {
		t.Errorf("got %+v and error %v, want %+v", got, err, want)
	}
	if got, err := ReceiveReport(bytes.NewReader(whole[:len(whole)-1])); err == nil {
		t.Errorf("a part of a report gave %+v, want an error", got)
	}
}

// TestChildren compares the two ways to find descendants with the IDs that a shell prints.
func TestChildren(t *testing.T) {
	t.Parallel()
	cmd := exec.Command("sh", "-c", `sh -c 'echo $$; sleep 600 & echo $!; wait' & wait`)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL), cmd.Wait() }()
	var child, grandchild int
	if _, err := fmt.Fscan(out, &child, &grandchild); err != nil {
		t.Fatal(err)
	}
	searched, err := searchChildren()
	if err != nil {
		t.Fatal(err)
	}
	ways := map[string]func(int) []process{"searched": searched}
	if listsChildren() {
		ways["listed"] = listedChildren
	}
	for name, children := range ways {
		if got := walk(cmd.Process.Pid, children); len(got) != 2 || got[0].pid != child || got[1].pid != grandchild {
			t.Errorf("%s: got %v, want %d and %d", name, got, child, grandchild)
		}
	}
}
