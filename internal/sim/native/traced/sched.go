//go:build linux && amd64

package traced

import (
	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native"
)

// schedCalls has the calls about processors and scheduling policies. A program can read back what
// it has set, but one thread runs at a time, and the seed alone picks it.
var schedCalls = native.Table{
	unix.SYS_GETCPU:                 supported((*thread).getCPU),
	unix.SYS_SCHED_GETAFFINITY:      supported((*thread).getAffinity),
	unix.SYS_SCHED_SETAFFINITY:      supported((*thread).setAffinity),
	unix.SYS_SCHED_GETSCHEDULER:     supported(func(t *thread, a args) int64 { return int64(*t.policyOf(a[0])) }),
	unix.SYS_SCHED_SETSCHEDULER:     supported((*thread).setScheduler),
	unix.SYS_SCHED_GETPARAM:         supported((*thread).getParam),
	unix.SYS_SCHED_SETPARAM:         supported((*thread).setParam),
	unix.SYS_SCHED_GET_PRIORITY_MIN: supported(func(_ *thread, a args) int64 { return priorities(uint32(a[0])).least }),
	unix.SYS_SCHED_GET_PRIORITY_MAX: supported(func(_ *thread, a args) int64 { return priorities(uint32(a[0])).most }),
	unix.SYS_SCHED_RR_GET_INTERVAL:  supported((*thread).getTimeSlice),
}

// schedSettings are the settings of a thread that those calls change.
type schedSettings struct {
	affinity native.CPUSet // never empty
	policy   uint32        // may include SCHED_RESET_ON_FORK
}

func (p *process) allCPUs() native.CPUSet { return native.FirstCPUs(p.Machine.Processors()) }

// cpu returns the processor on which the thread seems to run.
func (t *thread) cpu() uint32 { return t.sched.affinity.CPUOf(t.id) }

// Affinity implements native.ProcInfo.
func (p *process) Affinity(id int32) native.CPUSet {
	for _, t := range p.threads {
		if t.id == id {
			return t.sched.affinity
		}
	}
	return p.allCPUs()
}

// schedOf returns the settings of a thread, or those of the caller for the ID 0. A process without
// a traced first thread, such as init or a zombie, always has the default settings.
func (t *thread) schedOf(id int32) *schedSettings {
	found := t
	if id != 0 && native.Try(func() { found = t.findThread(0, id) }) != 0 {
		const initPID = 1
		native.Require(id == initPID || id > 0 && t.Lookup(id) != nil, unix.ESRCH)
		return &schedSettings{affinity: t.allCPUs()}
	}
	return &found.sched
}

// policyOf returns the policy of a thread. It fails the call if the ID is invalid.
func (t *thread) policyOf(id uint64) *uint32 {
	native.Require(int32(id) >= 0, unix.EINVAL)
	return &t.schedOf(int32(id)).policy
}

func (t *thread) getCPU(a args) int64 {
	cpuAt, nodeAt := a[0], a[1]
	store(t, cpuAt, t.cpu())
	return store(t, nodeAt, uint32(0))
}

// cpuSetSize is the size of native.CPUSet in bytes.
const cpuSetSize = 8

func (t *thread) getAffinity(a args) int64 {
	id, size, at := int32(a[0]), uint32(a[1]), a[2]
	native.Require(size >= cpuSetSize && size%cpuSetSize == 0, unix.EINVAL)
	t.Poke(at, native.BytesOf(&t.schedOf(id).affinity))
	return cpuSetSize
}

func (t *thread) setAffinity(a args) int64 {
	id, size, at := int32(a[0]), uint32(a[1]), a[2]
	var mask unix.CPUSet
	maskBytes := native.BytesOf(&mask)
	t.Peek(at, maskBytes[:min(int(size), len(maskBytes))])
	settings := t.schedOf(id)
	// Without "limit cpus", a program may name any processors of the computer that it was configured
	// for. The machine's only processor stands for all of them.
	if t.Machine.CPUs == 0 && mask.Count() > 0 {
		return 0
	}
	wanted := native.CPUSet(mask[0]) & t.allCPUs()
	native.Require(wanted != 0, unix.EINVAL)
	settings.affinity = wanted
	return 0
}

type priorityRange struct{ least, most int64 }

// priorities returns the priorities that a policy allows. It fails the call for an unknown policy.
func priorities(policy uint32) priorityRange {
	switch policy {
	case unix.SCHED_FIFO, unix.SCHED_RR:
		return priorityRange{1, 99}
	case unix.SCHED_NORMAL, unix.SCHED_BATCH, unix.SCHED_IDLE, unix.SCHED_DEADLINE:
	default:
		native.FailOn(unix.EINVAL)
	}
	return priorityRange{}
}

func (t *thread) setScheduler(a args) int64 {
	id, wanted, paramAt := a[0], uint32(a[1]), a[2]
	native.Require(paramAt != 0, unix.EINVAL)
	current, priority := t.policyOf(id), int64(load[int32](t, paramAt))
	policy := wanted &^ unix.SCHED_RESET_ON_FORK
	allowed := priorities(policy)
	native.Require(allowed.least <= priority && priority <= allowed.most && policy != unix.SCHED_DEADLINE, unix.EINVAL)
	native.Require(priority == 0, unix.EPERM) // a real-time policy needs a privilege
	*current = wanted
	return 0
}

func (t *thread) setParam(a args) int64 {
	id, paramAt := a[0], a[1]
	return t.setScheduler(args{id, uint64(*t.policyOf(id)), paramAt})
}

func (t *thread) getParam(a args) int64 {
	id, paramAt := a[0], a[1]
	native.Require(paramAt != 0, unix.EINVAL)
	t.policyOf(id)
	return store(t, paramAt, int32(0))
}

func (t *thread) getTimeSlice(a args) int64 {
	id, at := a[0], a[1]
	t.policyOf(id)
	native.Require(at != 0, unix.EFAULT)
	return store(t, at, unix.NsecToTimespec(maxTurnTime))
}
