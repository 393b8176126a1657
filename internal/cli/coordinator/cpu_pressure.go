package coordinator

import (
	"fmt"
	"os"
	"time"
)

// pressureEnv is the environment variable that overrides the path of the file with the kernel's CPU
// pressure statistics.
const pressureEnv = "PEERLAB_CPU_PRESSURE"

// cpuWait returns a function that reads how long tasks have waited for a CPU (Linux PSI), or nil if
// the system does not report that. In a container, the cgroup's file also counts throttling by its
// quota.
func cpuWait() func() (time.Duration, error) {
	files := []string{"/sys/fs/cgroup/cpu.pressure", "/proc/pressure/cpu"}
	if file := os.Getenv(pressureEnv); file != "" {
		files = []string{file}
	}
	for _, file := range files {
		if _, err := readPressure(file); err == nil {
			return func() (time.Duration, error) { return readPressure(file) }
		}
	}
	return nil
}

// readPressure reads the total of the line "some". See https://docs.kernel.org/accounting/psi.html.
func readPressure(file string) (time.Duration, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return 0, err
	}
	var average float64
	var micros int64
	_, err = fmt.Sscanf(string(text), "some avg10=%f avg60=%f avg300=%f total=%d", &average, &average, &average, &micros)
	return time.Duration(micros) * time.Microsecond, err
}
