package main

// This file has one long probe, which uses the file system and half-closed connections in many ways.

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// show prints what a step returned. The text of errors differs in capitals.
func show(what string, results ...any) {
	for i, r := range results {
		switch r := r.(type) {
		case error:
			results[i] = strings.ToLower(r.Error())
		case []byte:
			results[i] = fmt.Sprintf("%q", r)
		}
	}
	fmt.Println(append([]any{what + ":"}, results...)...)
}

func both[T any](x T, err error) []any { return []any{x, err} }

func init() {
	probes["tour"] = func() string {
		syscall.Umask(0o022)
		must(0, os.Mkdir("empty", 0o700))
		must(0, os.Chdir("empty"))
		tourSimple()
		tourDirs()
		tourLinks()
		tourHalf()
		tourRandom()
		return "done"
	}
}

func tourSimple() {
	show("write", os.WriteFile("a", []byte("hello"), 0o600))
	show("read", both(os.ReadFile("a"))...)
	show("read nothing", both(os.ReadFile("missing"))...)
	show("read below a file", both(os.ReadFile("a/b"))...)
	show("read with a slash", both(os.ReadFile("a/"))...)
	f, err := os.OpenFile("a", os.O_APPEND|os.O_RDWR, 0)
	show("append", err)
	show("append", both(f.WriteString(" world"))...)
	show("seek", both(f.Seek(-5, io.SeekEnd))...)
	show("the rest", both(io.ReadAll(f))...)
	show("truncate", f.Truncate(3))
	show("grow", f.Truncate(6))
	show("sync", f.Sync())
	show("append", both(f.WriteString("!"))...)
	show("close", f.Close(), f.Close())
	show("read", both(os.ReadFile("a"))...)
	f, err = os.Create("hole")
	show("create", err)
	show("write far", both(f.WriteAt([]byte("end"), 10_000))...)
	b := make([]byte, 5)
	show("read at", both(f.ReadAt(b, 9_998))...)
	show("read at the end", both(f.ReadAt(b, 10_001))...)
	_, err = f.WriteAt([]byte("x"), math.MaxInt64-10)
	show("write too far", err != nil)
	show("seek before", both(f.Seek(-1, io.SeekStart))...)
	show("seek after", both(f.Seek(20_000, io.SeekStart))...)
	show("read after", both(f.Read(b))...)
	show("remove an open file", os.Remove("hole"))
	show("read it", both(f.ReadAt(b[:3], 10_000))...)
	info, err := f.Stat()
	show("its size", info.Size(), err)
	f, err = os.OpenFile("a", os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	show("exclusive", f == nil, err)
	f, _ = os.Open("a")
	show("write a file open for reading", both(f.WriteString("x"))[0])
	show("truncate it", f.Truncate(0))
	t := time.Date(2001, 2, 3, 4, 5, 6, 7000, time.UTC)
	show("set the time", os.Chtimes("a", time.Time{}, t))
	info, err = os.Stat("a")
	show("stat", info.Name(), info.Size(), info.Mode(), info.ModTime().UTC(), err)
}

func tourDirs() {
	show("mkdir", os.MkdirAll("d/e/f/", 0o700), os.MkdirAll("d/e", 0o700), os.Mkdir("d", 0o700), os.Mkdir("x/y", 0o700))
	for i := range 1000 {
		_ = os.WriteFile(fmt.Sprintf("d/e/%d with a long name to fill the buffer", i), nil, 0o600)
	}
	list, err := os.ReadDir("d/e")
	show("readdir", len(list), list[0], list[999], list[1000], err)
	f, _ := os.Open("d/e")
	names, err := f.Readdirnames(400)
	more, err2 := f.Readdirnames(-1)
	show("readdir in parts", len(names), err, len(more), err2)
	_, _ = f.Seek(0, io.SeekStart)
	infos, err := f.Readdir(-1)
	show("readdir again", len(infos), err, f.Sync())
	show("read a directory", both(os.ReadFile("d"))...)
	show("write a directory", os.WriteFile("d", nil, 0o600))
	show("list a file", both(os.ReadDir("a"))...)
	show("rename into itself", os.Rename("d", "d/e/g"))
	show("rename over a directory", os.Rename("a", "d"), os.Rename("d", "a"))
	show("rename nothing", os.Rename("missing", "b"), os.Rename("a", "missing/b"))
	show("rename", os.Rename("d/e", "g"), os.Rename("a", "d/a"), os.Rename("d/a", "a"))
	show("remove", os.Remove("g"), os.Remove("d"), os.Remove("d"))
	show("remove all", os.RemoveAll("g"), os.RemoveAll("g"))
	f, err = os.CreateTemp(".", "temp*")
	show("temporary", err, f.Close(), os.Remove(f.Name()))
	show("copy", os.MkdirAll("from/here", 0o700), os.Rename("a", "from/a"), os.CopyFS("copy", os.DirFS("from")), os.Rename("from/a", "a"))
	show("walk", filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		fmt.Println(" ", d, path, err)
		return nil
	}))
}

