package netns

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"peerlab.example/peerlab/internal/network"
	"peerlab.example/peerlab/internal/testkit/await"
	"peerlab.example/peerlab/internal/testkit/need"
)

func TestAbandoned(t *testing.T) {
	t.Parallel()
	names := []string{
		newHubName(), newHubName() + "-alice", // with the ID of this process, which is running
		"peerlab-4194305-0123abcd", "peerlab-4194305-0123abcd-a.b-c_d,router", // above the highest process ID of Linux
		"peerlab-4194305-0123abc", "peerlab-4194305-0123abcdalice", "mypeerlab-4194305-0123abcd", "peerlab-4194305", "peerlab", "",
	}
	if got, want := slices.DeleteFunc(slices.Clone(names), func(ns string) bool { return !abandoned(ns) }), names[2:4]; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// hold starts a lab with one peer, prints the name of the hub and the process ID of the peer, and
// waits to be killed.
func hold() error {
	l, err := New([]string{"alice"}, zerolog.Nop())
	if err != nil {
		return err
	}
	if err := l.Start(context.Background()); err != nil {
		return err
	}
	cmd, err := l.Command("alice", exec.Command("sleep", "60"))
	if err != nil {
		return err
	}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		return err
	}
	fmt.Println(l.hub, cmd.Process.Pid)
	return cmd.Wait()
}

// TestKilledRun kills a process that runs a lab. The peers of the lab must end too, and the next
// run must remove the namespaces.
func TestKilledRun(t *testing.T) {
	need.Kernel[*MissingError](t, Try(t.Context()))
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), proberMode+"=hold")
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	kill := func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	defer kill()
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	var hub string
	var pid int
	if _, err := fmt.Sscan(line, &hub, &pid); err != nil {
		t.Fatal(err)
	}
	names := []string{hub, hub + "-alice"}
	if err := Sweep(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, ns := range names {
		if _, err := os.Stat(filepath.Join(namesDir, ns)); err != nil {
			t.Errorf("Sweep removed a namespace of a running process: %v", err)
		}
	}
	kill()
	eventually(t, func() error {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if err == nil && !strings.Contains(string(status), "State:\tZ") { // a zombie has ended
			return errors.New("the peer still runs after the process of its lab was killed")
		}
		return nil
	})
	startLab(t, "bob")
	for _, ns := range names {
		if _, err := os.Stat(filepath.Join(namesDir, ns)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("%s still exists after the next start: %v", ns, err)
		}
	}
}

func eventually(t *testing.T, check func() error) {
	t.Helper()
	await.Success(t, 10*time.Second, check)
}

// TestStartThatFails checks that nothing is left if a lab cannot be built completely.
func TestStartThatFails(t *testing.T) {
	t.Parallel()
	need.Kernel[*MissingError](t, Try(t.Context()))
	l, err := New([]string{"alice", "bob"}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	l.hub = newHubName()
	if _, err := run(t.Context(), "", "ip", "netns", "add", l.hub+"-bob"); err != nil { // so build fails: the name is taken
		t.Fatal(err)
	}
	if err := l.build(t.Context()); err == nil || !strings.Contains(err.Error(), "netns add "+l.hub+"-bob") {
		t.Errorf("build with a taken name: got %v, want an error with the failed command", err)
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
	left, err := filepath.Glob(filepath.Join(namesDir, l.hub+"*"))
	if err != nil || len(left) > 0 {
		t.Errorf("namespaces left after Close: %q; error %v", left, err)
	}
}

func TestBadConfigs(t *testing.T) {
	t.Parallel()
	many := make([]string, MaxPeers+1)
	for i := range many {
		many[i] = fmt.Sprintf("p%d", i)
	}
	if _, err := New(many, zerolog.Nop()); err == nil || !strings.Contains(err.Error(), "too many") {
		t.Errorf("%d peers: got %v, want an error that they are too many", len(many), err)
	}
	l, err := New([]string{"a"}, zerolog.Nop())
	if err != nil {
		t.Fatal(err)
	}
	if l.HubAddr().String() != "10.213.0.1" || l.Addr("a").String() != "10.213.0.3" || l.Addr("b").IsValid() || l.Namespace("b") != "" {
		t.Errorf("hub %s, a %s, b %s; want 10.213.0.1, 10.213.0.3 and nothing for the unknown peer b", l.HubAddr(), l.Addr("a"), l.Addr("b"))
	}
	if _, err := l.Command("a", exec.Command("true")); err == nil {
		t.Error("Command returned no error before Start")
	}
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}

// TestManyPeers builds a lab of 100 peers, and partitions it.
func TestManyPeers(t *testing.T) {
	names := make([]string, 100)
	for i := range names {
		names[i] = fmt.Sprintf("p%d", i+1)
	}
	began := time.Now()
	l := startLab(t, names...)
	t.Logf("built in %s", time.Since(began))
	cut := []network.Fault{{Kind: network.Partition, Groups: [][]string{names[:50], names[50:]}}}
	began = time.Now()
	if err := l.Set(t.Context(), cut); err != nil {
		t.Fatal(err)
	}
	t.Logf("cut in %s", time.Since(began))
	near, far := startEcho(t, l, "p50", RPCPort), startEcho(t, l, "p100", RPCPort)
	if got := comesBack(t, l, "p1", near, 40); got != 40 {
		t.Errorf("%d of 40 datagrams came back from the same side of the partition", got)
	}
	if got := comesBack(t, l, "p1", far, 0); got != 0 {
		t.Errorf("%d datagrams came back from the other side of the partition, want 0", got)
	}
	began = time.Now()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	t.Logf("closed in %s", time.Since(began))
}

// TestClosedNetwork checks that sockets cannot be opened after the lab is closed.
func TestClosedNetwork(t *testing.T) {
	t.Parallel()
	l := startLab(t, "alice")
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	ln, err := l.HubNetwork().Listen(t.Context(), "127.0.0.1:0")
	if err == nil {
		_ = ln.Close()
		t.Error("a listener was opened in a removed namespace")
	}
}
