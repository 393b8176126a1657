package main

import (
	"os"
	"strconv"
	"syscall"
	"time"
)

// watchFile prints the beginning of a mapped file every second. With an argument, it maps for writing.
func watchFile() {
	f := must(os.OpenFile("/file", os.O_RDWR, 0))
	prot := syscall.PROT_READ
	if len(os.Args) > 2 {
		prot |= syscall.PROT_WRITE
	}
	b := must(syscall.Mmap(int(f.Fd()), 0, 1<<30, prot, syscall.MAP_SHARED))
	for {
		time.Sleep(time.Second)
		say("%s", string(b[:3]))
	}
}

// writeAt writes a text into that file, at an offset.
func writeAt() {
	must(must(os.OpenFile("/file", os.O_WRONLY, 0)).WriteAt([]byte(os.Args[2]), int64(must(strconv.Atoi(os.Args[3])))))
}
