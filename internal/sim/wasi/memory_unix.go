//go:build linux || darwin

package wasi

import (
	"fmt"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// image is a file with the memory from which processes start or continue. They share it, and the
// system copies a page when a process changes it.
type image struct {
	file *os.File
	size int
}

func newImage(data []byte) (image, error) {
	f, err := os.CreateTemp("", "peerlab-memory-")
	if err != nil {
		return image{}, err
	}
	_ = os.Remove(f.Name())
	_, err = f.Write(data)
	return image{f, len(data)}, err
}

// close frees an image at once, which the garbage collector would do later.
func (i image) close() { _ = i.file.Close() }

// reserve returns the memory for an instance, which begins with the image. It comes from mmap,
// because wazero copies the whole memory of an instance whenever its own kind of memory grows.
func (i image) reserve() (linear, error) {
	const access = unix.PROT_READ | unix.PROT_WRITE
	most := int64(4 << 30) // all that WebAssembly can address
	all, err := unix.Mmap(-1, 0, int(most), access, unix.MAP_PRIVATE|unix.MAP_ANON|unix.MAP_NORESERVE)
	if err != nil {
		return nil, fmt.Errorf("the simulation has too little address space (%w): it reserves 4 GiB for each "+
			"process, but uses little of that; run it after `ulimit -v unlimited`, or with fewer peers", err)
	}
	if i.size > 0 {
		at := unsafe.Pointer(&all[0])
		_, err = unix.MmapPtr(int(i.file.Fd()), 0, at, uintptr(i.size), access, unix.MAP_PRIVATE|unix.MAP_FIXED)
	}
	if err != nil {
		linear(all).release()
		return nil, fmt.Errorf("map the memory of a process from the directory %s: %w", os.TempDir(), err)
	}
	return all, nil
}

// linear is the address space of an instance. The system provides a page when it is first used.
type linear []byte

func (l linear) Reallocate(size uint64) []byte {
	if size > uint64(len(l)) {
		return nil
	}
	return l[:size]
}

// Free does nothing, because wazero does not call it if an instance fails early. See release.
func (linear) Free() {}

// release frees the memory. Call it once, after the instance has been closed.
func (l linear) release() { _ = unix.Munmap(l) }
