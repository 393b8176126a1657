package machine

// signalFunctions has the host functions for signals in overlay/os/signal and overlay/syscall.
var signalFunctions = map[string]function{
	"signal": {"", (*Process).nextSignal},
	"want":   {"ii", (*Process).wantSignal},
	"pid":    {"", func(p *Process, _ []uint64) uint64 { return uint64(p.pid()) }},
	"kill":   {"ii", (*Process).sendSignal},
}

// Signals, with their numbers in wasip1.
const (
	sighup, sigint, sigquit, sigill, sigtrap, sigabrt, sigbus, sigfpe = 1, 2, 3, 4, 5, 6, 7, 8
	sigsegv, sigterm, sigcont, sigstop, sigsys                        = 11, 15, 17, 18, 30

	lastSignal = 64
)

// What a program does with a signal; see Process.wants.
const byDefault, notify = 0, 1

// firstPID avoids low IDs such as 1, which programs may treat as special.
const firstPID = 100

// pid returns the ID that the program sees.
func (p *Process) pid() int32 { return firstPID + p.ID }

// Signal sends a signal, such as 15 for SIGTERM. Without a handler, it ends the program or is
// ignored, as for a Go program on Linux.
func (p *Process) Signal(s int32) {
	switch s {
	case sigstop:
		p.Freeze()
		return
	case sigcont:
		p.Thaw()
	}
	switch {
	case p.diesOf(s):
		p.kill(uint32(s))
	case p.wants[s] == notify:
		p.signals = append(p.signals, s)
		p.poke()
	}
}

func (p *Process) diesOf(s int32) bool {
	switch s {
	case sighup, sigint, sigquit, sigill, sigtrap, sigabrt, sigbus, sigfpe, sigsegv, sigterm, sigsys:
		return p.wants[s] == byDefault
	}
	return s == sigkill
}

// sendSignal sends a signal to a process on the same machine. Each process is alone in its group.
// The host cannot end a process while it runs. So if the signal ends the sender, sendSignal returns
// an exit code, and the guest exits with it.
func (p *Process) sendSignal(arg []uint64) uint64 {
	pid, s, to := int32(arg[0]), int32(arg[1]), p
	if pid != 0 {
		to = p.world.Process(max(pid, -pid) - firstPID)
	}
	switch {
	case s > lastSignal:
		return eINVAL
	case to == nil || to.Machine != p.Machine:
		return eSRCH
	case to == p && p.diesOf(s):
		return 128 + uint64(s)
	case s != 0: // 0 only asks whether the process exists
		to.Signal(s)
	}
	return 0
}

// wantSignal notes what the program does with a signal.
func (p *Process) wantSignal(arg []uint64) uint64 {
	signal, how := int32(arg[0]), int32(arg[1])
	p.wants[signal] = how
	return 0
}

// nextSignal returns the oldest signal that the program has not received, or 0.
func (p *Process) nextSignal([]uint64) uint64 {
	if len(p.signals) == 0 {
		return 0
	}
	s := p.signals[0]
	p.signals = p.signals[1:]
	return uint64(s)
}
