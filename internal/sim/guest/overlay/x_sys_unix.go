//go:build wasip1

// This file is added to golang.org/x/sys/unix, which is empty for wasip1. It has what common libraries
// need, mostly from our package syscall.

package unix

import "syscall"

const (
	EACCES        = syscall.EACCES
	EADDRINUSE    = syscall.EADDRINUSE
	EADDRNOTAVAIL = syscall.EADDRNOTAVAIL
	EAGAIN        = syscall.EAGAIN
	EBADF         = syscall.EBADF
	ECONNREFUSED  = syscall.ECONNREFUSED
	ECONNRESET    = syscall.ECONNRESET
	EEXIST        = syscall.EEXIST
	EINTR         = syscall.EINTR
	EINVAL        = syscall.EINVAL
	EIO           = syscall.EIO
	EMSGSIZE      = syscall.EMSGSIZE
	ENODEV        = syscall.ENODEV
	ENOENT        = syscall.ENOENT
	ENOMEM        = syscall.ENOMEM
	ENOSPC        = syscall.ENOSPC
	ENOSYS        = syscall.ENOSYS
	ENOTEMPTY     = syscall.ENOTEMPTY
	ENOTSUP       = syscall.ENOTSUP
	ENOTTY        = syscall.ENOTTY
	EOPNOTSUPP    = syscall.EOPNOTSUPP
	EPERM         = syscall.EPERM
	EPIPE         = syscall.EPIPE
	EWOULDBLOCK   = syscall.EWOULDBLOCK

	SIGHUP   = syscall.SIGHUP
	SIGINT   = syscall.SIGINT
	SIGKILL  = syscall.SIGKILL
	SIGPIPE  = syscall.SIGPIPE
	SIGQUIT  = syscall.SIGQUIT
	SIGTERM  = syscall.SIGTERM
	SIGUSR1  = syscall.SIGUSR1
	SIGUSR2  = syscall.SIGUSR2
	SIGWINCH = syscall.SIGWINCH

	O_CLOEXEC = syscall.O_CLOEXEC
	O_CREAT   = syscall.O_CREAT
	O_RDONLY  = syscall.O_RDONLY
	O_RDWR    = syscall.O_RDWR
	O_WRONLY  = syscall.O_WRONLY

	F_GETLK  = syscall.F_GETLK
	F_RDLCK  = syscall.F_RDLCK
	F_SETLK  = syscall.F_SETLK
	F_SETLKW = syscall.F_SETLKW
	F_UNLCK  = syscall.F_UNLCK
	F_WRLCK  = syscall.F_WRLCK
	LOCK_EX  = syscall.LOCK_EX
	LOCK_NB  = syscall.LOCK_NB
	LOCK_SH  = syscall.LOCK_SH
	LOCK_UN  = syscall.LOCK_UN

	MADV_NORMAL     = syscall.MADV_NORMAL
	MADV_RANDOM     = syscall.MADV_RANDOM
	MADV_SEQUENTIAL = syscall.MADV_SEQUENTIAL
	MADV_WILLNEED   = syscall.MADV_WILLNEED
	MAP_ANON        = syscall.MAP_ANON
	MAP_ANONYMOUS   = syscall.MAP_ANONYMOUS
	MAP_NORESERVE   = syscall.MAP_NORESERVE
	MAP_POPULATE    = syscall.MAP_POPULATE
	MAP_PRIVATE     = syscall.MAP_PRIVATE
	MAP_SHARED      = syscall.MAP_SHARED
	MS_ASYNC        = syscall.MS_ASYNC
	MS_SYNC         = syscall.MS_SYNC
	PROT_READ       = syscall.PROT_READ
	PROT_WRITE      = syscall.PROT_WRITE

	RLIMIT_NOFILE = syscall.RLIMIT_NOFILE
	SYS_IOCTL     = syscall.SYS_IOCTL
	SYS_READAHEAD = syscall.SYS_READAHEAD
	TCGETS        = syscall.TCGETS
	TIOCGWINSZ    = syscall.TIOCGWINSZ

	AF_INET          = syscall.AF_INET
	AF_INET6         = syscall.AF_INET6
	IPPROTO_IP       = syscall.IPPROTO_IP
	IPPROTO_IPV6     = syscall.IPPROTO_IPV6
	IPPROTO_TCP      = syscall.IPPROTO_TCP
	IPPROTO_UDP      = syscall.IPPROTO_UDP
	IPV6_TCLASS      = syscall.IPV6_TCLASS
	IPV6_V6ONLY      = syscall.IPV6_V6ONLY
	IP_TOS           = syscall.IP_TOS
	IP_TTL           = syscall.IP_TTL
	SOL_SOCKET       = syscall.SOL_SOCKET
	SOL_TCP          = syscall.SOL_TCP
	SO_BROADCAST     = syscall.SO_BROADCAST
	SO_KEEPALIVE     = syscall.SO_KEEPALIVE
	SO_LINGER        = syscall.SO_LINGER
	SO_RCVBUF        = syscall.SO_RCVBUF
	SO_REUSEADDR     = syscall.SO_REUSEADDR
	SO_REUSEPORT     = syscall.SO_REUSEPORT
	SO_SNDBUF        = syscall.SO_SNDBUF
	TCP_KEEPCNT      = syscall.TCP_KEEPCNT
	TCP_KEEPIDLE     = syscall.TCP_KEEPIDLE
	TCP_KEEPINTVL    = syscall.TCP_KEEPINTVL
	TCP_NODELAY      = syscall.TCP_NODELAY
	TCP_USER_TIMEOUT = syscall.TCP_USER_TIMEOUT

	F_OFD_GETLK  = 36
	F_OFD_SETLK  = 37
	F_OFD_SETLKW = 38

	FADV_RANDOM         = 1
	FADV_SEQUENTIAL     = 2
	FADV_DONTNEED       = 4
	FALLOC_FL_KEEP_SIZE = 1
)

