//go:build wasip1

// This file is added to Go's package os, because files on a machine have modes.

package os

import "syscall"

// modeOf converts the bits of a mode that the file types of WASI do not cover.
func modeOf(st *syscall.Stat_t) FileMode {
	mode := FileMode(st.Mode) & ModePerm
	if st.Mode&syscall.S_IFMT == syscall.S_IFIFO {
		mode |= ModeNamedPipe
	}
	for i, bit := range [...]FileMode{ModeSticky, ModeSetgid, ModeSetuid} {
		if st.Mode&(syscall.S_ISVTX<<i) != 0 {
			mode |= bit
		}
	}
	return mode
}
