// Package sandbox starts a real Kubernetes node or a real Docker engine for a test. Each has its own
// namespaces and cgroups, has no route to the outside, and changes no setting of the machine.
//
//	cluster := sandbox.Kubernetes(t)
//	cluster.Run(t, "peerlab", "coordinator", "run", "--runner", "kubernetes",
//		"--image", cluster.PeerlabImage(t), "--listen", sandbox.Address+":0", "first.lab")
//
// Inside, /run, /var/lib and /var/log are replaced. All other files are those of the machine.
package sandbox

import (
	"bufio"
	"bytes"
	"context"
	_ "embed" // for the script
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
)

// Address is the address of the node or of the engine's host. Only commands inside, pods and
// containers reach it.
const Address = "10.88.0.1"

//go:embed sandbox.sh
var script []byte

// Sandbox is a running node or engine. It ends with the test that started it, even if the process
// of the test is killed. Parallel tests can share it.
type Sandbox struct {
	dir    string
	env    []string
	load   []string // the command that reads an image from its input
	images sync.Map // the name of each ready-made image, and a function that loads it once
}

// Docker starts a Docker engine. It skips the test if this machine cannot run one.
func Docker(t testing.TB) *Sandbox {
	t.Helper()
	checkMachine(t)
	need.Programs(t, "dockerd", "docker")
	s := prepare(t, "docker", "load", "--quiet")
	s.start(t, "docker")
	return s
}

// Command returns a command that runs inside, in the directory Dir. Signals reach the program itself.
// Its Env leads kubectl and docker to the sandbox, and its PATH also has go and a static peerlab.
// To add variables, append to Env.
func (s *Sandbox) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	args = append([]string{s.path("sandbox.sh"), "in", name}, args...)
	cmd := exec.CommandContext(ctx, "bash", args...) //nolint:gosec // tests choose the command
	cmd.Env = append([]string(nil), s.env...)
	cmd.WaitDelay = 10 * time.Second // children of a killed program may keep its output open
	return cmd
}

// Run runs a command inside that must succeed, and returns its standard output.
func (s *Sandbox) Run(t testing.TB, name string, args ...string) string {
	t.Helper()
	cmd := s.Command(context.WithoutCancel(t.Context()), name, args...) // also works during cleanup
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %q: %v\n%s%s", name, args, err, output, &stderr)
	}
	return string(output)
}

// Peerlab returns the path of the static peerlab that commands inside find.
func (s *Sandbox) Peerlab() string { return s.path("bin", "peerlab") }

func (s *Sandbox) path(parts ...string) string {
	return filepath.Join(s.dir, filepath.Join(parts...))
}

// checkMachine skips the test unless this machine has what every sandbox needs.
func checkMachine(t testing.TB) {
	t.Helper()
	need.Root(t)
	if _, err := os.Stat("/sys/fs/cgroup/pids/cgroup.procs"); err != nil {
		t.Skip("a sandbox needs cgroup v1: ", err)
	}
	need.Programs(t, "bash", "containerd", "flock", "ip", "iptables", "ldd", "nsenter", "runc", "unshare")
}

// prepare makes the directory of a sandbox. The script removes it, so that it also goes after a kill.
func prepare(t testing.TB, load ...string) *Sandbox {
	t.Helper()
	goEnv, err := exec.Command("go", "env", "GOCACHE", "GOMODCACHE", "GOFLAGS").Output()
	if err != nil {
		t.Fatal("go env: ", err)
	}
	dir, err := os.MkdirTemp("", "peerlab-sandbox-")
	if err != nil {
		t.Fatal(err)
	}
	s := &Sandbox{dir: dir, load: load}
	for _, name := range []string{"bin", "home", "log", "tmp"} {
		check(t, os.Mkdir(s.path(name), 0o700))
	}
	check(t, os.WriteFile(s.path("sandbox.sh"), script, 0o600))
	values := strings.Split(string(goEnv), "\n")
	s.env = []string{
		"PATH=" + s.path("bin") + ":" + os.Getenv("PATH"), "HOME=" + s.path("home"), "TMPDIR=" + s.path("tmp"),
		"KUBECONFIG=" + s.path("kubeconfig"), "DOCKER_HOST=unix://" + s.path("docker.sock"),
		"GOCACHE=" + values[0], "GOMODCACHE=" + values[1], "GOFLAGS=" + values[2], "GOPROXY=off", "CGO_ENABLED=0",
	}
	return s
}

// start runs the script, and builds peerlab meanwhile. The script takes everything down when its
// input is closed, which happens when the test ends or is killed.
func (s *Sandbox) start(t testing.TB, kind string) {
	t.Helper()
	log, err := os.Create(s.path("log", "sandbox.log"))
	check(t, err)
	defer log.Close()
	// In a session of its own, the script outlives a Ctrl-C.
	cmd := exec.Command("setsid", "bash", s.path("sandbox.sh"), "run", kind) //nolint:gosec // our own script
	cmd.Env, cmd.Stderr = s.env, log
	stdin, err := cmd.StdinPipe()
	check(t, err)
	stdout, err := cmd.StdoutPipe()
	check(t, err)
	check(t, cmd.Start())
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.lastLines("*.log"))
		}
		_ = stdin.Close()
		_ = cmd.Wait() // the directory shows whether the script has cleaned up
		if _, err := os.Stat(s.dir); err == nil {
			t.Errorf("the sandbox was not removed:\n%s", s.lastLines("await.log"))
		}
	})
	program.Static(t, "../../cmd/peerlab", s.Peerlab())
	if line, _ := bufio.NewReader(stdout).ReadString('\n'); line == "ready\n" {
		return
	}
	if _, err := os.Stat(s.path("isolated")); err != nil {
		t.Skipf("this machine refuses a sandbox:\n%s", s.lastLines("sandbox.log"))
	}
	t.Fatalf("%s does not start", kind)
}

// lastLines returns the ends of the logs that match a pattern.
func (s *Sandbox) lastLines(pattern string) string {
	var all strings.Builder
	files, _ := filepath.Glob(s.path("log", pattern)) // the patterns are valid
	for _, file := range files {
		text, _ := os.ReadFile(file) // an unreadable log counts as empty
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		for _, line := range lines[max(0, len(lines)-5):] {
			fmt.Fprintf(&all, "%s | %.300s\n", filepath.Base(file), line)
		}
	}
	return all.String()
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
