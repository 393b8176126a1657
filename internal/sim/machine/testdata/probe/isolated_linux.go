//go:build !peerlab_native

package main

import (
	"net"
	"syscall"
	"unsafe"
)

// isolated returns a probe that runs only in a new network namespace, and brings up its loopback.
func isolated(probe func() string) func() string {
	return func() string {
		for _, i := range must(net.Interfaces()) {
			if i.Flags&net.FlagUp != 0 {
				panic("this probe needs a new network namespace")
			}
		}
		request := [40]byte{'l', 'o'} // struct ifreq
		*(*uint16)(unsafe.Pointer(&request[syscall.IFNAMSIZ])) = syscall.IFF_UP
		fd := must(syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM, 0))
		_, _, errno := syscall.Syscall(syscall.SYS_IOCTL, uintptr(fd), syscall.SIOCSIFFLAGS, uintptr(unsafe.Pointer(&request)))
		if errno != 0 {
			return "skip: no loopback in the namespace: " + errno.Error()
		}
		return probe()
	}
}

// mountSmallDisk puts a disk of 4 MiB on the working directory. Only an isolated probe may call it.
func mountSmallDisk() {
	dir := must(syscall.Getwd())
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4m"); err != nil {
		skip("no tmpfs in the namespace: " + err.Error())
	}
	must(0, syscall.Chdir(dir))
}
