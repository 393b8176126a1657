//go:build linux && amd64

package traced

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file tells Program.Observer what a process does.

// leavesCore has the signals whose default action leaves a core file on Linux.
var leavesCore = faultSignals | setOf(unix.SIGQUIT, unix.SIGABRT, unix.SIGSYS, unix.SIGXCPU, unix.SIGXFSZ)

func (t *thread) observeCall() {
	if t.program.Observer != nil {
		t.callText = t.NewCallText(t.call.Trap, t.args)
	}
}

func (t *thread) observeResult(result int64) {
	if t.callText != nil {
		t.program.Observer.Called(t.Process.Process, t.id, t.callText.Finished(result))
		t.callText = nil
	}
}

// observeCode notes that the process has mapped the code in a file.
func (p *process) observeCode(f *machine.File) {
	if p.program.Observer == nil || !isSimulated(f) || f.Path() == "" {
		return
	}
	if dir := path.Dir(f.Path()); !slices.Contains(p.codeDirs, dir) {
		p.codeDirs = append(slices.Clip(p.codeDirs), dir) // its parent may share the array
	}
}

// LogUnfinished implements Dumpable.
func (p *process) LogUnfinished() {
	for _, t := range p.threads {
		if t.callText != nil {
			text := fmt.Sprintf("%s <unfinished after %s>", t.callText, time.Duration(p.Now()-t.call.Began))
			p.program.Observer.Called(p.Process.Process, t.id, text)
		}
	}
}

// observeEnd is called just before the real process is killed.
func (p *process) observeEnd() {
	if p.RealPID() == 0 || p.program.Observer == nil {
		return
	}
	p.LogUnfinished()
	observer, of, signal := p.program.Observer, p.Process.Process, p.DyingOf()
	code, crashed := errors.AsType[machine.ExitCode](p.Result())
	end, name := fmt.Sprintf("exited with %d", code), unix.SignalName(unix.Signal(signal))
	if signal != 0 {
		end, crashed = "killed by "+cmp.Or(name, unix.Signal(signal).String()), leavesCore.has(signal)
	}
	observer.Called(of, p.PID(), "+++ "+end+" +++")
	if crashed {
		p.showCallerFirst()
		observer.Crashed(of, name)
	}
}

// observeLoop reports whether the observer has stopped a thread that computes. It then returns
// only when the process is killed.
func (t *thread) observeLoop(ticks int) bool {
	if o := t.program.Observer; o == nil || !o.StopsLoop(t.Process.Process, time.Duration(ticks)*tickInterval) {
		return false
	}
	t.real.getRegs(&t.regs)
	t.showCallerFirst()
	t.Pause(-1)
	return true
}

// showCallerFirst makes the thread that ran last the first, which a debugger selects. The process
// must not run again.
func (p *process) showCallerFirst() {
	if i := slices.Index(p.threads, p.caller); i > 0 {
		p.threads[0], p.threads[i] = p.threads[i], p.threads[0]
	}
}
