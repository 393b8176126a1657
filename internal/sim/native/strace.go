//go:build linux && amd64

package native

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// This file shows system calls much as "strace -y" does. It only reads, so it cannot change a run.

// callsBySignature lists calls by the formats of their arguments, each of which is a letter:
//
//	i  int         l  long        x  hexadecimal   o  octal     k  signal   t  timespec
//	f  descriptor  s  string      e  argv          p  flags of open         c  command of fcntl
//	d  family      a  sockaddr    b  buffer        v  iovecs    m  msghdr
//
// The size of a, b and v is in the next argument. Upper case means that the call fills the argument.
var callsBySignature = map[string]string{
	"":  "getpid getppid gettid getuid geteuid getgid getegid getpgrp setsid fork vfork sync pause sched_yield rt_sigreturn",
	"i": "exit exit_group alarm epoll_create", "x": "brk pipe uname sysinfo time set_tid_address epoll_create1",
	"o": "umask", "ix": "clock_gettime getrusage getrlimit eventfd2", "xx": "pipe2 gettimeofday sigaltstack",
	"tx": "nanosleep", "iitx": "clock_nanosleep", "xiitxx": "futex", "sex": "execve", "ixxx": "wait4 rt_sigprocmask",
	"ik": "kill tkill", "iik": "tgkill", "kxx": "rt_sigaction", "iixx": "prlimit64",
	"xlxxfl": "mmap", "xl": "munmap set_robust_list", "xlx": "mprotect madvise msync getrandom",

	"f": "close dup fsync fdatasync syncfs fchdir", "ff": "dup2", "ffx": "dup3", "fcx": "fcntl", "fxx": "ioctl",
	"fx": "fstat fstatfs", "fl": "ftruncate", "fli": "lseek", "fo": "fchmod", "fxll": "fallocate", "fxl": "getdents64",
	"fllx": "sync_file_range fadvise64", "ffxl": "sendfile", "fxfxlx": "splice copy_file_range",
	"fBl": "read", "fBll": "pread64", "fVi": "readv", "fVil": "preadv preadv2",
	"fbl": "write", "fbll": "pwrite64", "fvi": "writev", "fvil": "pwritev pwritev2",

	"s": "unlink rmdir chdir", "so": "mkdir chmod creat access mknod", "sx": "stat lstat statfs utime utimes memfd_create",
	"ss": "rename link symlink", "sl": "truncate", "sii": "chown lchown", "sBl": "readlink", "Bl": "getcwd",
	"spo": "open", "fspo": "openat", "fso": "mkdirat fchmodat faccessat faccessat2 mknodat", "fsBl": "readlinkat",
	"fsx": "unlinkat inotify_add_watch", "fsxx": "newfstatat utimensat", "fsxxx": "statx", "fsiix": "fchownat",
	"fsfs": "renameat", "fsfsx": "renameat2 linkat", "sfs": "symlinkat",

	"dxi": "socket", "dxix": "socketpair", "fai": "bind connect", "fi": "listen shutdown flock",
	"fAx": "accept getsockname getpeername", "fAxx": "accept4", "fiibi": "setsockopt", "fiixx": "getsockopt",
	"fblxai": "sendto", "fBlxAx": "recvfrom", "fmx": "sendmsg", "fMx": "recvmsg", "fmix": "sendmmsg",
	"xii": "poll", "xitx": "ppoll", "ixxxx": "select", "ixxxtx": "pselect6",
	"fifx": "epoll_ctl", "fxii": "epoll_wait epoll_pwait",
}

var signatures = sync.OnceValue(func() map[string]string {
	byName := map[string]string{}
	for signature, names := range callsBySignature {
		for name := range strings.FieldsSeq(names) {
			byName[name] = signature
		}
	}
	return byName
})

// These limit the bytes of a buffer, and the strings of an argv, that are shown.
const shownBytes, shownStrings = 96, 32

// CallText is the text of a system call. It has no control characters.
type CallText struct {
	p               *Process
	name, signature string
	args            Args
	texts           []string // of args
}

// NewCallText formats a call before it runs, because a call such as execve destroys its arguments.
func (p *Process) NewCallText(trap uint64, a Args) *CallText {
	name := CallName(trap)
	signature, known := signatures()[name]
	if !known {
		signature = "xxxxxx"
	}
	c := &CallText{p: p, name: name, signature: signature, args: a, texts: make([]string, len(signature))}
	for i := range c.texts {
		c.texts[i] = fmt.Sprintf("%#x", a[i]) // stays for an invalid address
		_ = Try(func() { c.texts[i] = c.input(i) })
	}
	return c
}

func (c *CallText) String() string { return c.name + "(" + strings.Join(c.texts, ", ") + ")" }

