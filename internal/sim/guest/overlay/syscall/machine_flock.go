//go:build wasip1

// This file is added to Go's package syscall, so that libraries that lock files build for machines.

package syscall

const (
	LOCK_SH = 1
	LOCK_EX = 2
	LOCK_NB = 4
	LOCK_UN = 8

	EWOULDBLOCK = EAGAIN
)

// Flock always gets the lock of an open file, because a machine has no other process.
func Flock(fd, how int) error { return Fstat(fd, new(Stat_t)) }
