package main

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// WebAssembly lacks what these probes use.
func init() {
	probes["linux_direct"] = direct
	probes["linux_closed_dup_unlocks"] = closedDupUnlocks
	probes["linux_chown"] = chown
	probes["linux_access"] = access
	probes["linux_rename_flags"] = renameFlags
	probes["linux_tmpfile"] = tmpfile
	probes["linux_path_only"] = pathOnly
	probes["linux_open_flags"] = openFlags
	probes["linux_dot_entries"] = dotEntries
	probes["linux_mincore"] = mincore
	probes["linux_mapping_arguments"] = mappingArguments
	probes["linux_mapped_writes"] = mappedWrites
}

const atCwd, atNoFollow, atFollow, atEmptyPath = -100, 0x100, 0x400, 0x1000

// call makes a system call. An argument is a number, a string or a slice of bytes.
func call(trap uintptr, args ...any) string {
	var a [6]uintptr
	for i, arg := range args {
		switch arg := arg.(type) {
		case int:
			a[i] = uintptr(arg)
		case string:
			args[i] = append([]byte(arg), 0)
		}
		if b, ok := args[i].([]byte); ok {
			a[i] = uintptr(unsafe.Pointer(&b[0]))
		}
	}
	pinned = args
	if _, _, errno := syscall.Syscall6(trap, a[0], a[1], a[2], a[3], a[4], a[5]); errno != 0 {
		return errno.Error() + ","
	}
	return "ok,"
}

// pinned keeps the arguments of call on the heap.
var pinned []any

func anonymous(size int) []byte {
	return must(syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_PRIVATE|syscall.MAP_ANON))
}

func direct() string {
	needExt4()
	f, b := must(os.OpenFile("file", os.O_CREATE|os.O_RDWR|syscall.O_DIRECT, 0o600)), anonymous(2*page)
	return join(errOf(f.Write(b)), errOf(f.Write(b[:19])), errOf(f.WriteAt(b[:page], 100)), errOf(f.ReadAt(b[:page], page)),
		errOf(f.ReadAt(b[:19], 0)), errOf(f.Write(b[1:page+1])), statOf(f).Size)
}

func closedDupUnlocks() string {
	const getOFD = 36
	f, lock := must(os.Create("lock")), syscall.Flock_t{Type: syscall.F_WRLCK}
	must(0, syscall.FcntlFlock(f.Fd(), syscall.F_SETLK, &lock))
	must(0, syscall.Close(must(syscall.Dup(fd(f)))))
	must(0, syscall.FcntlFlock(f.Fd(), getOFD, &lock))
	return join(lock.Type == syscall.F_UNLCK)
}

func chown() string {
	f := must(os.Create("file"))
	must(0, os.Symlink("nowhere", "dangling"))
	return join(last(os.Lchown("dangling", os.Getuid(), os.Getgid())), last(os.Chown("dangling", -1, -1)), last(f.Chown(-1, os.Getgid())),
		int(statOf(f).Uid) == os.Getuid(), call(syscall.SYS_FCHOWNAT, atCwd, "file", -1, -1, 1))
}

func access() string {
	const execute, write = 1, 2
	must(0, os.WriteFile("file", nil, 0o600))
	must(0, os.WriteFile("script", nil, 0o700))
	return join(syscall.Access("file", write), syscall.Access("file", execute), syscall.Access("script", execute),
		syscall.Access(".", execute), call(syscall.SYS_ACCESS, "file", 8), call(syscall.SYS_UNLINKAT, atCwd, "file", 1))
}

func renameFlags() string {
	needHoles()
	const renameat2, noReplace, exchange = 316, 1, 2
	must(0, os.MkdirAll("a/b", 0o700))
	must(0, os.WriteFile("file", nil, 0o600))
	rename := func(from, to string, flags int) string { return call(renameat2, atCwd, from, atCwd, to, flags) }
	return join(rename("a", "file", exchange), modeOf("a").IsDir(), modeOf("file/b").IsDir(), rename("a", "missing", exchange),
		rename("file", "file/b", exchange), rename("file/b", "file", exchange), rename("a", "file", noReplace),
		rename("a", "file", noReplace|exchange), rename("a", "new", noReplace))
}

func tmpfile() string {
	needHoles()
	const tmpfile = 0o20000000 | syscall.O_DIRECTORY
	must(0, os.Mkdir("in", 0o700))
	f, unlinkable := must(os.OpenFile("in", tmpfile|os.O_RDWR, 0o600)), must(os.OpenFile("in", tmpfile|os.O_RDWR|os.O_EXCL, 0o600))
	must(f.WriteString("text"))
	link := func(f *os.File, name string) string {
		return call(syscall.SYS_LINKAT, atCwd, fmt.Sprint("/proc/self/fd/", fd(f)), atCwd, name, atFollow)
	}
	return join(len(must(os.ReadDir("in"))), statOf(f).Nlink, link(f, "in/named"), link(unlinkable, "in/other"), statOf(f).Nlink,
		string(must(os.ReadFile("in/named"))), errOf(os.OpenFile("in", tmpfile, 0o600)), errOf(os.OpenFile("in/named", tmpfile|os.O_RDWR, 0)))
}

