package main

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"
)

func init() {
	probes["directory_order"] = directoryOrder
	probes["long_names"] = longNames
	probes["socket_file"] = socketFile
	probes["link_counts"] = linkCounts
	probes["pwrite_appends"] = pwriteAppends
	probes["synced_writes"] = syncedWrites
	probes["sparse_file"] = sparseFile
	probes["fallocate"] = fallocate
	probes["file_times"] = fileTimes
	probes["removed_directory"] = removedDirectory
	probes["isolated_small_disk"] = isolated(smallDisk)
}

// The modes of fallocate, and the further values of whence.
const (
	keepSize, punchHole, zeroRange = 0x01, 0x02, 0x10
	seekData, seekHole             = 3, 4
)

func fd(f *os.File) int                 { return int(f.Fd()) }
func statOf(f *os.File) *syscall.Stat_t { return must(f.Stat()).Sys().(*syscall.Stat_t) }
func pagesOf(text string) (b []byte) {
	for _, c := range []byte(text) {
		b = append(b, bytes.Repeat([]byte{c}, page)...)
	}
	return b
}

// needHoles skips a probe on a file system that allocates in another way than ext4 and tmpfs.
func needHoles() {
	const ext4, tmpfs = 0xef53, 0x01021994
	var fs syscall.Statfs_t
	if must(0, syscall.Statfs(".", &fs)); fs.Type != 0 && fs.Type != ext4 && fs.Type != tmpfs {
		skip(fmt.Sprintf("the file system %#x has other rules", fs.Type))
	}
}

// needExt4 is like needHoles, for what tmpfs does in another way.
func needExt4() {
	const ext4 = 0xef53
	var fs syscall.Statfs_t
	if must(0, syscall.Statfs(".", &fs)); fs.Type != 0 && fs.Type != ext4 {
		skip("the file system is not ext4")
	}
}

func skip(why string) {
	fmt.Println("skip:", why)
	os.Exit(0)
}

func directoryOrder() string {
	needExt4()
	must(0, os.Mkdir("log", 0o700))
	for i := range 40 {
		must(0, os.WriteFile(fmt.Sprintf("log/%02d", i), nil, 0o600))
	}
	list := func() []string { return must(must(os.Open("log")).Readdirnames(0)) }
	return join(len(list()), slices.IsSorted(list()), slices.Equal(list(), list()))
}

func longNames() string {
	longest := strings.Repeat("k", 255)
	must(0, os.Mkdir("keys", 0o700))
	return join(last(os.WriteFile("keys/"+longest, nil, 0o600)), last(os.WriteFile("keys/k"+longest, nil, 0o600)),
		last(os.Mkdir("k"+longest, 0o700)), errOf(os.Stat("k"+longest)), len(must(os.ReadDir("keys"))[0].Name()), last(os.RemoveAll("keys")))
}

func socketFile() string {
	syscall.Umask(0o022)
	must(net.Listen("unix", "admin.sock"))
	return join(modeOf("admin.sock"), errOf(os.Open("admin.sock")), errOf(net.Listen("unix", "admin.sock")),
		errOf(net.Dial("unix", "admin.sock")), last(os.Remove("admin.sock")))
}

func linkCounts() string {
	needHoles()
	must(0, os.MkdirAll("a/b", 0o700))
	must(0, os.MkdirAll("a/c", 0o700))
	f, dir := must(os.Create("a/one")), must(os.Open("a"))
	after := func(err error) string { return join(last(err), statOf(f).Nlink, statOf(dir).Nlink) + "," }
	return join(after(os.Link("a/one", "two")), after(os.Rename("a/b", "b")), after(os.Remove("a/one")), after(os.Remove("two")),
		after(os.RemoveAll("a")))
}

func pwriteAppends() string {
	f := must(os.OpenFile("log", os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600))
	must(f.WriteString("abc"))
	must(syscall.Pwrite(fd(f), []byte("X"), 0))
	return join(string(must(os.ReadFile("log"))), must(f.Seek(0, 1)))
}