func tourLinks() {
	show("link", os.Symlink("a", "l"), os.Symlink("../copy", "copy/up"), os.Symlink("loop", "loop"), os.Symlink("new", "dangling"))
	show("readlink", append(both(os.Readlink("l")), both(os.Readlink("a"))...)...)
	show("through links", both(os.ReadFile("copy/up/up/up/a"))...)
	_, err := os.ReadFile("loop")
	show("through a loop", err != nil)
	show("create through a link", os.WriteFile("dangling", []byte("x"), 0o600))
	show("created", both(os.ReadFile("new"))...)
	info, err := os.Lstat("l")
	show("lstat", info.Mode().Type(), info.Size(), err)
	show("hard link", os.Link("a", "h"), os.Link("a", "new"), os.Link("copy", "h2"))
	_ = os.WriteFile("h", []byte("through the other name"), 0o600)
	show("read", both(os.ReadFile("a"))...)
	one, _ := os.Stat("a")
	two, _ := os.Stat("h")
	show("the same", os.SameFile(one, two), os.Rename("a", "h"))
	root, err := os.OpenRoot("copy")
	show("root", err, root.Mkdir("in", 0o700), root.WriteFile("in/x", []byte("1"), 0o600), root.Rename("in/x", "in/y"))
	show("read in the root", both(root.ReadFile("in/../in/y"))...)
	show("escape", both(root.ReadFile("up/in/y"))...)
	show("remove in the root", root.Remove("in"), root.RemoveAll("in"), root.Close())
}

// tourRandom does the same random steps everywhere. It sometimes sleeps, while a file is open.
func tourRandom() {
	log, err := os.Create("log")
	show("create", err)
	r := rand.New(rand.NewPCG(1, 2))
	_ = os.Mkdir("r", 0o700)
	name := func() string { return "r/" + strings.Repeat("x/", r.IntN(2)) + string("xyz"[r.IntN(3)]) }
	sum := sha256.New()
	for i := range 5000 {
		var err error
		n := name()
		switch r.IntN(12) {
		case 0:
			err = os.Rename(n, name())
		case 1:
			err = os.Remove(n)
		case 2:
			err = os.Mkdir(n, 0o700)
		case 3:
			err = os.Truncate(n, r.Int64N(20_000))
		case 4:
			err = os.Link(n, name())
		case 5:
			err = os.Symlink(strings.TrimPrefix(n, "r/"), name())
		default:
			var f *os.File
			how := []int{os.O_CREATE | os.O_RDWR, os.O_RDWR, os.O_WRONLY | os.O_APPEND, os.O_RDWR | os.O_TRUNC}[r.IntN(4)]
			at, data := r.Int64N(15_000), strings.Repeat(string(rune('a'+i%26)), r.IntN(9000))
			if f, err = os.OpenFile(n, how, 0o600); err == nil {
				_, _ = f.Seek(at, io.SeekStart)
				_, err = f.WriteString(data)
				_ = f.Close()
			}
		}
		_, _ = fmt.Fprintln(log, i, n)
		data, err2 := os.ReadFile(n)
		_, _ = fmt.Fprintln(sum, i, err == nil, err2 == nil, len(data))
		_, _ = sum.Write(data)
		if i%500 == 0 {
			show("random", i, n, len(data), fmt.Sprintf("%x", sum.Sum(nil)[:8]), err, err2)
			time.Sleep(time.Millisecond)
		}
	}
	data, err := os.ReadFile("log")
	show("log", fmt.Sprintf("%x", sha256.Sum256(data)), err)
	show("random", fmt.Sprintf("%x", sum.Sum(nil)))
}

// tourHalf closes one direction of a connection at a time.
func tourHalf() {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	client := must(net.Dial("tcp", l.Addr().String())).(*net.TCPConn)
	server := must(l.Accept())
	_, _ = client.Write([]byte("question"))
	fmt.Println("CloseWrite:", client.CloseWrite())
	fmt.Printf("the server reads until the end: %s\n", must(io.ReadAll(server)))
	_, err := client.Write([]byte("more"))
	fmt.Println("the client cannot write:", errors.Is(err, syscall.EPIPE))
	_, _ = server.Write([]byte("answer"))
	b := make([]byte, 100)
	fmt.Printf("the client can read: %s\n", b[:must(client.Read(b))])
	closed := make(chan error)
	go func() {
		time.Sleep(10 * time.Millisecond)
		closed <- client.CloseRead()
	}()
	n, err := client.Read(b)
	fmt.Println("CloseRead:", <-closed, "; a read that waited ends:", n, err)
	_, err = server.Write([]byte("late"))
	fmt.Println("the server can still write:", err)
	fmt.Println("close:", server.Close(), client.Close())
	fmt.Println("CloseWrite of a closed connection fails:", client.CloseWrite() != nil)
}
