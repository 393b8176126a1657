package main

import (
	"fmt"
	"os"
	"reflect"
	"runtime"
	"runtime/debug"
	"strconv"
	"syscall"
	"time"
	"unsafe"
)

var (
	variables [64]int
	preset    = 7
	kept      [][]byte
)

func mapMemory(size int) []byte {
	b, err := syscall.Mmap(-1, 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_ANON|syscall.MAP_PRIVATE)
	if err != nil {
		panic(err)
	}
	return b
}

func mapFile(name string, size int) []byte {
	f, _ := os.Create(name)
	f.Truncate(4096)
	b, err := syscall.Mmap(int(f.Fd()), 0, size, syscall.PROT_READ|syscall.PROT_WRITE, syscall.MAP_SHARED)
	if err != nil {
		panic(err)
	}
	return b
}

// addresses prints pointers, and the order of a map whose keys point to the heap, to variables and to types.
func addresses() {
	keys := map[any]int{}
	for i := range variables {
		keys[&variables[i]], keys[new(int)] = i, -i
	}
	for i, v := range []any{1, "", 1.0, []int{}, keys, os.Stdin, time.Second} {
		keys[reflect.TypeOf(v)] = 100 + i
	}
	for _, i := range keys {
		fmt.Print(i, " ")
	}
	for range 100 {
		kept = [][]byte{make([]byte, 1<<20)}
	}
	fmt.Printf("%p %p %p %p\n", keys, kept[0], mapFile("small", 4096), mapFile("huge", 1<<35))
}

// dirty prints what it finds in each kind of memory, and changes it.
func dirty() {
	heap, mapped := make([]byte, 8<<20), mapMemory(4096)
	fmt.Println(preset, variables[9], heap[7<<20], mapped[0], os.Getenv("WORD"))
	preset, variables[9], mapped[0], kept = 1, 1, 1, append(kept, heap)
	for i := range heap {
		heap[i] = 1
	}
}

// tick counts the seconds in each kind of memory.
func tick() {
	heap, mapped, small, huge := new(int), mapMemory(4096), mapFile(os.Args[2], 4096), mapFile(os.Args[2]+"-huge", 1<<35)
	for range 3 {
		syscall.Mprotect(mapped, syscall.PROT_NONE)
		time.Sleep(time.Second)
		syscall.Mprotect(mapped, syscall.PROT_READ|syscall.PROT_WRITE)
		count++
		*heap++
		mapped[0]++
		small[0]++
		huge[0]++
		fmt.Println(count, *heap, mapped[0], small[0], huge[0])
	}
}

// protect makes a part of the heap read-only.
func protect() {
	kept = [][]byte{make([]byte, 1<<20)}
	fmt.Println(syscall.Mprotect(kept[0], syscall.PROT_READ))
}

// mapMuch maps a file that is larger than a slot.
func mapMuch() {
	mapFile("huge", 1<<38)[0]++
	fmt.Println("mapped")
}

// remap resizes an anonymous mapping.
func remap() {
	fmt.Println(raw(syscall.SYS_MREMAP, uintptr(unsafe.Pointer(&mapMemory(8192)[0])), 8192, 4096) > 0)
}

// stray passes the address of a page that it does not have to system calls.
func stray() {
	at, _ := strconv.ParseUint(os.Args[2], 0, 64)
	fmt.Println(syscall.Errno(-raw(syscall.SYS_GETCWD, uintptr(at), 4096, 0)))
	fmt.Println(syscall.Errno(-raw(syscall.SYS_MADVISE, uintptr(at), 4096, syscall.MADV_DONTNEED)))
	fmt.Println(syscall.Errno(-raw(syscall.SYS_MUNMAP, uintptr(at), 4096, 0)))
}

func overflow() {
	debug.SetMaxStack(1 << 20)
	overflow()
}

// jump calls an address at which there is no code.
func jump() {
	address := new(uintptr(8))
	(*(*func())(unsafe.Pointer(&address)))()
}

// grow takes memory without any system call of its own.
func grow() {
	for {
		b := make([]byte, 1<<20)
		for i := 0; i < len(b); i += 4096 {
			b[i] = 1
		}
		kept = append(kept, b)
	}
}

// heap makes some megabytes of garbage, and prints whether any was collected.
func heap() {
	n, _ := strconv.Atoi(os.Args[2])
	for range n {
		kept = [][]byte{make([]byte, 1<<20)}
	}
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	fmt.Println(stats.NumGC > 0)
}
