package supervisor

import (
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"go.uber.org/goleak"
)

const asContainer = "first-process"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == asContainer {
		os.Exit(container())
	}
	goleak.VerifyTestMain(m)
}

// container leaves an orphan, waits until nothing is left of it, and returns 7.
func container() int {
	if code, first, err := AsInit(); first {
		if err != nil {
			fmt.Println(err)
		}
		return code
	}
	out, err := exec.Command("sh", "-c", "true & echo $!").Output()
	var orphan int
	if _, wrong := fmt.Sscan(string(out), &orphan); err != nil || wrong != nil {
		return 1
	}
	for syscall.Kill(orphan, 0) == nil { // it succeeds for a zombie, too
		runtime.Gosched()
	}
	return 7
}

func TestInitReapsOrphans(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), os.Args[0], asContainer)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	var out strings.Builder
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		t.Skip("a namespace for processes needs root: ", err)
	}
	if err := cmd.Wait(); cmd.ProcessState.ExitCode() != 7 {
		t.Errorf("got %v, want the exit code of the second process\n%s", err, &out)
	}
}
