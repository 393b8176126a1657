//go:build wasip1

// This file is added to Go's package syscall. It has what common libraries need from Unix.

package syscall

const (
	SIGIO     = SIGPOLL
	SIGIOT    = SIGABRT
	SIGVTALRM = SIGVTARLM

	O_DSYNC = O_SYNC

	RLIM_INFINITY = -1

	// Syscall fails with ENOSYS for these.
	SYS_IOCTL     = 29
	SYS_READAHEAD = 213
	TCGETS        = 0x5401
	TIOCGWINSZ    = 0x5413
)

type Termios struct {
	Iflag, Oflag, Cflag, Lflag uint32
	Line                       uint8
	Cc                         [32]uint8
	Ispeed, Ospeed             uint32
}

// MachineStat fills the fields that only Linux has.
func MachineStat(st *Stat_t) {
	at := func(ns uint64) Timespec { return NsecToTimespec(int64(ns)) }
	st.Atim, st.Mtim, st.Ctim = at(st.Atime), at(st.Mtime), at(st.Ctime)
	st.Blksize, st.Blocks = 4096, int64(st.Size+4095)/4096*8
}

// SysProcAttr only lets code build: a machine starts no other programs.
type SysProcAttr struct {
	Chroot                                               string
	Credential                                           *Credential
	Ptrace, Setsid, Setpgid, Setctty, Noctty, Foreground bool
	GidMappingsEnableSetgroups, UseCgroupFD              bool
	Ctty, Pgid, CgroupFD                                 int
	Pdeathsig                                            Signal
	Cloneflags, Unshareflags                             uintptr
	UidMappings, GidMappings                             []SysProcIDMap
	AmbientCaps                                          []uintptr
	PidFD                                                *int
}

type Credential struct {
	Uid, Gid    uint32
	Groups      []uint32
	NoSetGroups bool
}

type SysProcIDMap struct{ ContainerID, HostID, Size int }

type Fsid struct{ X__val [2]int32 }

type Statfs_t struct {
	Fsid                                Fsid
	Spare                               [4]int64
	Type, Bsize, Frsize, Namelen, Flags int64
	Blocks, Bfree, Bavail, Files, Ffree uint64
}

// emptyDisk is what Statfs reports: 16 GiB, all of which are free.
var emptyDisk = Statfs_t{
	Bsize: 4096, Frsize: 4096, Namelen: 255, Blocks: 1 << 22, Bfree: 1 << 22, Bavail: 1 << 22, Files: 1 << 20, Ffree: 1 << 20,
}

func Statfs(path string, s *Statfs_t) error {
	*s = emptyDisk
	return Stat(path, new(Stat_t))
}

func Fstatfs(fd int, s *Statfs_t) error {
	*s = emptyDisk
	return Fstat(fd, new(Stat_t))
}

func Fdatasync(fd int) error { return Fsync(fd) }

// Fallocate fails as on a file system that cannot reserve space. Libraries then do without it.
func Fallocate(fd int, mode uint32, offset, size int64) error { return EOPNOTSUPP }

func Setrlimit(which int, limit *Rlimit) error { return ENOSYS }

// UnixRights returns nothing, because machines cannot send files through sockets.
func UnixRights(fds ...int) []byte { return nil }
