package chaos

// Class says how much a fault can destroy. Programs often promise to survive only the milder classes.
type Class int

// The classes, the mildest first. The zero value means that the class is not known.
const (
	NoFault Class = iota + 1
	// NetworkFault has all faults that end no process and harm no file, so also freezes and wrong clocks.
	NetworkFault
	GracefulStop
	ProcessKill
	PowerLoss
	DiskFault
)

var classNames = [...]string{
	NoFault: "none", NetworkFault: "network", GracefulStop: "graceful-stop", ProcessKill: "process-kill",
	PowerLoss: "power-loss", DiskFault: "disk",
}

// String returns the name of the class in JSON, or "" if it is not known.
func (c Class) String() string { return classNames[c] }

// Class returns the class of a fault. powerCuts says whether a plain kill is a power loss.
func (f Fault) Class(powerCuts bool) Class {
	switch {
	case f.AsNew, f.Kind == Disk, f.Kind.OfSimulatedDisk():
		return DiskFault
	case f.Kind == Kill && powerCuts && !f.Process:
		return PowerLoss
	case f.Kind == Kill:
		return ProcessKill
	case f.Kind == Stop:
		return GracefulStop
	}
	return NetworkFault
}

// Weakened returns the most similar fault whose class is no worse than to. For example, a power
// loss becomes a kill of the process, or a graceful stop. ok is false if there is no such fault.
func (f Fault) Weakened(to Class, powerCuts bool) (weaker Fault, ok bool) {
	if to < DiskFault {
		f.AsNew = false
	}
	switch {
	case f.Kind != Kill || f.Class(powerCuts) <= to:
	case to == ProcessKill:
		f.KillOptions = KillOptions{Process: true, Writing: f.Writing}
	default:
		f.Kind, f.KillOptions, f.Interruption = Stop, KillOptions{}, Interruption{}
	}
	return f, f.Class(powerCuts) <= to
}
