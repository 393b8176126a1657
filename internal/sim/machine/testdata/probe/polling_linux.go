package main

import (
	"io"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// These probes sleep, so that a copy of the world is made while their descriptors hold something.
func init() {
	probes["linux_epoll"] = func() string {
		ep, counter := must(unix.EpollCreate1(0)), must(unix.Eventfd(1, 0))
		must(0, unix.EpollCtl(ep, unix.EPOLL_CTL_ADD, counter, &unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLET}))
		wait := func(timeout int) string { return counted(unix.EpollWait(ep, make([]unix.EpollEvent, 2), timeout)) }
		time.Sleep(5 * ms)
		out := join(wait(0), wait(1))
		time.AfterFunc(5*ms, func() { unix.Write(counter, []byte{2, 7: 0}) })
		count := make([]byte, 8)
		return join(out, wait(-1), counted(unix.Read(counter, count)), count)
	}
	probes["linux_timerfd"] = func() string {
		fd := must(unix.TimerfdCreate(unix.CLOCK_MONOTONIC, unix.TFD_NONBLOCK))
		must(0, unix.TimerfdSettime(fd, 0, &unix.ItimerSpec{Value: unix.NsecToTimespec(int64(5 * ms))}, nil))
		count := make([]byte, 8)
		return join(counted(os.NewFile(uintptr(fd), "timer").Read(count)), count)
	}
	probes["linux_passed_descriptor"] = func() string {
		ends := must(unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET, 0))
		r, w, _ := os.Pipe()
		w.WriteString("passed")
		must(0, unix.Sendmsg(ends[0], []byte("x"), unix.UnixRights(int(r.Fd())), nil, 0))
		r.Close()
		w.Close()
		time.Sleep(5 * ms)
		control := make([]byte, unix.CmsgSpace(4))
		_, _, _, _, err := unix.Recvmsg(ends[1], make([]byte, 9), control, 0)
		fds := must(unix.ParseUnixRights(&must(unix.ParseSocketControlMessage(control))[0]))
		return join(err, string(must(io.ReadAll(os.NewFile(uintptr(fds[0]), "pipe")))))
	}
	probes["linux_inotify"] = func() string {
		fd := must(unix.InotifyInit1(unix.IN_NONBLOCK))
		must(unix.InotifyAddWatch(fd, ".", unix.IN_CREATE))
		time.AfterFunc(5*ms, func() { os.Mkdir("new", 0o700) })
		event := make([]byte, 99)
		return join(event[:must(os.NewFile(uintptr(fd), "inotify").Read(event))])
	}
	probes["linux_copies"] = func() string {
		must(0, os.WriteFile("file", make([]byte, 1<<20), 0o600))
		a, b := pair()
		c, d := pair()
		go func() { io.Copy(a, must(os.Open("file"))); a.Close() }() // sendfile
		go func() { io.Copy(c, b); c.Close() }()                     // splice
		spliced := must(io.Copy(must(os.Create("spliced")), d))
		return join(spliced, must(io.Copy(must(os.Create("copy")), must(os.Open("spliced")))))
	}
}
