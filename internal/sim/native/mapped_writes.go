//go:build linux && amd64

package native

import (
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file finds the pages that a guest has written to a mapping, as Linux does: the real mapping is
// read-only, so the first write is a fault. The host then makes a small window around that address
// writable. A sync compares only the windows with the file, however large the mapping is.
//
// Outside of its windows, a share equals what machine.Mapping has shown or stored. Faults take no
// virtual time, so a program cannot tell which windows are open.
//
// A program with its own handler for SIGSEGV would take such a fault for a crash. So all its regions are
// open whenever it runs, and a sync compares all pages that it has touched.

const (
	windowSize = 16 * machine.PageSize
	// With maxWindows open, the next window is a whole region. A fault costs as much as thousands of writes,
	// so a program that scatters writes over a large table must not keep faulting.
	maxWindows = 1024
)

// window is a part of a region that is really writable.
type window = region

// readOnly returns the real protection of a region outside of its windows.
func readOnly(protection uint64) uint64 {
	if protection&unix.PROT_WRITE != 0 {
		return protection&^unix.PROT_WRITE | unix.PROT_READ
	}
	return protection
}

// sysFault gets the address of a SIGSEGV. It returns 0 if the guest can repeat its instruction.
func (p *instance) sysFault(a args) int64 {
	address := a[0]
	require(p.openWindows(address, 1), unix.EFAULT)
	return 0
}

// openWindows makes a range writable as far as the program may write it. It reports whether it has
// opened a window.
func (p *instance) openWindows(at, size uint64) (opened bool) {
	for end := at + size; at < end && !p.OverLimit(); {
		r := p.regionAt(at)
		if r < 0 || p.regions[r].protection&unix.PROT_WRITE == 0 {
			break
		}
		i := slices.IndexFunc(p.windows, func(w window) bool { return w.at <= at && at < w.end })
		if i < 0 {
			p.openWindow(p.windowAt(p.regions[r], at))
			i, opened = len(p.windows)-1, true
		}
		at = p.windows[i].end
	}
	return opened
}

// preventFaults opens all regions of a program that handles SIGSEGV.
func (p *instance) preventFaults() {
	if !p.handlesFaults {
		return
	}
	for _, r := range p.regions {
		p.openWindows(r.at, r.end-r.at)
	}
}

// windowAt returns the window to open for an address in a region.
func (p *instance) windowAt(r region, at uint64) window {
	w := r
	if first := at &^ (windowSize - 1); len(p.windows) < maxWindows && !p.handlesFaults {
		w.at, w.end = max(r.at, first), min(r.end, first+windowSize)
		w.offset = uint64(r.offsetOf(w.at))
	}
	return w
}

// openWindow opens a window, which replaces those within it.
func (p *instance) openWindow(w window) {
	p.windows = slices.DeleteFunc(p.windows, func(old window) bool { return w.at <= old.at && old.end <= w.end })
	p.windows = append(p.windows, w)
	p.protect(w, w.protection)
}

func (p *instance) protect(w window, protection uint64) {
	c := &p.child
	if c.pid == 0 {
		return
	}
	next, arg := c.Next, c.Arg // the answer to the current call
	if r := c.kernel(unix.SYS_MPROTECT, args{w.at, w.end - w.at, protection}); r != status(unix.ESRCH) {
		p.must("protect a mapped file", errorOf(r))
	}
	c.Next, c.Arg = next, arg
}

// storeWindow copies the changes in a window to its file, and reports whether there were any. It skips the
// holes of the share, which the guest has never touched.
func (p *instance) storeWindow(w window) (changed bool) {
	c := &p.child
	c.pages = slices.Grow(c.pages[:0], windowSize) // scratch may hold the result of the current call
	m, share := p.mapping(w.share), int64(w.share)
	for at, end := share+w.offsetOf(w.at), share+w.offsetOf(w.end); at < end; {
		var err error
		if at, err = unix.Seek(c.shared, at, unix.SEEK_DATA); err != nil || at >= end {
			break
		}
		pages := c.pages[:min(windowSize, end-at)]
		if _, err := unix.Pread(c.shared, pages, at); err != nil {
			p.must("read a mapped file", err)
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
func (p *instance) closeWindows(at, end uint64) {
	p.windows = slices.DeleteFunc(p.windows, func(w window) bool {
		if w.end <= at || end <= w.at {
			return false
		}
		p.storeWindow(w)
		p.protect(w, readOnly(w.protection))
		return true
	})
}

// storeShare copies the changes of a share to its file. A small window with changes stays open, because
// the next record of a log probably goes there, too.
func (p *instance) storeShare(share uint64) {
	p.windows = slices.DeleteFunc(p.windows, func(w window) bool {
		if w.share != share || p.storeWindow(w) && w.end-w.at <= windowSize {
			return false
		}
		p.protect(w, readOnly(w.protection))
		return true
	})
}

// storeFile is like storeShare, for any file.
func (p *instance) storeFile(f *machine.File) {
	if len(p.windows) > 0 {
		p.storeShare(p.shareOf(f))
	}
}

func (p *instance) Flush() {
	for _, m := range p.Mappings() {
		p.storeShare(m.At)
	}
}
