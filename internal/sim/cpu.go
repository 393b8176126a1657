package sim

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// cpuTime returns the CPU time that a process and its children have used. It returns 0 on systems other
// than Linux.
func cpuTime(pid int) (sum time.Duration) {
	// The fields first to last, counted after the command's name, are utime, stime, cutime and
	// cstime. See proc_pid_stat(5).
	const first, last, unit = 11, 14, 10 * time.Millisecond
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	nameEnd := strings.LastIndexByte(string(stat), ')') + 1 // the name may have spaces
	fields := strings.Fields(string(stat[nameEnd:]))
	if len(fields) <= last {
		return 0
	}
	for _, field := range fields[first : last+1] {
		n, _ := strconv.Atoi(field)
		sum += time.Duration(n) * unit
	}
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			id, _ := strconv.Atoi(child)
			sum += cpuTime(id)
		}
	}
	return sum
}
