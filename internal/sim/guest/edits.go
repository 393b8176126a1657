package guest

// edit is a small change of a file in the standard library. from must occur exactly once.
type edit struct{ file, from, to string }

// before and after add code next to a text. Code without a line break keeps the numbers of lines.
func before(file, text, code string) edit { return edit{file, text, code + text} }
func after(file, text, code string) edit  { return edit{file, text, text + code} }

// edits are the changes that do not need a whole file in the folder overlay.
var edits = []edit{
	// The network.
	{"net/ipsock_posix.go", `"openbsd", "js", "wasip1":`, `"openbsd", "js":`}, // the host knows what 0.0.0.0 means
	before("net/dnsclient_unix.go", "\tserverOffset := cfg.serverOffset()", // without a name server
		`if cfg.err != nil && (r == nil || r.Dial == nil) { return dnsmessage.Parser{}, "", newDNSError(errNoSuchHost, name, "") };`),
	{"syscall/net_fake.go", "\tAF_INET6\n", "\tAF_INET6 = 10\n"},
	{"syscall/net_fake.go", "\tIPV6_V6ONLY\n\tSO_ERROR\n", ""},
	{"syscall/net_wasip1.go", "func GetsockoptInt(", "func _("},
	{"syscall/net_wasip1.go", "func SetsockoptInt(", "func _("},
	{"syscall/tables_wasip1.go", "var errorstr = ", "var _ = "},
	{"syscall/syscall_wasip1.go", "return e == ENOSYS\n", "return e == ENOSYS || e == ENOTSUP\n"},
	after("syscall/fs_wasip1.go", "func Read(fd int, b []byte) (int, error) {", "if fd > lastFile { return readSocket(fd, b) };"),
	after("syscall/fs_wasip1.go", "func Write(fd int, b []byte) (int, error) {", "if fd > lastFile { return writeSocket(fd, b) };"),

	// Files and signals.
	{"os/signal/signal.go", "\n\tsignalWaitUntilIdle()\n", "\n"}, // it waits for a loop that our signal_unix.go does not have

	// What libraries need from Unix.
	{"syscall/syscall_wasip1.go", "func Syscall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err Errno) {", // as boltdb/bolt calls it
		"func Syscall(trap, a1, a2, a3 uintptr) (r1, r2 uintptr, err Errno) { if trap == SYS_MADVISE && a3 <= MADV_WILLNEED { return }"},

	// Random numbers and the order of goroutines.
	{"math/rand/rand.go", " runtime.rand\n", " runtime.machineRand\n"},
	{"math/rand/v2/rand.go", " runtime.rand\n", " runtime.machineRand\n"},
	before("runtime/runtime2.go", "\tcoroarg *coro", "orderState uint64;"),
	after("runtime/proc.go", "\tnewg.gopc = callerpc", "; newg.orderState = callergp.draw()"),
	before("runtime/proc.go", "\tgp, otherReady := beforeIdle(", "machineIdle();"),
	before("runtime/proc.go", "\tgp, inheritTime, tryWakeP := findRunnable()", "machinePause();"),
	after("runtime/proc.go", "tryWakeP := findRunnable()", "; if !tryWakeP { gp = machineNext(mp.p.ptr(), gp) }"),
	after("internal/poll/fd_mutex.go", "func (fd *FD) readLock() error {", "fd.maySwitch()"),
	after("internal/poll/fd_mutex.go", "func (fd *FD) readUnlock() {", "fd.maySwitch()"),
	after("internal/poll/fd_mutex.go", "func (fd *FD) writeLock() error {", "fd.maySwitch()"),
	after("internal/poll/fd_mutex.go", "func (fd *FD) writeUnlock() {", "fd.maySwitch()"),
	after("syscall/fs_wasip1.go", "func preparePath(path string) (int32, *byte, size) {", "machineSwitch()"),
	after("syscall/fs_wasip1.go", "func Fsync(fd int) error {", "machineSync()"),
}
