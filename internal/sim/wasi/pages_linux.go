package wasi

import (
	"fmt"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// useHugePages asks Linux to move the code that wazero has compiled into huge pages. Each time that
// a simulated process wakes up, it runs a little of many functions, which are spread over tens of
// megabytes. With small pages, TLB misses then take about a tenth of the time. wazero does not tell
// where its code is, but it is the only executable memory that is not backed by a file.
//
// It ignores errors, which only cost time. Linux before 6.1 refuses the request.
func useHugePages() {
	regions, _ := os.ReadFile("/proc/self/maps")
	for _, r := range compiledCode(string(regions)) {
		_, _, _ = unix.Syscall(unix.SYS_MADVISE, uintptr(r.at), uintptr(r.size), unix.MADV_COLLAPSE)
	}
}

// compiledCode returns the executable regions without a file in the text of /proc/PID/maps.
func compiledCode(maps string) (code []region) {
	for line := range strings.Lines(maps) {
		const withoutFile = 5 // fields
		f := strings.Fields(line)
		if len(f) != withoutFile || f[1] != "r-xp" {
			continue
		}
		var from, to uint64
		if _, err := fmt.Sscanf(f[0], "%x-%x", &from, &to); err == nil {
			code = append(code, region{from, to - from})
		}
	}
	return code
}
