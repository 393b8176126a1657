package proctree

import (
	"errors"
	"os"
	"os/exec"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/testkit/need"
)

// hoard opens 2 sockets that a child shares. Another child opens one more, and fills a variable with 20 MB.
const hoard = `echo; read; exec 3<>/dev/udp/127.0.0.1/9 4<>/dev/udp/127.0.0.1/9; sleep 600 &
	(exec 5<>/dev/udp/127.0.0.1/9; printf -v text %20000000s; echo; read); true`

func startHoard(t *testing.T, opt Options) script {
	t.Helper()
	need.Programs(t, "bash")
	need.Provided(t, CheckUsage())
	bash, err := exec.LookPath("bash")
	check(t, err)
	return shell(t, opt, "exec "+bash+" -c '"+hoard+"'")
}

// wantUsage waits for the next line of a script, and then checks its sockets and megabytes.
func (s script) wantUsage(t *testing.T, sockets, least, most uint64) {
	t.Helper()
	_, err := s.out.ReadString('\n')
	check(t, err)
	open, err := s.Sockets()
	check(t, err)
	memory, err := s.Memory()
	check(t, err)
	if open != sockets || memory < least*1e6 || memory > most*1e6 {
		t.Errorf("got %d sockets and %d bytes, want %d and %d to %d MB", open, memory, sockets, least, most)
	}
}

func TestUsage(t *testing.T) {
	t.Parallel()
	for _, opt := range []Options{{}, {Itself: itself}} {
		s := startHoard(t, opt)
		s.wantUsage(t, 0, 0, 5)
		s.proceed(t)
		s.wantUsage(t, 3, 20, 100)
		s.Close()
		if _, err := s.Sockets(); !errors.Is(err, os.ErrProcessDone) {
			t.Errorf("got the error %v after the end, want %v", err, os.ErrProcessDone)
		}
	}
}

// TestUsageOfAnotherUser reads another user's process without CAP_SYS_PTRACE, like root in a container.
func TestUsageOfAnotherUser(t *testing.T) {
	need.Root(t)
	s := startHoard(t, Options{Itself: itself, User: &User{ID: 65534, Group: 65534}})
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	header, all := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, [2]unix.CapUserData{}
	check(t, unix.Capget(&header, &all[0]))
	fewer := all
	fewer[0].Effective &^= 1 << unix.CAP_SYS_PTRACE
	check(t, unix.Capset(&header, &fewer[0]))
	defer func() { check(t, unix.Capset(&header, &all[0])) }()
	s.wantUsage(t, 0, 0, 5)
	s.proceed(t)
	s.wantUsage(t, 3, 20, 100)
}
