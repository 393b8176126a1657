//go:build linux && amd64

package native

import "golang.org/x/sys/unix"

// sysSyncDelay returns the nanoseconds for which a slow disk holds back a system call. The guest sleeps for that
// long, and then makes the call. For a call with a wrong descriptor, it returns an error, which the guest ignores.
func (p *instance) sysSyncDelay(a args) int64 {
	trap, first, third := a[0], a[1], a[2]
	switch trap {
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		return int64(p.SyncDelay(p.file(first)))
	case unix.SYS_SYNC, unix.SYS_SYNCFS:
		return int64(p.SyncAllDelay())
	case unix.SYS_MSYNC:
		return p.msyncDelay(first, third)
	}
	return 0
}

func (p *instance) msyncDelay(addr, flags uint64) int64 {
	for _, r := range p.regions {
		if r.at <= addr && addr < r.end && flags&unix.MS_SYNC != 0 {
			return int64(p.SyncDelay(p.mapping(r.share).File))
		}
	}
	return 0
}
