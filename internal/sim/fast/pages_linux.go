package fast

import (
	"fmt"
	"os"
	"strings"
	"unsafe"

	"golang.org/x/sys/unix"
)

// useHugePages asks Linux to move Go's heap into huge pages. Each packet touches a little memory of
// another peer, so most accesses miss the TLB. It ignores errors. Linux before 6.1 refuses the request.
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
