package main

import (
	"io"
	"math/rand/v2"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"
)

// WebAssembly lacks what these probes use.
func init() {
	probes["linux_writable_mapping"] = func() string {
		const both = syscall.PROT_READ | syscall.PROT_WRITE
		f := must(os.Create("mapped"))
		must(0, f.Truncate(2*page))
		all, second := must(mapFile(f, 0, 2*page, both, syscall.MAP_SHARED)), must(mapFile(f, page, page, both, syscall.MAP_SHARED))
		all[page] = 'a'
		atOnce := second[0]
		time.Sleep(5 * ms)
		second[0]++ // a copy of the world must not share this
		must(f.WriteAt([]byte("c"), page+1))
		all[page+2] = second[1] + 1
		must(0, syscall.Mprotect(all[page:], syscall.PROT_READ))
		all[0] = 'z'
		must(0, syscall.Munmap(all))
		must(0, syscall.Munmap(second))
		text := must(os.ReadFile("mapped"))
		return join(atOnce, text[0], string(text[page:page+3]), errOf(mapFile(must(os.Open("mapped")), 0, 1, both, syscall.MAP_SHARED)))
	}
	probes["linux_range_locks"] = func() (out string) {
		const getOFD, setOFD = 36, 37
		files, r := []*os.File{must(os.Create("lock")), must(os.Create("lock"))}, rand.New(rand.NewPCG(1, 2))
		for range 300 {
			lock := syscall.Flock_t{Type: int16(r.IntN(3)), Start: r.Int64N(8), Len: r.Int64N(6) - 2}
			command := []int{getOFD, setOFD, syscall.F_SETLK}[r.IntN(3)]
			if command == getOFD && lock.Type == syscall.F_UNLCK { // only newer kernels allow that
				continue
			}
			err := syscall.FcntlFlock(files[r.IntN(2)].Fd(), command, &lock)
			out += last(err)[:1] + join(lock.Type == syscall.F_UNLCK)[:1]
		}
		return out
	}
	probes["linux_peek"] = func() string {
		a, b := pair()
		say(a, "x")
		settle()
		n, _, err := syscall.Recvfrom(int(must(b.File()).Fd()), make([]byte, 9), syscall.MSG_PEEK)
		return join(n, err, hear(b))
	}
	probes["linux_dup"] = func() string {
		log := must(os.Create("log"))
		must(0, syscall.Dup3(int(log.Fd()), 2, 0))
		must(log.WriteString("a"))
		log.Close()
		print("b")
		l := listen("tcp", "127.0.0.1:0").(*net.TCPListener)
		again := must(net.FileListener(must(l.File())))
		l.Close()
		time.AfterFunc(5*ms, func() { say(must(net.Dial("tcp", again.Addr().String())), "x") })
		return join(string(must(os.ReadFile("log"))), hear(must(again.Accept())))
	}
	probes["linux_blocking_socket"] = func() string {
		l := listen("tcp", "127.0.0.1:0")
		time.AfterFunc(10*ms, func() { say(must(l.Accept()), "late") })
		fd, b := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)), make([]byte, 4)
		must(0, syscall.Connect(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: l.Addr().(*net.TCPAddr).Port}))
		return string(b[:must(syscall.Read(fd, b))])
	}
	probes["linux_messages"] = func() string {
		a, b := pair()
		must((&net.Buffers{[]byte("one "), []byte("two")}).WriteTo(a))
		a.Close()
		f := must(os.Create("copy"))
		must(io.Copy(f, b))
		c, got := udp("127.0.0.1:0"), make([]byte, 9)
		c.WriteMsgUDP([]byte("packet"), nil, c.LocalAddr().(*net.UDPAddr))
		n, more, _, from, err := c.ReadMsgUDP(got, make([]byte, 64))
		return join(string(must(os.ReadFile("copy"))), string(got[:n]), more, from.IP, err)
	}
	probes["linux_wrong_arguments"] = func() string {
		f := must(os.Create("file"))
		_, _, address := syscall.Syscall(syscall.SYS_WRITE, f.Fd(), 8, 1)
		_, _, descriptor := syscall.Syscall(syscall.SYS_READ, 999, uintptr(unsafe.Pointer(new(int))), 1)
		_, _, call := syscall.Syscall(9999, 0, 0, 0)
		return join(address, descriptor, call, errOf(os.Stat("")), syscall.Listen(int(f.Fd()), 1), last(os.Chdir("file")))
	}
}
