//go:build linux && amd64

package native

import (
	"fmt"
	"os"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ClaimCore pins this process, and the simulated programs that it starts, to the CPU core that the
// fewest other simulations have claimed. These processes run one at a time, and switch very often.
// Waking one on another core would usually take longer than it then runs.
//
// ClaimCore ignores errors, which only cost time.
func ClaimCore() {
	const maxCores, maxClaimsPerCore = 1024, 16
	var allowed, chosen unix.CPUSet
	var current uint32
	_ = unix.SchedGetaffinity(0, &allowed)
	_, _, _ = unix.RawSyscall(unix.SYS_GETCPU, uintptr(unsafe.Pointer(&current)), 0, 0)
	// To claim a core, bind an abstract Unix socket with its name. Linux frees the name at our exit.
	claim, _ := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	for i := 0; i < maxClaimsPerCore*maxCores && chosen.Count() == 0; i++ {
		core := (int(current) + i) % maxCores
		number := i/maxCores*maxCores + core // each pass over the cores has its own names
		if allowed.IsSet(core) && unix.Bind(claim, &unix.SockaddrUnix{Name: fmt.Sprint("@peerlab-core-", number)}) == nil {
			chosen.Set(core)
		}
	}
	threads, _ := os.ReadDir("/proc/self/task")
	for _, t := range threads {
		id, _ := strconv.Atoi(t.Name())
		_ = unix.SchedSetaffinity(id, &chosen) // fails for an empty set
	}
}