func pathOnly() string {
	const pathOnly = 0o10000000
	must(0, os.WriteFile("file", []byte("text"), 0o600))
	must(0, os.Symlink("file", "link"))
	f, link := must(os.OpenFile("file", pathOnly|os.O_RDWR|os.O_TRUNC, 0)), must(os.OpenFile("link", pathOnly|syscall.O_NOFOLLOW, 0))
	return join(statOf(f).Size, errOf(f.Read(make([]byte, 1))), last(f.Sync()), must(link.Stat()).Mode().Type(),
		call(syscall.SYS_LINKAT, atCwd, "link", atCwd, "followed", atFollow), must(os.Lstat("followed")).Size(),
		errOf(os.OpenFile("file", os.O_RDONLY|os.O_TRUNC, 0)), statOf(f).Size)
}

func openFlags() (out string) {
	const largeFile = 0o100000 // Linux always sets it
	for _, flags := range []int{os.O_CREATE | os.O_WRONLY | os.O_SYNC, os.O_RDWR | os.O_TRUNC | syscall.O_DSYNC, os.O_APPEND | syscall.O_NOFOLLOW} {
		got, _, _ := syscall.Syscall(syscall.SYS_FCNTL, uintptr(must(syscall.Open("file", flags, 0o600))), syscall.F_GETFL, 0)
		out += fmt.Sprintf("%#o ", got&^largeFile)
	}
	return out
}

func dotEntries() string {
	const lengthAt, nameAt = 16, 19
	must(0, os.MkdirAll("a/b", 0o700))
	var names []string
	b := make([]byte, 1000)
	for b = b[:must(syscall.ReadDirent(fd(must(os.Open("a"))), b))]; len(b) > 0; b = b[b[lengthAt]:] {
		name, _, _ := strings.Cut(string(b[nameAt:]), "\x00")
		names = append(names, name)
	}
	return join(slices.Sorted(slices.Values(names)))
}

func mincore() string {
	must(0, os.WriteFile("file", pagesOf("abc"), 0o600))
	m, resident := must(mapFile(must(os.Open("file")), 0, 3*page, syscall.PROT_READ, syscall.MAP_SHARED)), make([]byte, 4)
	touched := join(m[0], m[page], m[2*page])
	return join(touched, call(syscall.SYS_MINCORE, m, 2*page+1, resident), resident,
		call(syscall.SYS_MINCORE, m[1:], 1, resident), call(syscall.SYS_MUNMAP, m[page:], page), call(syscall.SYS_MINCORE, m, 3*page, resident))
}

func mappingArguments() string {
	const both, huge = syscall.PROT_READ | syscall.PROT_WRITE, 8 << 30
	f := must(os.Create("file"))
	must(0, f.Truncate(huge+page))
	m := must(mapFile(f, 0, huge+page, both, syscall.MAP_SHARED))
	m[huge] = 'x'
	far := make([]byte, 1)
	must(f.ReadAt(far, huge))
	return join(string(far), errOf(mapFile(f, 0, page, both, 0)), call(syscall.SYS_MSYNC, m, page, syscall.MS_SYNC|syscall.MS_ASYNC),
		call(syscall.SYS_MSYNC, m, page, 8), call(syscall.SYS_MADVISE, m, page, 999), call(syscall.SYS_MADVISE, m[1:], 1, syscall.MADV_RANDOM),
		call(syscall.SYS_MREMAP, m, huge+page, page, 0), call(syscall.SYS_MSYNC, m, page, syscall.MS_SYNC),
		call(syscall.SYS_MSYNC, m, 2*page, syscall.MS_SYNC))
}

// mappedWrites changes many distant pages between syncs, and lets the kernel write to the mapping, too.
func mappedWrites() string {
	const both, step, count = syscall.PROT_READ | syscall.PROT_WRITE, 17 * page, 1100
	f := must(os.Create("file"))
	must(0, f.Truncate(step*count))
	m, sum := must(mapFile(f, 0, step*count, both, syscall.MAP_SHARED)), 0
	for round := range 3 {
		for i := round; i < count; i += 1 + 50*round {
			m[i*step] += byte(i)
		}
		time.Sleep(2 * ms)
		must(0, f.Sync())
		must(0, f.Sync())
	}
	must(0, os.WriteFile("source", pagesOf(strings.Repeat("s", 40)), 0o600))
	must(must(os.Open("source")).Read(m[5*step-9:]))
	must(0, syscall.Munmap(m))
	for i, b := 0, make([]byte, 1); i < count; i++ {
		must(f.ReadAt(b, int64(i*step)))
		sum = (31*sum + int(b[0])) % 1_000_003
	}
	return join(sum)
}
