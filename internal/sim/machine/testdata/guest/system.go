package main

import (
	"os"
	"os/exec"
	"os/user"
	"syscall"
)

// lock waits for a lock in each way, and keeps them.
func lock() {
	f := must(os.Create("lock"))
	lk := syscall.Flock_t{Type: syscall.F_WRLCK}
	must(0, syscall.FcntlFlock(f.Fd(), syscall.F_GETLK, &lk))
	say("process %d finds the lock of %d", os.Getpid(), lk.Pid)
	must(0, syscall.Flock(int(f.Fd()), syscall.LOCK_EX))
	must(0, syscall.FcntlFlock(f.Fd(), syscall.F_SETLKW, &syscall.Flock_t{Type: syscall.F_WRLCK}))
	say("process %d has the locks", os.Getpid())
	idle()
	must(0, f.Close())
}

// system does what only ends in this way on a machine.
func system() {
	must(0, os.WriteFile("/dev/stdout", []byte("out\n"), 0o600))
	must(0, os.WriteFile("/dev/stderr", []byte("err\n"), 0o600))
	say("%s", must(user.Current()).Username)
	say("%v", exec.Command("ls").Run())
	say("%v", exec.Command("/bin/ls").Run())
	say("%v", syscall.Kill(os.Getpid()+1, 0))
	say("%v", syscall.Kill(os.Getpid(), syscall.SIGTERM))
}