type (
	Errno    = syscall.Errno
	Flock_t  = syscall.Flock_t
	Linger   = syscall.Linger
	Rlimit   = syscall.Rlimit
	Signal   = syscall.Signal
	Stat_t   = syscall.Stat_t
	Statfs_t = syscall.Statfs_t
	Termios  = syscall.Termios
	Winsize  struct{ Row, Col, Xpixel, Ypixel uint16 }
)

var (
	Close            = syscall.Close
	Fallocate        = syscall.Fallocate
	FcntlFlock       = syscall.FcntlFlock
	Fdatasync        = syscall.Fdatasync
	Flock            = syscall.Flock
	Fstat            = syscall.Fstat
	Fstatfs          = syscall.Fstatfs
	Fsync            = syscall.Fsync
	Ftruncate        = syscall.Ftruncate
	Getpagesize      = syscall.Getpagesize
	Getpid           = syscall.Getpid
	Getrlimit        = syscall.Getrlimit
	GetsockoptInt    = syscall.GetsockoptInt
	Kill             = syscall.Kill
	Madvise          = syscall.Madvise
	Mlock            = syscall.Mlock
	Mmap             = syscall.Mmap
	Munlock          = syscall.Munlock
	Munmap           = syscall.Munmap
	Open             = syscall.Open
	Pipe             = syscall.Pipe
	Setrlimit        = syscall.Setrlimit
	SetsockoptInt    = syscall.SetsockoptInt
	SetsockoptLinger = syscall.SetsockoptLinger
	Stat             = syscall.Stat
	Statfs           = syscall.Statfs
	Syscall          = syscall.Syscall
	Syscall6         = syscall.Syscall6
	Umask            = syscall.Umask
)

// Msync has nothing to do, because no mapping writes to a file.
func Msync(b []byte, flags int) error { return nil }

// Fadvise ignores hints about the cache.
func Fadvise(fd int, offset, length int64, advice int) error { return nil }

func SyncFileRange(fd int, offset, n int64, flags int) error { return ENOSYS }

// A machine has no terminal.

func IoctlGetTermios(fd int, request uint) (*Termios, error) { return nil, ENOTTY }
func IoctlGetWinsize(fd int, request uint) (*Winsize, error) { return nil, ENOTTY }

func Major(device uint64) uint32 { return uint32(device >> 8) }
func Minor(device uint64) uint32 { return uint32(device & 0xff) }
