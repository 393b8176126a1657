package netns

import (
	"bufio"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"peerlab.example/peerlab/integration/program"
	"peerlab.example/peerlab/internal/testkit/need"
)

// user runs commands as an ordinary user, in a directory with peerlab.
type user struct{ dir string }

func newUser(t *testing.T) user {
	t.Helper()
	dir, err := os.MkdirTemp("", "peerlab-user-") // other users cannot enter t.TempDir
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	if out, err := exec.Command("cp", program.Peerlab(t), filepath.Join(dir, "peerlab")).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if err := os.Chmod(dir, 0o777); err != nil {
		t.Fatal(err)
	}
	u := user{dir}
	if out, err := u.command("unshare", "-Urnm", "true").CombinedOutput(); err != nil {
		t.Skipf("skipped: an ordinary user cannot have a user namespace: %v: %s", err, out)
	}
	return u
}

func (u user) command(name string, args ...string) *exec.Cmd {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = u.dir, []string{"HOME=" + u.dir, "TMPDIR=" + u.dir, "PATH=/usr/bin:/bin"}
	if os.Geteuid() == 0 {
		cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 65534, Gid: 65534}}
	}
	return cmd
}

// run returns a command that runs a suite with the runner netns.
func (u user) run(t *testing.T, suite string, flags ...string) *exec.Cmd {
	t.Helper()
	if err := os.WriteFile(filepath.Join(u.dir, "s.lab"), []byte(suite), 0o644); err != nil {
		t.Fatal(err)
	}
	return u.command("./peerlab", append([]string{"coordinator", "run", "--runner", "netns", "-v", "s.lab"}, flags...)...)
}

func TestWithoutRoot(t *testing.T) {
	u := newUser(t)
	const head = "program sleep 600\ncommand me = uname -n\ncommand fail = false\npeers alice bob\n"
	for name, tt := range map[string]struct {
		suite, says string
		code        int
	}{
		"passes": {head + "lab partition alice | bob\nlab loss 5%\n[root] alice fail\nbob me\n", "bob | bob", 0},
		"router": {head + "behind home alice\nlab router alice move\nalice me\n", "alice | alice", 0},
		"fails":  {head + "alice fail\n", "FAIL", 1},
		"wrong":  {head + "carol me\n", "carol", 2},
	} {
		t.Run(name, func(t *testing.T) {
			if name == "router" {
				need.Programs(t, "nft")
			}
			cmd := u.run(t, tt.suite)
			if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != tt.code || !strings.Contains(string(out), tt.says) {
				t.Errorf("got %v, want exit code %d and %q:\n%s", cmd.ProcessState, tt.code, tt.says, out)
			}
		})
	}
	for signal, code := range map[syscall.Signal]int{syscall.SIGINT: 130, syscall.SIGTERM: 143, syscall.SIGKILL: -1} {
		t.Run(signal.String(), func(t *testing.T) {
			endWith(t, u.run(t, head+"bob me\nlab sleep 10m\n", "--ui", "127.0.0.1:0"), signal, code)
		})
	}
	t.Run("forbidden", func(t *testing.T) {
		// In a user namespace that does not know the user, Linux allows no further one.
		out, err := u.command("unshare", "-U", "./peerlab", "coordinator", "check", "--runner", "netns", "s.lab").CombinedOutput()
		if err == nil || !strings.Contains(string(out), "user.max_user_namespaces") {
			t.Errorf("want an error that names the settings; got %v:\n%s", err, out)
		}
	})
}

// endWith starts a run, visits its page, and ends it with a signal.
func endWith(t *testing.T, cmd *exec.Cmd, signal syscall.Signal, code int) {
	pipe, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	cmd.Stderr = cmd.Stdout
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = cmd.Process.Kill() }()
	said := ""
	for lines := bufio.NewScanner(pipe); !strings.Contains(said, "bob | bob") && lines.Scan(); {
		said += lines.Text() + "\n"
	}
	page, err := http.Get(regexp.MustCompile(`http://127\.0\.0\.1:\S+`).FindString(said))
	if err != nil {
		t.Fatalf("%v\n%s", err, said)
	}
	_ = page.Body.Close()
	if err := cmd.Process.Signal(signal); err != nil {
		t.Fatal(err)
	}
	rest, _ := io.ReadAll(pipe) // ends when the process in the namespace has ended, too
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != code {
		t.Errorf("got %v, want exit code %d:\n%s%s", err, code, said, rest)
	}
}
