package main

import (
	"fmt"
	"os"
	"syscall"
	"time"
)

const page = 4096

func mapFile(f *os.File, offset int64, size, prot, flags int) ([]byte, error) {
	return syscall.Mmap(int(f.Fd()), offset, size, prot, flags)
}

func init() {
	// The pause lets a copy of the world go on with the mappings.
	probes["mmap_follows_file"] = func() string {
		f := must(os.Create("mapped"))
		must(f.WriteString("first"))
		all := must(mapFile(f, 0, 10<<30, syscall.PROT_READ, syscall.MAP_SHARED))
		part := must(mapFile(f, page, 3, syscall.PROT_READ, syscall.MAP_SHARED))
		f.Close()
		seen := fmt.Sprintf("%d %q", len(all), all[:6])
		time.Sleep(5 * ms)
		other := must(os.OpenFile("mapped", os.O_WRONLY, 0))
		must(other.WriteAt([]byte("second page"), page-2))
		seen += fmt.Sprintf(" %q %q", all[page-3:page+10], part)
		other.Truncate(2)
		other.Truncate(2 * page)
		return join(seen, fmt.Sprintf("%q %q", all[:5], part), last(syscall.Munmap(all)), syscall.Munmap(all) == syscall.EINVAL)
	}
	probes["mmap_private"] = func() string {
		const both = syscall.PROT_READ | syscall.PROT_WRITE
		f := must(os.Create("mapped"))
		must(f.WriteString("file"))
		private := must(mapFile(f, 0, 4, both, syscall.MAP_PRIVATE))
		private[0] = 'm'
		must(f.WriteAt([]byte("s"), 4))
		fresh := must(syscall.Mmap(-1, 0, page, both, syscall.MAP_PRIVATE|syscall.MAP_ANON))
		fresh[1]++
		return join(string(private), string(must(os.ReadFile("mapped"))), fresh[0], fresh[1])
	}
	probes["mmap_errors"] = func() string {
		try := func(f *os.File, offset int64, size int) syscall.Errno {
			_, err := mapFile(f, offset, size, syscall.PROT_READ, syscall.MAP_SHARED)
			return err.(syscall.Errno)
		}
		f := must(os.Create("mapped"))
		return join(
			try(f, 1, page) == syscall.EINVAL, try(f, 0, 0) == syscall.EINVAL,
			try(must(os.OpenFile("mapped", os.O_WRONLY, 0)), 0, page) == syscall.EACCES,
			try(must(os.Open(".")), 0, page) == syscall.ENODEV,
		)
	}
}
