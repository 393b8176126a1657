package fast

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// useHugePages asks Linux to move Go's heap into huge pages. In a large run, each simulated packet
// touches the memory of another peer, so with small pages most accesses miss the TLB. It ignores
// errors; Linux before 6.1 rejects the request.
func useHugePages() {
	regions, _ := os.ReadFile("/proc/self/maps")
	inHeap := uintptr(unsafe.Pointer(unsafe.SliceData(regions)))
	for line := range strings.Lines(string(regions)) {
		var from, to uintptr
		if _, err := fmt.Sscanf(line, "%x-%x", &from, &to); err == nil && from <= inHeap && inHeap < to {
			_, _, _ = unix.Syscall(unix.SYS_MADVISE, from, to-from, unix.MADV_COLLAPSE)
		}
	}
}

// reserveHugePages grows Go's heap by bytes that nothing has touched yet, and asks Linux for huge pages there.
// That spares a short run most of its page faults. It ignores errors.
func reserveHugePages(bytes int) {
	_ = unix.Madvise(make([]byte, bytes), unix.MADV_HUGEPAGE)
	runtime.GC() // frees them for the run
}
