//go:build wasip1

// This file is added to Go's package syscall. It has process IDs, signals to processes, and pipes.

package syscall

//go:wasmimport machine pid
func hostPid() int32

// hostKill returns an error, or 128 plus the signal if the caller must end with that exit code.
//
//go:wasmimport machine kill
func hostKill(pid, signal int32) int32

//go:wasmimport machine pipe
//go:noescape
func hostPipe(fds *[2]int64) Errno

func kill(pid int, signal Signal) error {
	result := hostKill(int32(pid), int32(signal))
	if result > 128 {
		ProcExit(result)
	}
	return errnoErr(Errno(result))
}

func pipe(fds []int) error {
	if len(fds) != 2 {
		return EINVAL
	}
	var ends [2]int64
	errno := hostPipe(&ends)
	fds[0], fds[1] = int(ends[0]), int(ends[1])
	return errnoErr(errno)
}

// cannotStart is the error of StartProcess.
type cannotStart struct{}

func (cannotStart) Error() string { return "a simulated program cannot start other programs" }
func (cannotStart) Unwrap() error { return ENOSYS }
