//go:build peerlab_seeded

// This file is added to Go's package runtime. It tells debuggers and logs which peer is running, and
// where its goroutines are.
//
// In a deterministic run, only one goroutine runs at a time. That goroutine has "the turn".

package runtime

import (
	"internal/stringslite"
	"unsafe"
)

// Users name these variables in the conditions of breakpoints. See docs/debugging.md.
var (
	Peer    string  // the peer whose goroutine has the turn, or "" for the coordinator
	Seconds float64 // the virtual time of the run
)

// seededSetDebugVars sets Peer and Seconds for a goroutine that has the turn.
func seededSetDebugVars(gp *g) {
	if !gp.inRun() {
		return
	}
	// The scheduler allows no write barrier. The group keeps its name alive.
	*(*[2]uintptr)(unsafe.Pointer(&Peer)) = *(*[2]uintptr)(unsafe.Pointer(&gp.seeded.group.Name))
	Seconds = float64(gp.bubble.now-max(seededRun.start, seededEpoch)) / 1e9
}

// SeededPrint passes output to the system of the caller's group. It returns false if there is none.
//
//go:noinline
func SeededPrint(b []byte) bool {
	system := SeededSystemOfCaller()
	if system != nil {
		system.Print(string(b))
	}
	return system != nil
}

// SeededHolder returns the goroutine that has the turn, and the name of its group.
//
//go:noinline
func SeededHolder() (goid uint64, name string) {
	if gp := seededRun.holder.ptr(); gp != nil {
		if group := gp.seeded.group; group != nil {
			return gp.goid, group.Name
		}
	}
	return 0, ""
}

// SeededGoroutine describes a goroutine: its stack, the virtual time of its go statement, and the
// result of waitsInPool. It must have the same fields as seeded.Goroutine.
type SeededGoroutine struct {
	Calls   []uintptr
	Started int64
	InPool  bool
}

// Goroutines returns the group's goroutines that do not run. It stops the world, because the garbage collector
// can move their stacks.
//
//go:noinline
func (group *SeededGroup) Goroutines() (all []SeededGoroutine) {
	defer startTheWorld(stopTheWorld(stwAllGoroutinesStack))
	forEachGRace(func(gp *g) {
		if status := readgstatus(gp); gp.seeded.group == group && (status == _Gwaiting || status == _Grunnable) {
			calls := make([]uintptr, 32)
			systemstack(func() { calls = calls[:gcallers(gp, 0, calls)] })
			all = append(all, SeededGoroutine{calls, gp.seeded.startedAt, gp.waitsInPool()})
		}
	})
	return all
}

// waitsInPool reports whether gp and others wait to receive from the same channel, as idle workers
// do. It ignores channels without data, because many goroutines wait for the same context.
func (gp *g) waitsInPool() bool {
	for s := gp.waiting; s != nil; s = s.waitlink {
		if c := s.c.get(); c != nil && c.elemsize > 0 && c.recvq.first != c.recvq.last {
			return true
		}
	}
	return false
}

// seededBuiltinPrint diverts the built-in print and println to SeededPrint. Its functions are variables,
// because the compiler forbids write barriers in all that the runtime's own prints can call.
var seededBuiltinPrint struct {
	begin  func(caller uintptr)
	end    func()
	buffer [64 << 10]byte
}

// seededBeginPrint redirects a print of the program into the buffer. Prints of the runtime still go
// to standard error.
func seededBeginPrint(caller uintptr) {
	gp := getg()
	if gp != gp.m.curg || gp.m.printlock > 0 || gp.writebuf != nil || gp.seeded.group.system == nil {
		return
	}
	name := funcname(findfunc(caller))
	for _, own := range [...]string{"runtime.", "internal/", "sync."} { // they report fatal errors
		if stringslite.HasPrefix(name, own) {
			return
		}
	}
	gp.seeded.inPrint, gp.writebuf = true, seededBuiltinPrint.buffer[:0]
}

// seededEndPrint ends the redirection, and passes the buffer on.
func seededEndPrint() {
	gp := getg()
	text := gp.writebuf
	gp.seeded.inPrint, gp.writebuf = false, nil
	SeededPrint(text)
}
