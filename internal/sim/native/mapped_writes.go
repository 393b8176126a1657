//go:build linux && amd64

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file finds the pages that a simulated program (a guest) has written to a mapped file, so
// that they can be stored on the simulated disk. The guest really maps a copy of the file, called
// its "share", at ranges of addresses called "regions". All shares are parts of one SharedFile, and
// are identified by their offsets in it.
//
// As in Linux, the real mapping is read-only, so the first write is a page fault. The simulator
// then makes a small "window" around that address writable. A sync compares only the windows with
// the file, however large the mapping is.
//
// Invariant: outside of its windows, a share equals the file as machine.Mapping last saw it.
// Otherwise a sync would miss a write. Faults take no virtual time, so a program cannot tell which
// windows are open.
//
// A Go program that was rebuilt for the simulation, and has its own handler for SIGSEGV, would
// mistake such a fault for a crash. So all its regions are writable whenever it runs, and a sync
// compares all pages that it has touched.

const (
	windowSize = 16 * machine.PageSize
	// With maxWindows open, the next window is a whole region. A fault costs as much as thousands of writes,
	// so a program that scatters writes over a large table must not keep faulting.
	maxWindows = 1024
)

// writableWindow is a part of a region that is really writable.
type writableWindow = mappedRegion

// readOnly returns the real protection of a region outside of its windows.
func readOnly(protection uint64) uint64 {
	if protection&unix.PROT_WRITE != 0 {
		return protection&^unix.PROT_WRITE | unix.PROT_READ
	}
	return protection
}

// OpenWindows makes a range really writable, as far as the program has mapped it for writing. It
// reports whether it has opened a new window.
func (p *Process) OpenWindows(at, size uint64) (opened bool) {
	for end := at + size; at < end && !p.OverLimit(); {
		r := p.regionAt(at)
		if r < 0 || p.regions[r].protection&unix.PROT_WRITE == 0 {
			break
		}
		i := slices.IndexFunc(p.windows, func(w writableWindow) bool { return w.at <= at && at < w.end })
		if i < 0 {
			p.openWindow(p.windowAt(p.regions[r], at))
			i, opened = len(p.windows)-1, true
		}
		at = p.windows[i].end
	}
	return opened
}

// WindowSizes returns the bytes of each open window, which a sync must read. It is for tests.
func (p *Process) WindowSizes() (sizes []uint64) {
	for _, w := range p.windows {
		sizes = append(sizes, w.end-w.at)
	}
	return sizes
}

// PreventFaults makes all writable regions really writable, if the program handles SIGSEGV itself.
func (p *Process) PreventFaults() {
	if !p.HandlesFaults {
		return
	}
	for _, r := range p.regions {
		p.OpenWindows(r.at, r.end-r.at)
	}
}

// windowAt returns the window to open for an address in a region.
func (p *Process) windowAt(r mappedRegion, at uint64) writableWindow {
	w := r
	if first := at &^ (windowSize - 1); len(p.windows) < maxWindows && !p.HandlesFaults {
		w.at, w.end = max(r.at, first), min(r.end, first+windowSize)
		w.offset = uint64(r.offsetOf(w.at))
	}
	return w
}

// openWindow opens a window, which replaces those within it.
func (p *Process) openWindow(w writableWindow) {
	p.windows = slices.DeleteFunc(p.windows, func(old writableWindow) bool { return w.at <= old.at && old.end <= w.end })
	p.windows = append(p.windows, w)
	p.protect(w, w.protection)
}

// protect calls mprotect for a window in the guest. It is no error if the guest has exited.
func (p *Process) protect(w writableWindow, protection uint64) {
	if r := p.Guest.RealSyscall(unix.SYS_MPROTECT, Args{w.at, w.end - w.at, protection}); r != Status(unix.ESRCH) {
		p.AbortOnError("protect a mapped file", ErrorOf(r))
	}
}

// storeWindow copies the changes in a window to its file, and reports whether there were any. It skips the
// holes of the share, which the guest has never touched.
func (p *Process) storeWindow(w writableWindow) (changed bool) {
	p.pages = slices.Grow(p.pages[:0], windowSize) // not p.scratch, which the current call may be using
	m, share := p.mapping(w.share), int64(w.share)
	// at and end are offsets in the SharedFile, not addresses.
	for at, end := share+w.offsetOf(w.at), share+w.offsetOf(w.end); at < end; {
		var err error
		at, err = unix.Seek(p.Shared.FD, at, unix.SEEK_DATA)
		if err != nil || at >= end {
			break
		}
		pages := p.pages[:min(windowSize, end-at)]
		if _, err := unix.Pread(p.Shared.FD, pages, at); err != nil {
			p.AbortOnError("read a mapped file", err)
			break
		}
		for page := range slices.Chunk(pages, machine.PageSize) {
			changed = p.Store(m, at-share, page) || changed
			at += machine.PageSize
		}
	}
	return changed
}

// closeWindows stores and closes the windows that overlap a range.
func (p *Process) closeWindows(at, end uint64) {
	p.windows = slices.DeleteFunc(p.windows, func(w writableWindow) bool {
		if w.end <= at || end <= w.at {
			return false
		}
		p.storeWindow(w)
		p.protect(w, readOnly(w.protection))
		return true
	})
}

// storeShare copies the changes of a share to its file, and closes its windows. A small window with
// changes stays open, because the next record of a log probably goes there, too.
func (p *Process) storeShare(share uint64) {
	p.windows = slices.DeleteFunc(p.windows, func(w writableWindow) bool {
		if w.share != share {
			return false
		}
		changed := p.storeWindow(w)
		if changed && w.end-w.at <= windowSize {
			return false
		}
		p.protect(w, readOnly(w.protection))
		return true
	})
}

// storeFile stores what the guest has written to its mappings of f, if it has any.
func (p *Process) storeFile(f *machine.File) {
	if len(p.windows) > 0 {
		p.storeShare(p.shareOf(f))
	}
}

// Flush stores what the guest has written to all its mappings. It implements machine.Instance.
func (p *Process) Flush() {
	for _, m := range p.Mappings() {
		p.storeShare(m.At)
	}
}
