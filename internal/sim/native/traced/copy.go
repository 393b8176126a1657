//go:build linux && amd64

package traced

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
)

// This file copies processes for World.Fork. A real process has only memory, so a real fork copies
// it. The copy gets new real threads, and its own shared memory.
//
// Invariant: a copy refers to nothing that its original can change. So a function that a thread
// keeps, such as thread.ready, must reach all state through its argument. A rare state that would
// break the invariant aborts the new world instead.

// counterparts maps the objects of a world to those of its copy.
type counterparts struct {
	files      native.FileCopies
	preloads   map[*preloadedProcess]*preloadedProcess
	segments   map[*sharedSegment]*sharedSegment
	semaphores map[*semaphore]*semaphore
}

// Fork implements machine.SharedState.
func (k *kernel) Fork(copyOf func(*machine.Disk) *machine.Disk) (_ machine.SharedState, err error) {
	c := k.realKernel.addWorld()
	c.paths, c.sanitizers, c.preloaded = maps.Clone(k.paths), maps.Clone(k.sanitizers), slices.Clone(k.preloaded)
	c.copies = counterparts{
		files: native.FileCopies{}, preloads: map[*preloadedProcess]*preloadedProcess{},
		segments: map[*sharedSegment]*sharedSegment{}, semaphores: map[*semaphore]*semaphore{},
	}
	for _, t := range k.preloaded {
		k.preloadUsers[t]++
	}
	for key, p := range k.preloads {
		c.preloads[key] = new(*p)
		c.copies.preloads[p] = c.preloads[key]
	}
	for s := range k.segments {
		c.copies.segments[s] = c.addSegment(*s)
		err = errors.Join(err, k.shared.CopyShare(c.copies.segments[s].fileOffset, s.fileOffset))
	}
	for disk, tables := range k.ipc {
		segments, semaphores := tables.segments.clone(c.copies.segment), tables.semaphores.clone(c.copies.addSemaphores)
		c.ipc[copyOf(disk)] = &ipcTables{tables.crashes, segments, semaphores}
	}
	return c, err
}

func (c counterparts) segment(s *sharedSegment) *sharedSegment {
	if copied := c.segments[s]; copied != nil {
		return copied
	}
	return s // it was freed, and never changes again
}

func (c counterparts) addSemaphores(set []semaphore) []semaphore {
	copied := slices.Clone(set)
	for i := range set {
		c.semaphores[&set[i]] = &copied[i]
	}
	return copied
}

func (table ipcTable[T]) clone(content func(T) T) ipcTable[T] {
	table = slices.Clone(table)
	for i, o := range table {
		if o != nil {
			table[i] = &ipcObject[T]{o.permissions, o.size, content(o.content)}
		}
	}
	return table
}

func (a asyncIO) clone() asyncIO {
	c := asyncIO{maps.Clone(a.contexts), slices.Clone(a.running)}
	copies := map[*ioContext]*ioContext{}
	for id, old := range a.contexts {
		copies[old] = &ioContext{old.capacity, old.running, slices.Clone(old.events)}
		c.contexts[id] = copies[old]
	}
	for i, r := range a.running {
		c.running[i].request, c.running[i].context = new(*r.request), copies[r.context]
	}
	return c
}

func (ts timers) clone() timers {
	ts.posixTimers = slices.Clone(ts.posixTimers)
	for i, t := range ts.posixTimers {
		if t != nil {
			ts.posixTimers[i] = new(*t)
		}
	}
	return ts
}

// Fork implements machine.Instance.
func (p *process) Fork(of *machine.Process) machine.Instance {
	c := newProcess(p.program, of)
	copies := c.kernel.copies
	c.Process = p.Copy(of, c, &c.kernel.shared, copies.files)
	c.CopyUsage(&p.Child)
	c.programImage, c.scheduling, c.visits = p.programImage, p.scheduling, maps.Clone(p.visits)
	c.actions, c.pending, c.timers, c.aio = p.actions, slices.Clone(p.pending), p.timers.clone(), p.aio.clone()
	for s, by := range p.semaphoreUndos {
		copied := copies.semaphores[s]
		if copied == nil { // its set was removed
			copied = new(*s)
		}
		c.semaphoreUndos[copied] = by
	}
	if l := p.loading; l != nil {
		c.loading = &loaderRun{copies.preloads[l.into], l.next, l.cpuTime}
	}
	c.attached = slices.Clone(p.attached)
	for i, a := range p.attached {
		c.attached[i].segment = copies.segment(a.segment)
	}
	if err := c.copyReal(p); err != nil {
		of.Abort(fmt.Errorf("the simulation cannot copy %s: %w", p.Executable, err))
		c.killReal() // it may still have the shared memory of the original
		c.threads = nil
	}
	return c
}

