package main

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// blocking returns the descriptor of a connection, and makes its calls block.
func blocking(c syscall.Conn) (fd int) {
	must(c.SyscallConn()).Control(func(f uintptr) { fd = int(f) })
	kept = append(kept, c)
	return must(fd, unix.SetNonblock(fd, false))
}

// kept keeps the garbage collector from closing connections.
var kept []any

func counted(n int, err error) string { return join(n, last(err)) + "," }

func init() {
	probes["linux_blocking_write"] = func() string {
		a, b := pair()
		sent, got := make([]byte, 8<<20), make(chan []byte)
		rand.NewChaCha8([32]byte{}).Read(sent)
		time.AfterFunc(5*ms, func() { got <- must(io.ReadAll(b)) })
		n, err := unix.Writev(blocking(a), [][]byte{sent[:300_000], sent[300_000:]})
		a.Close()
		return join(n, err, bytes.Equal(sent, <-got))
	}
	probes["linux_blocking_pipe"] = func() string {
		r, w, _ := os.Pipe()
		go io.Copy(io.Discard, r)
		return counted(unix.Write(blocking(w), make([]byte, 200_000)))
	}
	probes["linux_dont_wait"] = func() string {
		a, b := pair()
		fd, err := blocking(a), error(nil)
		for err == nil {
			_, err = unix.SendmsgN(fd, make([]byte, 1<<20), nil, nil, unix.MSG_DONTWAIT)
		}
		_, _, empty := unix.Recvfrom(fd, make([]byte, 1), unix.MSG_DONTWAIT)
		return join(err, empty, b.Close())
	}
	probes["linux_wait_all"] = func() string {
		a, b := pair()
		say(a, "ab")
		time.AfterFunc(5*ms, func() { say(a, "cde"); a.Close() })
		got := make([]byte, 4)
		read := func() (int, error) { n, _, err := unix.Recvfrom(blocking(b), got, unix.MSG_WAITALL); return n, err }
		return join(counted(read()), string(got), counted(read()), string(got))
	}
	probes["linux_socket_timeouts"] = func() string {
		a, b := pair()
		fd, l, limit := blocking(a), blocking(listen("unix", "socket").(syscall.Conn)), unix.NsecToTimeval(int64(20*ms))
		for _, name := range []int{unix.SO_RCVTIMEO, unix.SO_SNDTIMEO} {
			must(0, unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, name, &limit))
			must(0, unix.SetsockoptTimeval(l, unix.SOL_SOCKET, name, &limit))
		}
		accept := func() error { _, _, err := unix.Accept(l); return err }
		began := time.Now()
		out := join(counted(unix.Read(fd, make([]byte, 1))), time.Since(began) >= 10*ms,
			accept())
		n := must(unix.Write(fd, make([]byte, 32<<20)))
		return join(out, 0 < n && n < 32<<20, *must(unix.GetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO)),
			unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_RCVTIMEO, &unix.Timeval{Usec: 1e6}), b.Close())
	}
	probes["linux_poll"] = func() string {
		a, b := pair()
		r, w, _ := os.Pipe()
		poll := func(fd int, events int16, timeout int) string {
			entries := []unix.PollFd{{Fd: int32(fd), Events: events}, {Fd: -1}}
			return join(counted(unix.Poll(entries, timeout)), entries[0].Revents, "|")
		}
		out := join(poll(blocking(b), unix.POLLIN|unix.POLLOUT, 0), poll(blocking(r), unix.POLLIN, 5), poll(999, 0, -1))
		time.AfterFunc(5*ms, func() { a.Close() })
		out += poll(blocking(b), unix.POLLIN|unix.POLLRDHUP, -1)
		time.AfterFunc(5*ms, func() { w.Close() })
		return out + poll(blocking(r), unix.POLLIN, -1)
	}
}