// syncedWrites checks that a write with O_SYNC waits for the disk.
func syncedWrites() string {
	needExt4()
	f, began := must(os.OpenFile("log", os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o600)), time.Now()
	written := 0
	for range 100 {
		written += must(f.WriteString("xy"))
	}
	return join(written, time.Since(began) > 500*time.Microsecond)
}

func sparseFile() string {
	needHoles()
	const size = 8 << 30
	f, b := must(os.Create("sparse")), make([]byte, 6)
	must(0, f.Truncate(size))
	empty := statOf(f).Blocks
	must(f.WriteAt([]byte("far"), size-page))
	must(0, f.Sync())
	must(f.ReadAt(b, size-page-2))
	seek := func(at int64, whence int) string {
		at, err := f.Seek(at, whence)
		return join(at, last(err)) + ","
	}
	return join(empty, statOf(f).Size, statOf(f).Blocks, b, seek(5, seekData), seek(5, seekHole), seek(size-5, seekData),
		seek(size-5, seekHole), seek(size, seekData), last(f.Truncate(2*size)), seek(size, seekData))
}

// fallocate counts space in large units, because ext4 sometimes adds a block for the file's list of extents.
func fallocate() (out string) {
	needExt4()
	const unit = 16 * page
	f := must(os.Create("file"))
	units := func() int64 { return statOf(f).Blocks * 512 / unit }
	must(f.Write(bytes.Repeat([]byte{'a'}, 4*unit)))
	for _, c := range [][3]int64{
		{punchHole | keepSize, unit - 1, unit + 2}, {zeroRange, 3*unit + 1, unit}, {keepSize, 0, 8 * unit}, {0, 6 * unit, 1},
		{zeroRange | keepSize, 2, 3}, {0, 0, 0}, {0, -1, 1}, {punchHole, 0, 1}, {punchHole | zeroRange | keepSize, 0, 1},
	} {
		err := syscall.Fallocate(fd(f), uint32(c[0]), c[1], c[2])
		out += join(last(err), statOf(f).Size, units(), bytes.Count(must(os.ReadFile("file")), []byte{0})) + ", "
	}
	return join(out, last(f.Truncate(unit)), units(), last(syscall.Fallocate(fd(must(os.Open("file"))), 0, 0, 1)))
}

func fileTimes() string {
	f := must(os.Create("file"))
	must(0, os.Chtimes("file", time.Unix(1000, 0), time.Unix(2000, 0)))
	must(0, os.Chtimes("file", time.Time{}, time.Unix(3000, 0)))
	return join(statOf(f).Atim.Sec, statOf(f).Mtim.Sec)
}

func removedDirectory() string {
	must(0, os.Mkdir("gone", 0o700))
	root := must(os.OpenRoot("gone"))
	must(0, os.Remove("gone"))
	return join(last(root.WriteFile("file", nil, 0o600)), last(root.Mkdir("directory", 0o700)))
}

// smallDisk fills a disk of 4 MiB.
func smallDisk() string {
	mountSmallDisk()
	free := func() uint64 {
		var fs syscall.Statfs_t
		must(0, syscall.Statfs(".", &fs))
		return fs.Bavail
	}
	reserved, hollow, filler := must(os.Create("reserved")), must(os.Create("hollow")), must(os.Create("filler"))
	before := free()
	must(0, syscall.Fallocate(fd(reserved), keepSize, 0, 10*page))
	out := join(before-free(), "|")
	for size := 1 << 20; size > 0; size /= 2 {
		for errOf(filler.Write(make([]byte, size))) == "ok" {
		}
	}
	out += join("", free(), errOf(reserved.Write(pagesOf("abc"))), last(hollow.Truncate(1<<30)), errOf(hollow.WriteAt([]byte("x"), 5)),
		last(syscall.Fallocate(fd(hollow), keepSize, 0, page)), errOf(filler.WriteAt(pagesOf("ab"), 1)), "|")
	must(0, os.Remove("filler"))
	return join(out, free(), last(filler.Close()), before-free(), errOf(hollow.WriteAt([]byte("x"), 5)))
}
