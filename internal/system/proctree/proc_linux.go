package proctree

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
)

// freezeTimeout is how long processes may take to stop.
const freezeTimeout = 30 * time.Second

// process identifies a process. Its ID alone does not, because IDs are used again.
type process struct {
	pid     int
	started string
}

// stat is a part of /proc/PID/stat. See proc_pid_stat(5).
type stat struct {
	state, started string
	parent         int
}

// hasProc reports whether /proc exists and uses the same process IDs as this process.
func hasProc() bool {
	self, err := os.Readlink("/proc/self")
	return err == nil && self == strconv.Itoa(os.Getpid())
}

// readStat reads the status of a process or thread. ok is false if it has ended.
func readStat(id string) (s stat, ok bool) {
	b, err := os.ReadFile("/proc/" + id + "/stat")
	fields := strings.Fields(string(b[bytes.LastIndexByte(b, ')')+1:])) // the name may have any character
	if err != nil || len(fields) < 20 {
		return stat{}, false
	}
	parent, err := strconv.Atoi(fields[1])
	return stat{state: fields[0], parent: parent, started: fields[19]}, err == nil
}

// descendants returns the descendants of this process, parents before their children.
func descendants() ([]process, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return nil, err
	}
	children := map[int][]process{}
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		if s, ok := readStat(e.Name()); ok {
			children[s.parent] = append(children[s.parent], process{pid, s.started})
		}
	}
	all := []process{{pid: os.Getpid()}}
	for i := 0; i < len(all); i++ {
		all = append(all, children[all[i].pid]...)
		delete(children, all[i].pid)
	}
	return all[1:], nil
}

// signalEach sends a signal to the processes that still exist, and returns the last error.
func signalEach(all []process, s Signal) (failed error) {
	for _, p := range all {
		if err := p.signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
			failed = fmt.Errorf("signal process %d: %w", p.pid, err)
		}
	}
	return failed
}

func (p process) signal(s Signal) error {
	handle, err := os.FindProcess(p.pid) // stays with this process, even if its ID is used again
	if err != nil {
		return err
	}
	defer func() { _ = handle.Release() }()
	if now, _ := readStat(strconv.Itoa(p.pid)); now.started != p.started {
		return os.ErrProcessDone
	}
	return handle.Signal(signals[s])
}

// stopped reports whether a process that was sent SIGSTOP has no thread that can run. A thread in
// state D stops as soon as it leaves the kernel. It may be waiting in vfork for a stopped child.
func stopped(pid int) bool {
	tasks := strconv.Itoa(pid) + "/task/"
	threads, _ := os.ReadDir("/proc/" + tasks) // none if it has ended
	for _, thread := range threads {
		if s, ok := readStat(tasks + thread.Name()); ok && !slices.Contains([]string{"T", "t", "Z", "X", "D"}, s.state) {
			return false
		}
	}
	return true
}

// untilStopped calls check until it returns true or an error.
func untilStopped(check func() (bool, error)) error {
	end := time.Now().Add(freezeTimeout)
	for wait := 100 * time.Microsecond; time.Now().Before(end); wait = min(2*wait, 20*time.Millisecond) {
		if ok, err := check(); ok || err != nil {
			return err
		}
		time.Sleep(wait)
	}
	return fmt.Errorf("some processes still run %s after SIGSTOP", freezeTimeout)
}
