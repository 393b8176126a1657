//go:build linux && amd64

package slot

import (
	"slices"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/native"
)

// A simulated program (a guest) runs in a slot, a fixed range of addresses inside this process.
// When the simulation is copied, the copies of the guest need the same addresses. So only one has
// its memory in the slot, and this file swaps the others out to snapshots, and back. slot.go has
// the layout of a slot.

type page = [pageSize]byte

// snapshot is the saved memory of a guest that is not in its slot. It never changes, because copies
// share it.
type snapshot struct {
	kernelState
	pages map[uint64]*page // those that are not zero, by address
}

// eachPage calls f for each page in the ranges that is in memory or in swap. All others are zero.
func (s *slot) eachPage(all addrRanges, f func(at uint64)) error {
	const entrySize, presentOrSwapped = 8, 3 << 62 // see proc_pid_pagemap(5)
	const batch = 8192
	s.pageMap = slices.Grow(s.pageMap[:0], batch)
	for _, r := range all {
		for at := r.at; at < r.end; {
			entries := s.pageMap[:min(batch, (r.end-at)/pageSize)]
			if _, err := pageMapFile.ReadAt(native.BytesOfAll(entries), int64(at/pageSize*entrySize)); err != nil {
				return err
			}
			for _, entry := range entries {
				if entry&presentOrSwapped != 0 {
					f(at)
				}
				at += pageSize
			}
		}
	}
	return nil
}

// protect sets the protection of each of the program's mappings to what it has asked for, plus the
// bits in more.
func (s *slot) protect(more uint64) error {
	for _, r := range s.mappings {
		if err := native.ErrorOf(realCall(unix.SYS_MPROTECT, args{r.at, r.size(), r.protection | more})); err != nil {
			return err
		}
	}
	return nil
}

// save returns a snapshot of the memory in the slot.
func (s *slot) save() (*snapshot, error) {
	saved := &snapshot{s.kernelState, map[uint64]*page{}}
	if err := s.protect(unix.PROT_READ); err != nil {
		return nil, err
	}
	err := s.eachPage(slices.Concat(s.used, s.mappings), func(at uint64) {
		if p := valueAt[page](at); *p != (page{}) {
			saved.pages[at] = new(*p)
		}
	})
	if err != nil {
		return nil, err
	}
	return saved, s.protect(0)
}

// restore puts a snapshot into the slot. It clears the other pages instead of freeing them, because
// a page fault costs far more.
func (s *slot) restore(saved *snapshot) error {
	err := s.eachPage(s.used, func(at uint64) {
		if saved.pages[at] == nil {
			clear(valueAt[page](at)[:])
		}
	})
	if err != nil {
		return err
	}
	if len(s.mappings) > 0 {
		unmap(s.rangeOf(mappingsOffset, filesOffset))
	}
	s.kernelState = saved.kernelState // replaces s.mappings and s.used
	for _, r := range s.mappings {
		if err := native.ErrorOf(realCall(unix.SYS_MMAP, args{r.at, r.size(), readWrite, anonymous | unix.MAP_FIXED})); err != nil {
			return err
		}
	}
	for at, p := range saved.pages {
		*valueAt[page](at) = *p
	}
	return s.protect(0)
}

// saveOthers is called before the guest except runs, and changes the memory in the slot. Copies of
// a guest may still share that memory (slot.residents). All but except get one common snapshot.
func (s *slot) saveOthers(except *Guest) error {
	var saved *snapshot
	for _, g := range s.residents {
		if g == except {
			continue
		}
		if saved == nil {
			var err error
			if saved, err = s.save(); err != nil {
				return err
			}
		}
		g.saved = saved
	}
	s.residents = append(s.residents[:0], except)
	return nil
}

// Activate puts the guest's memory into its slot, after saving that of other guests. Call it
// whenever others may have run, before any use of the memory or of Guest.Header. Snapshots lack
// mapped files, so it reports whether the caller must map the guest's files again.
func (g *Guest) Activate() (lostFiles bool, err error) {
	s := g.slot
	if err := s.saveOthers(g); err != nil {
		return false, err
	}
	if g.saved != nil {
		if err := s.restore(g.saved); err != nil {
			return false, err
		}
		g.saved = nil
	}
	if s.filesOwner != g {
		s.unmapFiles()
		s.filesOwner, lostFiles = g, true
	}
	return lostFiles, nil
}

func (s *slot) unmapFiles() {
	if g := s.filesOwner; g != nil && g.hasFiles {
		unmap(s.rangeOf(filesOffset, slotSize))
	}
	s.filesOwner = nil
}
