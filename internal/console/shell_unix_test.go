//go:build linux || darwin || freebsd || netbsd || openbsd

package console

import (
	"context"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/need"
)

// killedScript is the environment variable with the script that TestShellHelper runs.
const killedScript = "PEERLAB_TEST_SCRIPT"

func TestShellHelper(t *testing.T) {
	script := os.Getenv(killedScript)
	if script == "" {
		return // only TestShellEndsWithItsProcess runs this test
	}
	cmd := shellCommand(context.Background(), script)
	cmd.Stdout = os.Stdout
	if err := runGroup(context.Background(), cmd); err != nil {
		t.Error(err)
	}
	_, _ = os.Stdout.WriteString("over\n")
	select {}
}

// TestGuardEndsWithItsGroup checks that a process has no children when the programs that its script
// left in the background have ended.
func TestGuardEndsWithItsGroup(t *testing.T) {
	t.Parallel()
	need.Programs(t, "pgrep")
	cmd, _ := startShellHelper(t, "sleep 0.1 & true", "over")
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	children := ""
	for range 3000 {
		out, _ := exec.Command("pgrep", "-P", strconv.Itoa(cmd.Process.Pid)).Output() // fails if there are none
		if children = string(out); children == "" {
			break
		}
		<-tick.C
	}
	if children != "" {
		t.Errorf("these processes stay: %s", children)
	}
	_ = cmd.Process.Kill()
	_ = cmd.Wait()
}

// startShellHelper runs a script in another process, until that process prints a text.
func startShellHelper(t *testing.T, script, until string) (*exec.Cmd, io.Reader) {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^TestShellHelper$")
	cmd.Env = append(os.Environ(), killedScript+"="+script)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	said := ""
	for b := make([]byte, 100); !strings.Contains(said, until); {
		n, err := out.Read(b)
		if said += string(b[:n]); err != nil {
			t.Fatalf("after the output %q: %v", said, err)
		}
	}
	return cmd, out
}

// TestShellEndsWithItsProcess kills a process, and checks that all programs started by its script
// end too. The output closes when the last of these programs ends.
func TestShellEndsWithItsProcess(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ script, until string }{
		"while the script runs":           {"echo ready; sleep 60 | sleep 60; true", "ready"},
		"with programs in the background": {"sleep 60 & sleep 60 & true", "over"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cmd, out := startShellHelper(t, c.script, c.until)
			if err := cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			_, _ = io.Copy(io.Discard, out) // until the last program has closed the output
			if took := time.Since(began); took > 30*time.Second {
				t.Errorf("the programs ended %s after the process", took)
			}
			_ = cmd.Wait()
		})
	}
}
