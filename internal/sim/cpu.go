package sim

import (
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"
)

// cpuTime returns the CPU time that a process has used. It returns 0 on systems other than Linux.
func cpuTime(pid int) (sum time.Duration) {
	const user, system, unit = 11, 12, 10 * time.Millisecond // fields after the name; see proc_pid_stat(5)
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) <= system {
		return 0
	}
	for _, field := range []string{fields[user], fields[system]} {
		n, _ := strconv.Atoi(field)
		sum += time.Duration(n) * unit
	}
	return sum
}
