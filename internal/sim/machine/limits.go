package machine

import "fmt"

// Simulated disks and processes use the real memory of this computer. The limits in this file keep one
// program from taking all of it.

// DefaultMemory is the Config.Memory of a peer, unless its suite sets another.
const DefaultMemory = 4 << 30

// A disk reports a large size, because programs reserve space and check how much is free. But its
// actual data, which takes real memory, is limited to defaultDiskMemory bytes, unless SetSize
// raises that.
const (
	defaultDiskSize   = 64 << 30
	defaultDiskMemory = 4 << 30
)

// SetSize sets the size of a disk, in bytes. A program that fills it gets ENOSPC.
func (d *Disk) SetSize(size int64) {
	d.blocks = (size + blockSize - 1) / blockSize
	d.maxMemory = size + defaultDiskMemory // a write to a mapping cannot fail, so it may overfill the disk
}

// LimitError says that a machine needs more memory than it may have, for its processes or for its disk.
type LimitError struct {
	Machine string
	OfDisk  bool
	Limit   int64 // in bytes
}

func (e *LimitError) Error() string {
	limit := fmt.Sprintf("%.4g GiB", float64(e.Limit)/(1<<30))
	if e.Limit < 1<<30 {
		limit = fmt.Sprintf("%.4g MiB", float64(e.Limit)/(1<<20))
	}
	if e.OfDisk {
		return fmt.Sprintf("the files of %s hold more than %s", e.Machine, limit)
	}
	return fmt.Sprintf("%s uses more than %s of memory", e.Machine, limit)
}

// OverLimit reports whether the process has exceeded a limit. It then gets no more memory or disk space.
func (p *Process) OverLimit() bool { return p.overLimit }

func (p *Process) exceed(e *LimitError) {
	if w := p.world; !p.overLimit && w.Exceeded != nil {
		w.Exceeded(w, e)
	}
	p.overLimit = true
}

// checkDiskMemory returns ENOSPC if the files of a disk take too much real memory. Each inode counts as
// one block.
func (p *Process) checkDiskMemory(d *Disk) Errno {
	if (d.used.filled+d.used.files)*blockSize > d.maxMemory {
		p.exceed(&LimitError{Machine: p.Machine.Name, OfDisk: true, Limit: d.maxMemory})
		return ENOSPC
	}
	return 0
}

// UseMemory records that the process now uses this many bytes. It returns false if that takes its
// machine over the limit.
func (p *Process) UseMemory(bytes int64) bool {
	m := p.Machine
	m.usedMemory, p.memory = m.usedMemory+bytes-p.memory, bytes
	if m.Memory > 0 && m.usedMemory > m.Memory && bytes > 0 {
		p.exceed(&LimitError{Machine: m.Name, Limit: m.Memory})
		return false
	}
	return true
}

// MemoryLimits has the most bytes that one process may use.
type MemoryLimits struct {
	// Memory limits its private memory. 0 means no limit.
	Memory int64
	// Mapped limits its mapped files. Any excess counts as private memory, as when the process
	// reads a huge hole of a sparse file.
	Mapped int64
}

// allowance returns the limits of a process: it may use what the other processes of its machine
// leave.
func (p *Process) allowance() MemoryLimits {
	m := p.Machine
	if m.Memory == 0 {
		return MemoryLimits{}
	}
	return MemoryLimits{Memory: max(1, m.Memory-m.usedMemory+p.memory), Mapped: m.Disk.maxMemory}
}

// CheckMemory calls Instance.CheckMemory for the running process. Call it often from another goroutine,
// because a process can take any amount of memory between two system calls.
func (w *World) CheckMemory() {
	if r := w.progress.running.Load(); r != nil && r.allowance.Memory > 0 {
		r.instance.CheckMemory(r.allowance)
	}
}
