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

const (
	windowSize = 16 * machine.PageSize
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
	if p.regionAt(at) < 0 {
		return false
	}
	if len(p.windows) >= maxWindows {
		p.closeWindows(0, ^uint64(0))
	}
	for end := at + size; at < end && !p.OverLimit(); {
		i := p.regionAt(at)
		if i < 0 || p.regions[i].protection&unix.PROT_WRITE == 0 {
			break
		}
		r, w := p.regions[i], p.regions[i]
		w.at, w.end = max(r.at, at&^(windowSize-1)), min(r.end, at&^(windowSize-1)+windowSize)
		w.offset = uint64(r.offsetOf(w.at))
		if !slices.Contains(p.windows, w) {
			p.windows, opened = append(p.windows, w), true
			p.protect(w, w.protection)
		}
		at = w.end
	}
	return opened
}

func (p *instance) protect(w window, protection uint64) {
	c := &p.child
	if c.pid == 0 {
		return
	}
	next := c.Next // the answer to the current call
	if r := c.kernel(unix.SYS_MPROTECT, args{w.at, w.end - w.at, protection}); r != status(unix.ESRCH) {
		p.must("protect a mapped file", errorOf(r))
	}
	c.Next = next
}

// storeWindow copies the changes in a window to its file, and reports whether there were any.
func (p *instance) storeWindow(w window) (changed bool) {
	c := &p.child
	c.pages = slices.Grow(c.pages[:0], windowSize) // scratch may hold the result of the current call
	m, at, pages := p.mapping(w.share), int64(w.offset), c.pages[:w.end-w.at]
	_, err := unix.Pread(c.shared, pages, int64(w.share)+at)
	if p.must("read a mapped file", err); err != nil {
		return false
	}
	for page := range slices.Chunk(pages, machine.PageSize) {
		changed = p.Store(m, at, page) || changed
		at += machine.PageSize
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

// storeShare copies the changes of a share to its file. A window with changes stays open, because the
// next record of a log probably goes there, too.
func (p *instance) storeShare(share uint64) {
	p.windows = slices.DeleteFunc(p.windows, func(w window) bool {
		if w.share != share || p.storeWindow(w) {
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
