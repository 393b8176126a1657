package fast

import "golang.org/x/sys/unix"

// isLocked reports whether a file has a lock that would block this process.
func isLocked(path string) bool {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer func() { _ = unix.Close(fd) }()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	err = unix.FcntlFlock(uintptr(fd), unix.F_OFD_GETLK, &lock)
	hasRecordLock := err == nil && lock.Type != unix.F_UNLCK
	return hasRecordLock || unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB) != nil
}