// Finished returns the text of a call that has just returned.
func (c *CallText) Finished(result int64) string {
	const maxErrno = 4095
	switch errno := unix.Errno(-result); {
	case c.name == "exit" || c.name == "exit_group":
		return c.String() + " = ?"
	case 0 < errno && errno <= maxErrno && unix.ErrnoName(errno) == "":
		return c.String() + " = ? ERESTARTSYS (interrupted by a signal)"
	case 0 < errno && errno <= maxErrno:
		return fmt.Sprintf("%s = -1 %s (%v)", c, unix.ErrnoName(errno), errno)
	case c.name == "mmap" || c.name == "brk":
		return fmt.Sprintf("%s = %#x", c, result)
	}
	for i := range c.texts {
		_ = Try(func() { c.texts[i] = c.output(i, uint64(result)) })
	}
	return fmt.Sprintf("%s = %d", c, result)
}

func (c *CallText) input(i int) string {
	switch p, value := c.p, c.args[i]; c.signature[i] {
	case 'i':
		return fmt.Sprint(int32(value))
	case 'l':
		return fmt.Sprint(int64(value))
	case 'o':
		return fmt.Sprintf("%#o", uint16(value))
	case 'k':
		return cmp.Or(unix.SignalName(unix.Signal(value)), c.texts[i])
	case 't':
		return time.Duration(unix.TimespecToNsec(Load[unix.Timespec](p, value))).String()
	case 'f':
		return c.descriptor(int32(value))
	case 's':
		return strconv.Quote(p.ReadPath(value))
	case 'e':
		return c.argv(value)
	case 'p':
		access, others := value&unix.O_ACCMODE, uint64(uint32(value))&^unix.O_ACCMODE
		return strings.TrimSuffix(openFlagNames.of(access)+"|"+openFlagNames.ofBits(others), "|")
	case 'c':
		return fcntlNames.of(value)
	case 'd':
		return familyNames.of(value)
	case 'a':
		return c.address(value, uint32(c.args[i+1]))
	case 'b':
		return c.data(iovecs{{value, c.args[i+1]}}, maxTransfer)
	case 'v':
		return c.data(p.readIovecs(value, c.args[i+1]), maxTransfer)
	case 'm':
		return c.message(value, maxTransfer)
	}
	return c.texts[i]
}

func (c *CallText) output(i int, result uint64) string {
	switch p, at := c.p, c.args[i]; c.signature[i] {
	case 'A':
		return c.address(at, Load[uint32](p, c.args[i+1]))
	case 'B':
		return c.data(iovecs{{at, c.args[i+1]}}, result)
	case 'V':
		return c.data(p.readIovecs(at, c.args[i+1]), result)
	case 'M':
		return c.message(at, result)
	}
	return c.texts[i]
}

func (c *CallText) descriptor(fd int32) string {
	if fd == unix.AT_FDCWD {
		return "AT_FDCWD"
	}
	if handle, isOpen := c.p.handles[fd]; isOpen {
		if f := c.p.File(handle); f != nil && f.Path() != "" {
			quoted := strconv.Quote(f.Path())
			return fmt.Sprintf("%d<%s>", fd, quoted[1:len(quoted)-1])
		}
	}
	return fmt.Sprint(fd)
}

func (c *CallText) argv(at uint64) string {
	var all []string
	for ; Load[uint64](c.p, at) != 0; at += 8 {
		if len(all) == shownStrings {
			return fmt.Sprintf("%q...", all)
		}
		all = append(all, c.p.ReadPath(Load[uint64](c.p, at)))
	}
	return fmt.Sprintf("%q", all)
}

// data quotes the start of some buffers, of which at most size bytes are in use.
func (c *CallText) data(buffers iovecs, size uint64) string {
	size = min(size, buffers.size())
	text := strconv.QuoteToASCII(string(c.p.gather(buffers, make([]byte, min(size, shownBytes)))))
	if size > shownBytes {
		text += "..."
	}
	return text
}

func (c *CallText) address(at uint64, size uint32) string {
	if at == 0 {
		return "NULL"
	}
	var b [unix.SizeofSockaddrUnix]byte
	c.p.Peek(at, b[:min(int(size), len(b))])
	switch b[0] {
	case unix.AF_INET, unix.AF_INET6:
		return decodeAddr([unix.SizeofSockaddrInet6]byte(b[:])).String()
	case unix.AF_UNIX: // an abstract name begins with a zero
		return strconv.Quote(string(b[2:3]) + unix.ByteSliceToString(b[3:]))
	}
	return familyNames.of(uint64(b[0]))
}

func (c *CallText) message(at, size uint64) string {
	m := Load[struct{ name, nameSize, buffers, count uint64 }](c.p, at)
	return "{" + c.address(m.name, uint32(m.nameSize)) + ", " + c.data(c.p.readIovecs(m.buffers, m.count), size) + "}"
}
