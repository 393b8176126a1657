//go:build linux || darwin || freebsd || netbsd || openbsd

package term

import (
	"errors"
	"os"
	"os/exec"
	"runtime/debug"
	"syscall"
)

// crashMonitor is a shell script. It saves the modes of the terminal, says so on descriptor 3, and
// waits there for a crash report. Then it restores the modes, prints $1, and reads the rest of the
// report.
//
// It restores them only if the quit key is undefined. Our prompt turns that key off, so other modes
// belong to another job, and must stay.
const crashMonitor = `
found=$(stty -g) || exit
echo >&3
read -r line <&3
case $(LC_ALL=C stty -a) in *'quit = <undef>'*) stty "$found"; printf %s "$1" ;; esac
exec cat <&3 >/dev/null`

// restoreOnCrash starts a process that restores the terminal if this one crashes before stop is
// called. A panic in another goroutine, or a fatal error, runs none of our deferred calls.
//
// The modes must be back before this process exits, because shells such as bash adopt the modes
// that they find. So Go's runtime copies its crash report to a socket with tiny buffers, and blocks
// there until the monitor has done its work and reads the rest.
func (t *tty) restoreOnCrash() (stop func(), err error) {
	ours, theirs, err := tinySocketPair()
	if err != nil {
		return nil, err
	}
	defer func() { _ = ours.Close() }() // the runtime has a copy
	cmd := exec.Command("/bin/sh", "-c", crashMonitor, "sh", pasteOff)
	cmd.Stdin, cmd.Stdout, cmd.ExtraFiles = t.File, t.File, []*os.File{theirs}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // Ctrl-C must not reach it
	err = cmd.Start()
	_ = theirs.Close()
	if err != nil {
		return nil, err
	}
	stop = func() {
		_ = cmd.Process.Kill() // it may have exited
		_ = cmd.Wait()
		_ = debug.SetCrashOutput(nil, debug.CrashOptions{})
	}
	if _, err = ours.Read(make([]byte, 1)); err == nil { // the modes are saved
		err = debug.SetCrashOutput(ours, debug.CrashOptions{})
	}
	if err != nil {
		stop()
		return nil, err
	}
	return stop, nil
}

// tinySocketPair returns two connected sockets with the smallest buffers that the system allows.
func tinySocketPair() (a, b *os.File, err error) {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	fds, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err != nil {
		return nil, nil, err
	}
	for _, fd := range fds {
		syscall.CloseOnExec(fd)
		for _, buffer := range []int{syscall.SO_SNDBUF, syscall.SO_RCVBUF} {
			err = errors.Join(err, syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, buffer, 1))
		}
	}
	if err != nil {
		return nil, nil, errors.Join(err, syscall.Close(fds[0]), syscall.Close(fds[1]))
	}
	return os.NewFile(uintptr(fds[0]), "socket"), os.NewFile(uintptr(fds[1]), "socket"), nil
}
