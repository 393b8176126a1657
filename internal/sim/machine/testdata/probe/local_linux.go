package main

import (
	"io"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"
)

func init() {
	// A Unix socket does not wait for room in the backlog, so that must be as large as on Linux.
	probes["linux_unix_burst"] = func() string {
		l := must(net.Listen("unix", "server"))
		defer l.Close()
		for i := range 300 {
			c, err := net.Dial("unix", "server")
			if err != nil {
				return join(i, last(err))
			}
			defer c.Close()
		}
		return "ok"
	}
	// Goroutines that always have something to read must not hold up the network.
	probes["linux_unix_chatter"] = func() string {
		l := must(net.Listen("unix", "server"))
		client, server := must(net.Dial("unix", "server")), must(l.Accept())
		go io.Copy(server, server)
		var arrived atomic.Bool
		a, b := pair()
		go func() { b.Read(make([]byte, 1)); arrived.Store(true) }()
		a.Write([]byte("x"))
		for b, tries := []byte("x"), 0; !arrived.Load() && tries < 100_000; tries++ {
			client.Write(b)
			client.Read(b)
		}
		return join(arrived.Load())
	}
	probes["linux_fifo_in_both_directions"] = func() string {
		must(0, syscall.Mkfifo("fifo", 0o600))
		f, b := must(os.OpenFile("fifo", os.O_RDWR|syscall.O_NONBLOCK, 0)), make([]byte, 9)
		time.AfterFunc(5*ms, func() { f.WriteString("late") })
		reads := 0
		must(0, must(f.SyscallConn()).Read(func(fd uintptr) bool {
			reads++
			_, err := syscall.Read(int(fd), b)
			return err == nil
		}))
		return join(reads <= 2, string(b[:4]))
	}
}
