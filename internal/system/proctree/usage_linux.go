package proctree

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/system/keeper"
)

// CheckUsage returns an error if Sockets and Memory do not work on this system.
func CheckUsage() error {
	if _, ok := memoryOf(os.Getpid()); !ok || !hasProc() {
		return errors.New("cannot read socket and memory usage from /proc")
	}
	return nil
}

// processes returns the IDs of the processes, without the keeper.
func (t *Tree) processes() ([]int, error) {
	select {
	case <-t.done: // another process may have the same ID by now
		return nil, os.ErrProcessDone
	default:
	}
	all, err := keeper.Descendants(t.root)
	if !t.kept {
		all = append(all, t.root)
	}
	if err == nil && len(all) == 0 {
		err = os.ErrProcessDone
	}
	return all, err
}

// Memory returns the bytes that all processes have in RAM or swap, without mapped files and shared memory.
func (t *Tree) Memory() (sum uint64, err error) {
	all, err := t.processes()
	if err != nil {
		return 0, err
	}
	err = os.ErrProcessDone
	for _, pid := range all {
		if size, ok := memoryOf(pid); ok {
			sum, err = sum+size, nil
		}
	}
	return sum, err
}

// memoryOf reads /proc/PID/status. ok is false if the process has ended.
func memoryOf(pid int) (sum uint64, ok bool) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	for line := range strings.Lines(string(status)) {
		var name string
		var kB uint64
		if _, err := fmt.Sscan(line, &name, &kB); err == nil && (name == "RssAnon:" || name == "VmSwap:") {
			sum, ok = sum+kB<<10, true
		}
	}
	return sum, ok
}

// Sockets returns the number of open sockets. One that several processes share counts once.
func (t *Tree) Sockets() (uint64, error) {
	all, err := t.processes()
	if err != nil {
		return 0, err
	}
	sockets, ended := map[string]bool{}, true
	for _, pid := range all {
		dir := fmt.Sprintf("/proc/%d/fd/", pid)
		err := addSockets(sockets, dir)
		if errors.Is(err, fs.ErrPermission) {
			err = asOwner(dir, func() error { return addSockets(sockets, dir) })
		}
		_, runs := memoryOf(pid)
		if err != nil && runs {
			return 0, err
		}
		ended = ended && !runs
	}
	if ended {
		return 0, os.ErrProcessDone
	}
	return uint64(len(sockets)), nil
}

// addSockets adds the sockets in a directory of file descriptors to a set.
func addSockets(sockets map[string]bool, dir string) error {
	files, err := os.ReadDir(dir)
	for _, f := range files {
		target, err := os.Readlink(dir + f.Name())
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // it may have been closed
			return err
		}
		if strings.HasPrefix(target, "socket:") {
			sockets[target] = true
		}
	}
	return err
}

// asOwner calls read with the rights of the owner of a file. In a container, root lacks
// CAP_SYS_PTRACE, and so may not look into the processes of other users. But it may become such a
// user.
func asOwner(file string, read func() error) error {
	var owner unix.Stat_t
	if err := unix.Stat(file, &owner); err != nil {
		return err
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	become := func(user, group int) { _, _ = unix.Setfsgid(group), unix.Setfsuid(user) } // otherwise, read fails
	become(int(owner.Uid), int(owner.Gid))
	defer become(os.Geteuid(), os.Getegid())
	return read()
}
