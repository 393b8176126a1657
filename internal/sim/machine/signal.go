package machine

// signalFunctions has the host functions of overlay/os/signal.
var signalFunctions = map[string]function{
	"signal": {"", (*Process).nextSignal},
	"want":   {"ii", func(p *Process, arg []uint64) uint64 { p.wants[int32(arg[0])] = int32(arg[1]); return 0 }},
}

// Signal sends a signal, such as 15 for SIGTERM. It kills programs that do not handle it.
func (p *Process) Signal(s int32) {
	const byDefault, notify = 0, 1
	switch p.wants[s] {
	case byDefault:
		p.kill(uint32(s))
	case notify:
		p.signals = append(p.signals, s)
		p.poke()
	}
}

func (p *Process) nextSignal([]uint64) uint64 {
	if len(p.signals) == 0 {
		return 0
	}
	s := p.signals[0]
	p.signals = p.signals[1:]
	return uint64(s)
}
