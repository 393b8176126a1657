package main

import (
	"io"
	"os"
	"strings"
	"syscall"
	"time"
)

func init() {
	probes["permissions"] = permissions
	probes["flock"] = flock
	probes["fcntl_locks"] = fcntlLocks
	probes["pipe"] = pipe
	probes["devices"] = devices
}

func modeOf(path string) os.FileMode { return must(os.Stat(path)).Mode() }

func permissions() string {
	syscall.Umask(0o022)
	must(0, os.WriteFile("file", nil, 0o666))
	must(0, os.MkdirAll("a/b", 0o700))
	made := join(modeOf("file"), modeOf("a"), modeOf("a/b"))
	must(0, os.Chmod("file", 0o400))
	must(0, must(os.Open("a")).Chmod(0o751|os.ModeSticky))
	old := syscall.Umask(0o007)
	root := must(os.OpenRoot("a"))
	must(0, root.Mkdir("c", 0o777))
	must(0, root.Chmod("b", 0o755))
	owner := must(os.Stat("file")).Sys().(*syscall.Stat_t).Uid
	return join(made, old, modeOf("file"), modeOf("a"), modeOf("a/b"), modeOf("a/c"),
		int(owner) == os.Getuid(), last(os.Chmod("missing", 0)))
}

// waits reports whether wait returns only after release.
func waits(wait, release func() error) string {
	done := make(chan error, 1)
	go func() { done <- wait() }()
	time.Sleep(30 * ms)
	early := len(done)
	return join("early", early, last(release()), last(<-done))
}

func flock() string {
	const sh, ex, un, nb = syscall.LOCK_SH, syscall.LOCK_EX, syscall.LOCK_UN, syscall.LOCK_NB
	a, b := must(os.Create("lock")), must(os.Open("lock"))
	lock := func(f *os.File, how int) error { return syscall.Flock(int(f.Fd()), how) }
	try := func(f *os.File, how int) string { return last(lock(f, how|nb)) + "," }
	return join(try(a, sh), try(b, sh), try(a, ex), try(b, ex), try(a, sh), try(b, un), try(a, ex), try(a, ex), try(a, 0),
		waits(func() error { return lock(b, ex) }, a.Close), try(a, ex))
}

func fcntlLocks() string {
	const getOFD, setOFD, waitOFD = 36, 37, 38
	const read, write, none = syscall.F_RDLCK, syscall.F_WRLCK, syscall.F_UNLCK
	a, b, c := must(os.Create("lock")), must(os.Create("lock")), must(os.Open("lock"))
	try := func(f *os.File, cmd int, typ int16) string {
		lk := syscall.Flock_t{Type: typ}
		err := syscall.FcntlFlock(f.Fd(), cmd, &lk)
		return join(last(err), lk.Type, min(lk.Pid, 0), int(lk.Pid) == os.Getpid()) + ","
	}
	wait := func() error { return syscall.FcntlFlock(b.Fd(), waitOFD, &syscall.Flock_t{Type: write}) }
	return join(
		try(a, syscall.F_SETLK, write), try(b, syscall.F_SETLKW, write), try(b, syscall.F_GETLK, write),
		try(c, syscall.F_SETLK, write), try(b, setOFD, read), try(b, getOFD, read),
		last(syscall.Flock(int(c.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)), last(c.Close()), // ends the lock of the process
		try(a, setOFD, read), try(b, setOFD, read), try(b, setOFD, write), try(b, syscall.F_GETLK, write), try(b, setOFD, none),
		waits(wait, a.Close), try(b, setOFD, 7))
}

func pipe() string {
	r, w, err := os.Pipe()
	must(0, err)
	must(0, r.SetReadDeadline(time.Now().Add(10*ms)))
	empty := errOf(r.Read(make([]byte, 1)))
	must(0, r.SetReadDeadline(time.Time{}))
	text := strings.Repeat("0123456789", 30_000)
	go func() {
		must(w.WriteString(text))
		time.Sleep(10 * ms)
		must(0, w.Close())
	}()
	same := string(must(io.ReadAll(r))) == text
	r2, w2, err := os.Pipe()
	must(0, err)
	return join(empty, same, must(r.Stat()).Mode(), errOf(r.Seek(0, io.SeekStart)), last(r.Sync()), errOf(r.WriteString("x")),
		waits(func() error { _, err := w2.WriteString(text); return err }, r2.Close))
}

func devices() string {
	b := []byte("abcdefgh")
	must(io.ReadFull(must(os.Open("/dev/zero")), b))
	zero := string(b)
	must(io.ReadFull(must(os.Open("/dev/urandom")), b))
	return join(last(os.WriteFile(os.DevNull, b, 0o600)), must(os.ReadFile(os.DevNull)), modeOf(os.DevNull), []byte(zero), string(b) != zero)
}
