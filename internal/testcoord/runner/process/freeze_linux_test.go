package process

import (
	"errors"
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestFreeze(t *testing.T) {
	t.Parallel()
	p, _ := shell(t, "exec sleep 600")
	becomes := func(state int) { // waits until the process has this state
		t.Helper()
		if err := unix.Waitid(unix.P_PID, p.cmd.Process.Pid, nil, state|unix.WNOWAIT, nil); err != nil {
			t.Error(err)
		}
	}
	if err := p.Signal(crew.Freeze); err != nil {
		t.Fatal(err)
	}
	becomes(unix.WSTOPPED)
	if err := p.Signal(crew.Thaw); err != nil {
		t.Fatal(err)
	}
	becomes(unix.WCONTINUED)
	_ = p.Signal(crew.Terminate)
	<-p.Done()
	if err := p.Signal(crew.Freeze); !errors.Is(err, os.ErrProcessDone) || p.Status() != "signal: terminated" {
		t.Errorf("after the end: got status %q and error %v from Freeze, want \"signal: terminated\" and %v", p.Status(), err, os.ErrProcessDone)
	}
}
