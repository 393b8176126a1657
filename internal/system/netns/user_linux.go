package netns

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// enteredBy names an environment variable. Enter sets it to its own process ID for the process that
// it starts in a user namespace, so that the new process knows that it is inside.
const enteredBy = "PEERLAB_ENTERED_BY"

// Enter gives an ordinary user the privileges to create network namespaces. A running Go program
// cannot change its user namespace, so Enter runs this program again in a new one, with the same
// arguments. When that has exited, Enter returns done, and the caller must exit with the code. In
// that second process, and for root, done is false, and the caller carries on.
//
// The second process keeps the user's ID, files and network. Set prompt if the program reads
// commands from the terminal, so that Ctrl-C does not reach it twice.
func Enter(prompt bool) (code int, done bool, err error) {
	switch {
	case os.Geteuid() == 0:
		return 0, false, nil
	case os.Getenv(enteredBy) == strconv.Itoa(os.Getppid()):
		if err := errors.Join(os.Unsetenv(enteredBy), mountPrivateRunDir()); err != nil {
			return 0, false, forbidden(err)
		}
		return 0, false, nil
	}
	self, err := os.Executable()
	if err != nil {
		return 0, false, err
	}
	cmd := &exec.Cmd{
		Path: self, Args: os.Args, Env: append(os.Environ(), enteredBy+"="+strconv.Itoa(os.Getpid())),
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr,
		SysProcAttr: &syscall.SysProcAttr{
			Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}},
			AmbientCaps: []uintptr{unix.CAP_SYS_ADMIN, unix.CAP_NET_ADMIN, unix.CAP_NET_RAW, unix.CAP_NET_BIND_SERVICE},
			Pdeathsig:   syscall.SIGKILL,
		},
	}
	code, err = runInPlace(cmd, prompt)
	return code, err == nil, err
}

// forbidden explains why a user namespace could not be created or used.
func forbidden(err error) error {
	return &MissingError{
		What: "root or a user namespace", Err: err,
		Helps: "use sudo, or allow user namespaces with sysctl: kernel.unprivileged_userns_clone must be 1, " +
			"user.max_user_namespaces above 0, and kernel.apparmor_restrict_unprivileged_userns 0; " +
			"a container also needs a seccomp profile that allows them",
	}
}

// runInPlace runs a command in place of this process: it forwards signals, and exits the same way.
func runInPlace(cmd *exec.Cmd, prompt bool) (code int, err error) {
	runtime.LockOSThread() // Pdeathsig is sent when this thread ends
	defer runtime.UnlockOSThread()
	signals := make(chan os.Signal, 8)
	for _, s := range []os.Signal{syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP, syscall.SIGQUIT} {
		if !signal.Ignored(s) {
			signal.Notify(signals, s)
		}
	}
	defer signal.Stop(signals)
	if err := cmd.Start(); err != nil {
		return 0, forbidden(err)
	}
	signal.Ignore(syscall.SIGTSTP) // the command decides whether Ctrl-Z stops it
	var status syscall.WaitStatus
	ended := make(chan error)
	go func() { ended <- wait(cmd.Process.Pid, &status) }()
	for {
		select {
		case s := <-signals:
			// A terminal sends Ctrl-C to both processes, and a prompt would act on it twice.
			if s != syscall.SIGINT || !prompt || !inForeground() {
				_ = cmd.Process.Signal(s) // fails only if the process has ended
			}
		case err := <-ended:
			if err != nil || !status.Signaled() {
				return status.ExitStatus(), err
			}
			signal.Stop(signals)
			// The command was killed by a signal, so die of the same one.
			_ = unix.Tgkill(os.Getpid(), unix.Gettid(), status.Signal()) // if that fails, the code tells
			return 128 + int(status.Signal()), nil
		}
	}
}

// wait waits until a child process ends. Whenever Ctrl-Z stops the child, it stops this process, too.
func wait(pid int, status *syscall.WaitStatus) error {
	for {
		_, err := syscall.Wait4(pid, status, syscall.WUNTRACED, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil || !status.Stopped():
			return err
		case status.StopSignal() == syscall.SIGTSTP:
			_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP) // a process may always signal itself
		}
	}
}

// inForeground reports whether the terminal of the standard input sends its signals to this process.
func inForeground() bool {
	group, err := unix.IoctlGetInt(0, unix.TIOCGPGRP)
	return err == nil && group == unix.Getpgrp()
}

// privileged reports whether this process is root, or has the rights that Enter gives.
func privileged() bool {
	has, err := unix.PrctlRetInt(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_IS_SET, unix.CAP_SYS_ADMIN, 0, 0)
	return os.Geteuid() == 0 || err == nil && has == 1
}

// mountPrivateRunDir covers /var/run with a directory in which this user may store the names of namespaces.
// The other entries stay visible, because DNS and the user's session may need them.
func mountPrivateRunDir() error {
	dir := filepath.Dir(namesDir)
	old, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer old.Close()
	entries, err := old.ReadDir(0)
	if err != nil {
		return err
	}
	if err := unix.Mount("tmpfs", dir, "tmpfs", 0, "mode=755"); err != nil {
		return fmt.Errorf("mount %s: %w", dir, err)
	}
	for _, e := range entries {
		if to := filepath.Join(dir, e.Name()); to != namesDir {
			// An entry may be gone by now, and a lab needs none of them.
			_ = bindMount(fmt.Sprintf("/proc/self/fd/%d/%s", old.Fd(), e.Name()), to, e.Type())
		}
	}
	return nil
}

// bindMount makes a file or directory appear at a second path. It copies a symbolic link instead.
func bindMount(from, to string, kind fs.FileMode) (err error) {
	switch kind {
	case fs.ModeSymlink:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case fs.ModeDir:
		err = os.Mkdir(to, 0o700)
	default:
		err = os.WriteFile(to, nil, 0o600)
	}
	if err != nil {
		return err
	}
	return unix.Mount(from, to, "", unix.MS_BIND|unix.MS_REC, "")
}