// copyReal gives a copy its real process and its threads.
func (p *process) copyReal(from *process) error {
	switch {
	case from.vforkParent != nil:
		return errors.New("it is between vfork and execve")
	case from.report != nil:
		return errors.New("its sanitizer is writing a report")
	case !p.kernel.copies.files.HasWatchedFiles(from.Process):
		return errors.New("its epoll watches a file of another process")
	}
	advice, undo, err := forkAdvice(from.RealPID())
	if err != nil {
		return err
	}
	from.advise(undo)
	first, err := p.kernel.realClone(tracee(from.RealPID()), uint64(unix.SIGCHLD))
	from.advise(advice)
	p.SetRealPID(int(first))
	if err != nil {
		return err
	}
	for _, t := range from.threads {
		if err := p.copyThread(t); err != nil {
			return err
		}
	}
	p.MapRegions() // Run fills them, so that a checkpoint needs no memory for them
	err = p.remapSegments(from)
	p.advise(advice)
	return err
}

// copyThread adds the copy of a thread to p.
func (p *process) copyThread(t *thread) (err error) {
	k, c := p.kernel, new(*t)
	c.process, c.real, c.threadPending = p, tracee(p.RealPID()), slices.Clone(t.threadPending)
	switch memory := t.futex.key.memory.(type) {
	case *process:
		c.futex.key.memory = p
	case *sharedSegment:
		c.futex.key.memory = k.copies.segment(memory)
	}
	if t.real != tracee(t.RealPID()) { // the fork has copied only the first real thread
		if c.real, err = k.realClone(c.real, threadFlags); err != nil {
			return err
		}
	}
	p.threads = append(p.threads, c)
	if t == t.caller {
		p.caller, p.Call = c, &c.call
	}
	vectors, errno := t.real.vectors(unix.PTRACE_GETREGSET, k.vectors[:])
	if errno == 0 {
		_, errno = c.real.vectors(unix.PTRACE_SETREGSET, vectors)
	}
	return native.ErrorOf(native.Status(errno))
}

// remapSegments replaces the memory that a copy still shares with its original. Only Linux knows
// which parts are still mapped, and how they are protected.
func (p *process) remapSegments(from *process) error {
	if len(p.attached) == 0 {
		return nil
	}
	areas, err := realAreas(p.RealPID())
	for _, a := range areas {
		i := slices.IndexFunc(from.attached, func(m sharedMapping) bool { return m.segment.isMappedBy(a) })
		if i < 0 {
			continue
		}
		var protection uint64
		for at, bit := range []uint64{unix.PROT_READ, unix.PROT_WRITE, unix.PROT_EXEC} {
			if a.Access[at] != '-' { // Access is such as "rw-s"
				protection |= bit
			}
		}
		offset := p.attached[i].segment.fileOffset + a.Offset%native.ShareSize
		mmap := args{a.At, a.End - a.At, protection, unix.MAP_SHARED | unix.MAP_FIXED, sharedFD, offset}
		err = errors.Join(err, native.ErrorOf(p.RealSyscall(unix.SYS_MMAP, mmap)))
	}
	return err
}

// forkAdvice returns the calls of madvise with which a real process keeps memory from its children,
// as Node.js does with its heap, and the calls that undo them.
func forkAdvice(pid int) (advice, undo []args, err error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/smaps", pid))
	for rest := string(text); rest != ""; {
		area, flags, _ := strings.Cut(rest, "VmFlags:") // the last line of each area
		flags, rest, _ = strings.Cut(flags, "\n")
		add := func(flag string, set, unset uint64) {
			if strings.Contains(flags, flag) {
				var at, end uint64
				_, _ = fmt.Sscanf(area, "%x-%x", &at, &end)
				advice, undo = append(advice, args{at, end - at, set}), append(undo, args{at, end - at, unset})
			}
		}
		if !strings.Contains(flags, " io") { // such as [vvar], which programs do not use
			add(" dc", unix.MADV_DONTFORK, unix.MADV_DOFORK)
			add(" wf", unix.MADV_WIPEONFORK, unix.MADV_KEEPONFORK)
		}
	}
	return advice, undo, err
}

func (p *process) advise(calls []args) {
	for _, a := range calls {
		p.abortOnRealError(native.ErrorOf(p.RealSyscall(unix.SYS_MADVISE, a)))
	}
}
