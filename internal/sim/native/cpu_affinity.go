//go:build linux && amd64

package native

import (
	"fmt"
	"os"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ClaimCore keeps this process and its guests on one core, if there is one that no other worker has
// claimed. Only one of them runs at a time, and waking another core costs more than most turns.
//
// It ignores errors, which only cost time.
func ClaimCore() {
	const most = 1024
	var allowed, one unix.CPUSet
	var current uint32
	_ = unix.SchedGetaffinity(0, &allowed)
	_, _, _ = unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&current)), 0, 0)
	// The claim is the name of a socket that never listens. It ends with the process.
	claim, _ := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	for i := 0; i < most && one.Count() == 0; i++ {
		core := (int(current) + i) % most
		if allowed.IsSet(core) && unix.Bind(claim, &unix.SockaddrUnix{Name: fmt.Sprint("@peerlab-core-", core)}) == nil {
			one.Set(core)
		}
	}
	threads, _ := os.ReadDir("/proc/self/task")
	for _, t := range threads {
		id, _ := strconv.Atoi(t.Name())
		_ = unix.SchedSetaffinity(id, &one) // fails for an empty set
	}
}
