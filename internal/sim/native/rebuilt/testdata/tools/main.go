// Tools has small programs for the tests of package native. The first argument selects one.
package main

import (
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
	"time"
	"unsafe"
)

func main() {
	map[string]func(){
		"msync": msync, "show": show, "escape": escape, "lack": lack, "work": work, "race": race, "loop": loop, "panic": crash,
		"append": appendMapped, "scatter": scatter, "features": features, "block": block,
		"addresses": addresses, "dirty": dirty, "overflow": overflow, "jump": jump, "grow": grow, "tick": tick, "heap": heap,
		"protect": protect, "much": mapMuch, "remap": remap, "stray": stray, "vsyscall": func() { fmt.Println(oldTime()) },
	}[os.Args[1]]()
}

// raw has an instruction SYSCALL of its own.
//
//go:uintptrescapes
func raw(trap, a, b, c uintptr) int

// oldTime reads the clock through the page vsyscall.
func oldTime() int

// escape tries to open and to remove a real file, and to connect to a real port on loopback.
func escape() {
	path, _ := syscall.BytePtrFromString(os.Args[2])
	port, _ := strconv.Atoi(os.Args[3])
	addr := [16]byte{syscall.AF_INET, 0, byte(port >> 8), byte(port), 127, 0, 0, 1}
	fd := uintptr(raw(syscall.SYS_SOCKET, syscall.AF_INET, syscall.SOCK_STREAM, 0))
	fmt.Println(syscall.Errno(-raw(syscall.SYS_OPEN, uintptr(unsafe.Pointer(path)), syscall.O_RDWR|syscall.O_TRUNC, 0)))
	fmt.Println(syscall.Errno(-raw(syscall.SYS_UNLINK, uintptr(unsafe.Pointer(path)), 0, 0)))
	fmt.Println(syscall.Errno(-raw(syscall.SYS_CONNECT, fd, uintptr(unsafe.Pointer(&addr)), uintptr(len(addr)))))
}

// msync changes two pages of a file after a second, and syncs the second page, or everything.
func msync() {
	f, _ := os.Create("pages")
	f.Truncate(8192)
	f.Sync()
	b, _ := syscall.Mmap(int(f.Fd()), 0, 8192, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	time.Sleep(time.Second)
	b[0], b[4096] = 1, 2
	if os.Args[2] == "sync" {
		syscall.Sync()
	}
	_, _, errno := syscall.Syscall(syscall.SYS_MSYNC, uintptr(unsafe.Pointer(&b[4096])), 1, syscall.MS_SYNC)
	fmt.Println(errno)
}

// appendMapped fills a mapped file, and syncs it after each page. Then it writes to a read-only mapping.
func appendMapped() {
	const size = 1000 * 4096
	f, _ := os.Create("log")
	f.Truncate(size)
	b, _ := syscall.Mmap(int(f.Fd()), 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	for i := 0; i < size; i += 4096 {
		b[i] = 1
		f.Sync()
	}
	time.Sleep(time.Minute)
	syscall.Mprotect(b, syscall.PROT_READ)
	b[size-1] = 1
}

// scatter adds to bytes all over a large mapped file, twice. After a second, it prints their sum in the file.
func scatter() {
	const size, step = 1 << 30, 1 << 19
	f, _ := os.Create("table")
	f.Truncate(size)
	b, _ := syscall.Mmap(int(f.Fd()), 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	for i := 0; i < 2*size; i += step {
		b[i%size]++
	}
	time.Sleep(time.Second)
	sum, one := 0, []byte{0}
	for i := int64(0); i < size; i += step {
		f.ReadAt(one, i)
		sum += int(one[0])
	}
	fmt.Println(sum)
	time.Sleep(2 * time.Hour)
}

func show() {
	b, _ := os.ReadFile("pages")
	fmt.Println(b[0], b[4096])
}

func lack() { fmt.Println(syscall.Errno(-raw(syscall.SYS_FANOTIFY_INIT, 0, 0, 0))) }

// features asks for things that machines lack. Some calls fail, and others go on without them.
func features() {
	fd, _ := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM, 0)
	to := &syscall.SockaddrInet4{Addr: [4]byte{10, 0, 0, 2}, Port: 9}
	fmt.Println(syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_MARK, 1))
	fmt.Println(syscall.SetsockoptInt(fd, syscall.SOL_IP, 999, 1))
	fmt.Println(syscall.Errno(-raw(syscall.SYS_IOCTL, uintptr(fd), syscall.SIOCGIFMAP, 0)))
	fmt.Println(syscall.Sendmsg(fd, []byte("x"), syscall.UnixRights(0), to, syscall.MSG_MORE))
	fmt.Println(syscall.SetsockoptInt(fd, syscall.SOL_IP, syscall.IP_MTU_DISCOVER, syscall.IP_PMTUDISC_DO))
	fmt.Println(syscall.Sendto(fd, make([]byte, 1472), 0, to))
	fmt.Println(syscall.Sendto(fd, make([]byte, 1473), 0, to))
	var limit syscall.Rlimit
	syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit)
	for _, limit.Cur = range []uint64{1<<64 - 1, 2 << 30} {
		fmt.Println(syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit))
	}
}

// block waits in a call for a packet, and prints whether it notices that at once.
func block() {
	fd, _ := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM, 0)
	addr, sent := &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}, Port: 7}, time.Time{}
	syscall.Bind(fd, addr)
	time.AfterFunc(time.Hour/2, func() { sent = time.Now(); syscall.Sendto(fd, []byte("x"), 0, addr) })
	syscall.Read(fd, make([]byte, 1))
	fmt.Println(time.Since(sent) < 100*time.Microsecond)
}

// work prints what depends on the order of goroutines, on maps, on random numbers and on the clock.
func work() {
	l, _ := net.Listen("tcp", ":1")
	f, _ := os.Create("file")
	var mu sync.Mutex
	last := map[*[]byte]int{}
	for id := range 4 {
		out, _ := net.Dial("tcp", "127.0.0.1:1")
		in, _ := l.Accept()
		go io.Copy(in, in)
		go func() {
			for range 100 {
				garbage := make([]byte, 1+rand.IntN(100<<10))
				out.Write(garbage[:1])
				out.Read(garbage)
				mu.Lock()
				last[&garbage] = id
				for other, by := range last {
					fmt.Println(id, by, len(*other), time.Now().UnixNano())
					if len(last) > 20 {
						delete(last, other)
					}
					break
				}
				mu.Unlock()
				f.Sync()
			}
		}()
	}
	select {}
}

var count int

func first()  { count++ }
func second() { count++ }

func race() {
	go first()
	go second()
	time.Sleep(time.Second)
}

func loop() {
	fmt.Println("looping")
	for {
		count++
	}
}

func crash() { *(*int)(nil) = 1 }
