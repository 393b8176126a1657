//go:build linux && amd64

package slot

import (
	"os"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/sim/native"
	"peerlab.example/peerlab/internal/sim/native/wire"
)

// A slot is a fixed range of addresses in which a simulated Go program (a guest) runs inside this
// process. Each running process of a simulation has a small number, its "seat", which is the index
// of its slot. A "lineage" is a simulation together with its copies. Only one of these runs at a
// time, so the copies of a guest share a slot.

// The slots are between the addresses at which Go puts its heap, and those at which Linux loads programs.
const (
	firstAt   = 0x4100_0000_0000
	slotBits  = 37
	slotSize  = 1 << slotBits
	slotCount = 128
)

// These are the offsets of the parts of a slot. Each part ends where the next begins, and the
// control block, with the guest's saved registers, is at offset 0.
const (
	headerOffset   = 64 << 10 // the wire.Header
	stackOffset    = 1 << 20  // the stack of the thread, which grows down from argsOffset
	argsOffset     = stackOffset + 256<<10
	programOffset  = 4 << 20 // the program's code and variables, at their linked addresses plus the slot's base
	runtimeOffset  = 2 << 30 // what the runtime maps outside of its heap
	heapOffset     = 8 << 30
	mappingsOffset = 32 << 30 // the program's own anonymous mappings; all before them is always mapped
	filesOffset    = 64 << 30

	// FilesSize is the number of addresses for mapped files. Only a guest in its own OS process can
	// map more.
	FilesSize = slotSize - filesOffset
	// MaxMemory is the highest limit of memory for which the heap has room.
	MaxMemory = (mappingsOffset - heapOffset) / 2
)

const pageSize = machine.PageSize

type args = native.Args

// Addresses returns where the guest with a seat has its heap and its mapped files. They are the
// same whether it runs in a slot or in its own OS process.
func Addresses(seat int) (heapAt, filesAt uint64) {
	return baseOf(seat) + heapOffset, baseOf(seat) + filesOffset
}

// baseOf returns the first address for a seat. Seats from slotCount on get no slot, but run in
// their own OS processes, where they can reuse the addresses.
func baseOf(seat int) uint64 { return firstAt + uint64(seat%slotCount)*slotSize }

// slot is a range of addresses in this process, and the state of the guest that is active there.
type slot struct {
	// pool guards these two fields. While users > 0, only goroutines of that lineage touch the
	// other fields, and only one at a time. Without that rule, simulations in parallel tests would
	// run in each other's memory.
	lineage any
	users   int // the guests that are not closed

	base            uint64
	program         os.FileInfo // the loaded file, or nil; a path would not show that it was built again
	entry           uint64      // the address of the program's first instruction
	constants       addrRange   // the program's code and read-only data
	initialSnapshot *snapshot   // of the loaded program, before its first instruction

	kernelState
	// residents has the guests whose memory is in the slot now: one guest, and the copies of it
	// that were made since it last ran. All other guests have Guest.saved. Before one of them runs,
	// the others are saved. Otherwise a copy would change with its original.
	residents []*Guest
	// filesOwner is the guest whose files are mapped in the slot, or nil. Another guest must map
	// its own. Otherwise a copy would write to its original's disk.
	filesOwner *Guest

	pageMap []uint64 // a buffer for reading /proc/self/pagemap
}

var pool struct {
	sync.Mutex
	slots [slotCount]slot
}

// acquireSlot returns the slot with the index seat, and counts the caller as a user. It returns nil
// if there are not that many slots, or if an unrelated simulation, one with another lineage, is
// using the slot.
func acquireSlot(seat int, lineage any) *slot {
	pool.Lock()
	defer pool.Unlock()
	if seat >= slotCount || pool.slots[seat].users > 0 && pool.slots[seat].lineage != lineage {
		return nil
	}
	s := &pool.slots[seat]
	if seat == 0 || s.base == 0 { // once for each simulation, and for each new slot
		wrapHandlers() // os/signal may have installed further signal handlers
	}
	s.base, s.lineage = baseOf(seat), lineage
	s.users++
	return s
}

// release undoes acquireSlot. After the last user, the slot keeps its program and pages for the
// next guest, unless they take much memory.
func (s *slot) release() {
	const maxKept = 128 << 20 // includes 32 MiB that the runtime maps, but hardly touches
	pool.Lock()
	defer pool.Unlock()
	s.users--
	if s.users > 0 {
		return
	}
	s.lineage = nil
	if s.used.size()+s.mappings.size() > maxKept {
		s.unload()
	}
}

func (s *slot) rangeOf(from, to uint64) addrRange {
	return addrRange{at: s.base + from, end: s.base + to}
}
func (s *slot) header() *wire.Header { return valueAt[wire.Header](s.base + headerOffset) }
func (s *slot) control() *control    { return valueAt[control](s.base) }

func valueAt[T any](at uint64) *T     { return (*T)(unsafe.Add(nil, at)) }
func memoryAt(at, size uint64) []byte { return unsafe.Slice(valueAt[byte](at), size) }

// realCall makes a system call of the host. An error is a negative result.
func realCall(trap uint64, a args) int64 {
	r, _, errno := unix.RawSyscall6(uintptr(trap), uintptr(a[0]), uintptr(a[1]), uintptr(a[2]), uintptr(a[3]), uintptr(a[4]), uintptr(a[5]))
	if errno != 0 {
		return native.Status(errno)
	}
	return int64(r)
}

const (
	readWrite = unix.PROT_READ | unix.PROT_WRITE
	anonymous = unix.MAP_PRIVATE | unix.MAP_ANONYMOUS | unix.MAP_NORESERVE
)

func unmap(r addrRange) { realCall(unix.SYS_MUNMAP, args{r.at, r.size()}) }
