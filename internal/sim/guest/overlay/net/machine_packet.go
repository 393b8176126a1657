//go:build js || wasip1

// This file is added to Go's package net. It implements the reads and writes that take an address,
// such as those of UDP.

package net

import (
	"os"
	"syscall"
)

func (ffd *fakeNetFD) readFromInet4(p []byte, sa *syscall.SockaddrInet4) (int, error) {
	var from hostAddr
	n, err := ffd.receive(p, &from)
	sa.Addr, sa.Port = [4]byte(from[12:16]), from.port()
	return n, err
}

func (ffd *fakeNetFD) readFromInet6(p []byte, sa *syscall.SockaddrInet6) (int, error) {
	var from hostAddr
	n, err := ffd.receive(p, &from)
	sa.Addr, sa.Port = [16]byte(from[:16]), from.port()
	return n, err
}

func (ffd *fakeNetFD) readFrom(p []byte) (int, syscall.Sockaddr, error) {
	if ffd.fd.family == syscall.AF_UNIX {
		n, err := ffd.Read(p)
		return n, nil, err
	}
	if ffd.fd.family == syscall.AF_INET {
		var sa syscall.SockaddrInet4
		n, err := ffd.readFromInet4(p, &sa)
		return n, &sa, err
	}
	var sa syscall.SockaddrInet6
	n, err := ffd.readFromInet6(p, &sa)
	return n, &sa, err
}

func (ffd *fakeNetFD) writeToInet4(p []byte, sa *syscall.SockaddrInet4) (int, error) {
	to := toHost(sa.Addr[:], sa.Port)
	return ffd.send(p, &to)
}

func (ffd *fakeNetFD) writeToInet6(p []byte, sa *syscall.SockaddrInet6) (int, error) {
	to := toHost(sa.Addr[:], sa.Port)
	return ffd.send(p, &to)
}

func (ffd *fakeNetFD) writeTo(p []byte, sa syscall.Sockaddr) (int, error) {
	switch sa := sa.(type) {
	case *syscall.SockaddrInet4:
		return ffd.writeToInet4(p, sa)
	case *syscall.SockaddrInet6:
		return ffd.writeToInet6(p, sa)
	}
	return ffd.send(p, nil)
}

func (ffd *fakeNetFD) readMsg(p, _ []byte, _ int) (n, oobn, flags int, sa syscall.Sockaddr, err error) {
	n, sa, err = ffd.readFrom(p)
	return n, 0, 0, sa, err
}

func (ffd *fakeNetFD) readMsgInet4(p, _ []byte, _ int, sa *syscall.SockaddrInet4) (n, oobn, flags int, err error) {
	n, err = ffd.readFromInet4(p, sa)
	return n, 0, 0, err
}

func (ffd *fakeNetFD) readMsgInet6(p, _ []byte, _ int, sa *syscall.SockaddrInet6) (n, oobn, flags int, err error) {
	n, err = ffd.readFromInet6(p, sa)
	return n, 0, 0, err
}

func (ffd *fakeNetFD) writeMsg(p, oob []byte, sa syscall.Sockaddr) (n, oobn int, err error) {
	if len(oob) > 0 && ffd.fd.family == syscall.AF_UNIX { // files cannot be passed
		return 0, 0, os.NewSyscallError("sendmsg", syscall.ENOTSUP)
	}
	if len(oob) > 0 {
		syscall.MachineIgnores("sendmsg with a control message")
	}
	n, err = ffd.writeTo(p, sa)
	return n, 0, err
}

func (ffd *fakeNetFD) writeMsgInet4(p, oob []byte, sa *syscall.SockaddrInet4) (n, oobn int, err error) {
	if sa == nil {
		return ffd.writeMsg(p, oob, nil)
	}
	return ffd.writeMsg(p, oob, sa)
}

func (ffd *fakeNetFD) writeMsgInet6(p, oob []byte, sa *syscall.SockaddrInet6) (n, oobn int, err error) {
	if sa == nil {
		return ffd.writeMsg(p, oob, nil)
	}
	return ffd.writeMsg(p, oob, sa)
}
