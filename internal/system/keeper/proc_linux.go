package keeper

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"strconv"
	"syscall"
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

// readStat reads the status of a process or thread. ok is false if it has ended.
func readStat(id string) (s stat, ok bool) {
	b, err := os.ReadFile("/proc/" + id + "/stat")
	fields := bytes.Fields(b[bytes.LastIndexByte(b, ')')+1:]) // the name may have any character
	if err != nil || len(fields) < 20 {
		return stat{}, false
	}
	parent, err := strconv.Atoi(string(fields[1]))
	return stat{state: string(fields[0]), parent: parent, started: string(fields[19])}, err == nil
}

// Descendants returns the IDs of the descendants of a process.
func Descendants(pid int) (ids []int, err error) {
	all, err := descendantsOf(pid)
	for _, p := range all {
		ids = append(ids, p.pid)
	}
	return ids, err
}

// descendants returns the descendants of this process, parents before their children.
func descendants() ([]process, error) { return descendantsOf(os.Getpid()) }

func descendantsOf(pid int) ([]process, error) {
	if !listsChildren() {
		children, err := searchChildren()
		return walk(pid, children), err
	}
	// A process that ends meanwhile can hide its children, or a sibling. So walk until two results agree.
	const mostWalks = 4
	var all, earlier []process
	for i := 0; i < 2 || i < mostWalks && !slices.Equal(all, earlier); i++ {
		earlier, all = all, walk(pid, listedChildren)
	}
	return all, nil
}

// walk returns the descendants of a process, parents before their children.
func walk(root int, children func(parent int) []process) []process {
	all := children(root)
	for i := 0; i < len(all); i++ {
		all = append(all, children(all[i].pid)...)
	}
	return all
}

// listsChildren reports whether the kernel has CONFIG_PROC_CHILDREN, as those of most distributions have.
func listsChildren() bool {
	_, err := os.Stat("/proc/thread-self/children")
	return err == nil
}

// listedChildren returns the children that the kernel lists for the threads of a process.
func listedChildren(parent int) (children []process) {
	tasks := "/proc/" + strconv.Itoa(parent) + "/task/"
	threads, _ := os.ReadDir(tasks) // none if it has ended
	for _, thread := range threads {
		list, _ := os.ReadFile(tasks + thread.Name() + "/children")
		for id := range bytes.FieldsSeq(list) {
			if s, ok := readStat(string(id)); ok && s.parent == parent {
				children = append(children, process{number(string(id)), s.started})
			}
		}
	}
	return children
}

// searchChildren reads the status of every process on this computer, and returns a function that
// looks up the children of one. It is the fallback for kernels that do not list children.
func searchChildren() (func(parent int) []process, error) {
	entries, err := os.ReadDir("/proc")
	children := map[int][]process{}
	for _, e := range entries {
		if pid := number(e.Name()); pid > 0 {
			if s, ok := readStat(e.Name()); ok {
				children[s.parent] = append(children[s.parent], process{pid, s.started})
			}
		}
	}
	return func(parent int) []process {
		defer delete(children, parent) // reused IDs could form a cycle
		return children[parent]
	}, err
}

// signalEach sends a signal to the processes that still exist, and returns the last error.
func signalEach(all []process, s syscall.Signal) (failed error) {
	for _, p := range all {
		if err := p.signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
			failed = os.NewSyscallError("signal process "+strconv.Itoa(p.pid), err)
		}
	}
	return failed
}

func (p process) signal(s syscall.Signal) error {
	handle, err := os.FindProcess(p.pid) // stays with this process, even if its ID is used again
	if err != nil {
		return err
	}
	defer func() { _ = handle.Release() }()
	if now, _ := readStat(strconv.Itoa(p.pid)); now.started != p.started {
		return os.ErrProcessDone
	}
	return handle.Signal(s)
}

// Stopped reports whether a process that was sent SIGSTOP has no thread that can run. A thread in
// state D stops as soon as it leaves the kernel. It may be waiting in vfork for a stopped child.
func Stopped(pid int) bool {
	tasks := strconv.Itoa(pid) + "/task/"
	threads, _ := os.ReadDir("/proc/" + tasks) // none if it has ended
	for _, thread := range threads {
		if s, ok := readStat(tasks + thread.Name()); ok && !slices.Contains([]string{"T", "t", "Z", "X", "D"}, s.state) {
			return false
		}
	}
	return true
}

// UntilStopped calls check until it returns true or an error.
func UntilStopped(check func() (bool, error)) error {
	end := time.Now().Add(freezeTimeout)
	for wait := 100 * time.Microsecond; time.Now().Before(end); wait = min(2*wait, 20*time.Millisecond) {
		if ok, err := check(); ok || err != nil {
			return err
		}
		time.Sleep(wait)
	}
	return errors.New("some processes are still running " + freezeTimeout.String() + " after SIGSTOP")
}
