// Package goabi lists everything that the simulation assumes about Go's compiler, linker, runtime and standard
// library. Go promises none of it. The assumptions must hold for all supported versions at once,
// because a program from one version may run in a host from another.
//
// A guest is a simulated program, and the host is the process that runs guests. With the flag
// --fast, peers run as native code, and one goroutine at a time has the turn, which is the right to
// run.
//
// To support a new release of Go:
//
//  1. Add it to Releases, and to editsOf in seeded/edits.go.
//  2. For each "Check" below, compare the named source in the directories GOROOT/src of the new and the
//     previous release. Tests notice many changes, but not all.
//  3. Run go test ./internal/sim/... ./internal/system/gobuild ./internal/command with the oldest and the
//     newest release.
//  4. Name the new version in README.md.
package goabi

import (
	"go/version"
	"slices"
	"strings"
)

// Releases has the latest checked release of each supported version of Go, the oldest first.
var Releases = []string{"go1.26.8", "go1.27.3"}

// Newest returns the release that builds simulations if the user's Go is not supported.
func Newest() string { return Releases[len(Releases)-1] }

// Supports reports whether a release such as "go1.26.2" belongs to a supported version.
func Supports(release string) bool {
	release, _, _ = strings.Cut(release, " ") // a distribution may add its name
	return slices.ContainsFunc(Releases, func(r string) bool { return version.Lang(r) == version.Lang(release) })
}

// versions returns the supported versions for a message, such as "Go 1.20 to 1.22".
func versions() string {
	number := func(release string) string { return strings.TrimPrefix(version.Lang(release), "go") }
	return "Go " + number(Releases[0]) + " to " + number(Newest())
}

// Advice ends a message about the simulation. It says how to get a supported version.
func Advice() string {
	return "it supports " + versions() + ": choose one with GOTOOLCHAIN, such as " + Newest()
}

// Functions in WebAssembly.
//
// Go compiles a function into a series of code segments, and a branch table that jumps to the one
// where it begins or resumes. It reloads the stack pointer after each call, and a stack moves only
// while its functions are unwound. A goroutine resumes only after a call, or at the call of
// DeferReturn. A nil check is a call of Sigpanic, which never returns. Package wasm, which
// optimizes modules, leaves a function alone if it has another form, or an unknown instruction such
// as those for SIMD.
//
// Check: preprocess and assemble in cmd/internal/obj/wasm, and cmd/compile/internal/wasm/ssa.go.
// TestPassesApply notices if the passes miss many functions, and TestRewriting if a pass breaks
// one.
const (
	// OrdinaryType is the index of the type of a Go function. Such a function takes LocalPC, and returns
	// whether it unwinds.
	OrdinaryType = 0
	// LocalPC is the variable that says where a function begins or resumes.
	LocalPC = 0
	// LocalSP is the variable with a copy of the stack pointer.
	LocalSP = 1
	// ReturnAddress is the size of a return address. The caller pushes it, and the callee removes it.
	ReturnAddress = 8
	// PlaceBits is the number of low bits in a code address that select a place in a function. The
	// other bits select the function.
	PlaceBits = 16
)

// Names of functions, as the linker writes them.
//
// Check: the runtime still has them, and writeNameSec in cmd/link/internal/wasm.
const (
	DeferReturn = "runtime.deferreturn"
	Sigpanic    = "runtime.sigpanic"
	Goexit      = "runtime.goexit" // the outermost call of each goroutine
	Start       = "runtime.rt0_go" // the only function whose code has addresses as 32-bit constants
)

// InRuntime reports whether the linker's name of a function belongs to the runtime.
func InRuntime(function string) bool {
	return strings.HasPrefix(function, "runtime.") || strings.HasPrefix(function, "internal_runtime_")
}

// WebAssembly modules.
//
// A module imports only functions, and random_get is among them. Its one table has all other functions
// in their order. Each data segment has a constant address. The section "name" has only the names of
// functions, and the section "producers" begins with the release of Go.
//
// Check: asmb2 and the functions that it calls in cmd/link/internal/wasm.
const (
	// FirstEntry is the place of the first function in the table. Check: funcValueOffset in
	// cmd/link/internal/wasm.
	FirstEntry = 0x1000
	// FirstUnused and EndOfUnused enclose memory that only GOOS=js uses. Check: wasmMinDataAddr in
	// cmd/link/internal/ld.
	FirstUnused = 4096
	EndOfUnused = 4096 + 8192
	// UnusedPerFunction is how many bytes the linker leaves free for each function at the beginning
	// of the memory, as if its code were there. Check: assignAddress in cmd/link/internal/wasm, and
	// address in cmd/link/internal/ld.
	UnusedPerFunction = 16
	// MainPath precedes the import path of the main package. Check: infoStart in
	// cmd/go/internal/modload, and BuildInfo.String in runtime/debug.
	MainPath = "\xc1\x07\xe6\xd6\x18\xe6path\t"
)

// The global variables of a WebAssembly module.
//
// Check: writeGlobalSec in cmd/link/internal/wasm.
const (
	// GlobalTypes has a byte for the type of each one: SP, CTXT, g, RET0 to RET3, and PAUSE.
	GlobalTypes = "\x7f\x7e\x7e\x7e\x7e\x7e\x7e\x7f"
	// Globals is their number.
	Globals = len(GlobalTypes)
	// GlobalSP is the index of the stack pointer.
	GlobalSP = 0
	// GlobalG is the index of the address of the running goroutine.
	GlobalG = 2
)

// Snapshots of a running WebAssembly program.
//
// A program has one thread, and waits only in poll_oneoff. The stacks of all goroutines are in linear
// memory, so that memory and the global variables are the whole state of a program that waits.
//
// Check: runtime/netpoll_wasip1.go, lock_wasip1.go and os_wasip1.go. The tests of World.Fork notice
// most changes.
const (
	// ResumeLoop continues at the return address below the stack pointer. Check: runtime/asm_wasm.s.
	ResumeLoop = "wasm_pc_f_loop"
	// PollResult is the distance from the stack pointer to the result of poll_oneoff, which follows four
	// parameters. Check: genWasmImportWrapper in cmd/internal/obj/wasm.
	PollResult = ReturnAddress + 4*8
)

// The stack trace of a program in an endless loop, which package wasi reads from outside. The
// numbers are the offsets of fields.
//
// Check: g and _func in runtime/runtime2.go; pcHeader, functab and step in runtime/symtab.go.
// TestPlaceOfLoop notices changes.
const (
	TableMagic = "\xf1\xff\xff\xff\x00\x00\x01\x08" // the beginning of pcHeader

	StackEnd   = 8  // g.stack.hi
	SavedPC    = 64 // g.sched.pc
	TableCount = 8  // pcHeader.nfunc
	TableParts = 32 // pcHeader.funcnameOffset, then cuOffset, filetabOffset, pctabOffset and pclnOffset
	FuncName   = 4  // _func.nameOff
	FuncFrame  = 16 // _func.pcsp
	FuncFile   = 20 // _func.pcfile
	FuncLine   = 24 // _func.pcln
	FuncUnit   = 32 // _func.cuOffset
)

// Relocations is the ELF section that lets package slot load a native program at another address.
//
// Packages that were compiled for an ordinary executable can be linked with -buildmode=pie. The
// linker then lists each address in the data in one section. It also fills in each address as if
// the program were loaded where the file says. Only the segment with the variables is longer in
// memory than in the file. A program without such a section runs as a process. Check: adddynrel in
// cmd/link/internal/amd64.
//
// Package slot also makes the following assumptions about the runtime.
//
// The runtime finds its goroutine through FS, which it sets once. Assembly may change all registers but SP and
// BP. Until its first turn ends, it needs only the system calls in slot/calls.go. It maps its heap at the first
// hint, expects no protection of its memory, and handles signals on the stack that it names to sigaltstack.
// Check: rt0_go, schedinit, mem_linux.go, minit and sigtrampgo in the runtime.
//
// In the host, the handler of a signal tolerates an unknown address of code, and sysmon sends a signal to a
// goroutine that has run for long. Check: doSigPreempt, sigprof and retake. The tests of package rebuilt notice changes.
const Relocations = ".rela" //nolint:misspell // it is the name of the section

// Replaced has the files of the standard library that the overlay of package guest replaces, with
// the beginning of their SHA-256 checksums. A changed file stops no build, since most changes are
// harmless. It fails TestStandardLibrary, and the error of a failed build names it.
//
// Check: carry each change over to the overlay, or make sure that it does not matter there.
var Replaced = map[string]string{
	"net/net_fake.go":        "784b369c57be",
	"net/sockopt_fake.go":    "bdba16955690",
	"net/sockoptip_stub.go":  "98a3a146715a",
	"net/tcpsockopt_stub.go": "95fae3835bd8",
	"os/executable_wasm.go":  "f63828c80a46",
	"os/pipe_wasm.go":        "489f8474573b",
	"os/sys_bsd.go":          "0a5cd4a328bb",
}

// The remaining assumptions have no constants.
//
// Edits. Each edit in guest/*edits.go and seeded/edits.go finds its text, or Newest takes the place of
// that Go. With Newest, the build fails and names the edit.
// Check: the code around each edit still means the same.
//
// System calls. Package wasi has all functions that Go imports from WASI, and none of them reaches
// the real clock, disk or random numbers. Check: go:wasmimport in runtime, syscall and internal.
//
// Random numbers. The runtime draws only from m.chacha8 and m.cheaprand, which
// guest/overlay/runtime/machine_random.go lets the host replace for a new seed. Go 1.27 also has
// m.cheaprand64, but never reads it on WebAssembly. Check: runtime/rand.go and internal/chacha8rand.
//
// Clock. Package time reads the clock only through time_runtimeNow and time_runtimeNano, and a
// goroutine may yield there. Check: runtime/time.go. The runtime asks the host for the time only in nanotime1
// and walltime1. Check: runtime/os_wasip1.go.
//
// Scheduling. There is one P, no sysmon and no preemption, and schedule picks every goroutine that
// runs. See guest/overlay/runtime/machine_order.go. Check: schedule, findRunnable, newproc1 and the run
// queue in runtime/proc.go.
//
// Stalls. A goroutine may sleep at the beginning of sync.Mutex.Lock and RWMutex.RLock, unless it is pinned.
// callers returns addresses that follow their calls, also for inlined ones. Check: runtime/traceback.go.
// TestStall notices changes.
//
// The live heap. After schedEnableUser(false), only the runtime's goroutines run, and they can finish GC.
// gcController.heapMarked then has the result. Check: runtime/proc.go and mgc.go. TestUsage notices changes.
//
// Virtual time with --fast. synctest.Test accepts a new(testing.T), and panics if goroutines remain.
// Check: testing/synctest, and testingSynctestTest in testing. The tests of package fast notice changes.
//
// Turns with --fast. A goroutine of a bubble blocks only in park_m, and becomes runnable through
// runqput. seededOnPark lists the reasons for which one goroutine waits for another. The runtime's
// own calls of Gosched must keep the turn. Check: runtime/proc.go and synctest.go, waitReason in
// runtime2.go, and all calls of Gosched.
//
// The whole program with --fast. seededClockLoop runs timers as synctestRun does. A system call passes through
// reentersyscall and exitsyscall. Check: those functions, new uses of g.bubble, and new packages that start
// a goroutine which waits for the runtime, as os/signal does.
//
// Symbols with --fast. go:linkname can give a function of the runtime another symbol, and its own symbol to another
// function. Check: new clocks and sources of random numbers in the runtime's "hall of shame", and assembly that
// calls nanotime or cheaprand.
//
// Other nondeterminism with --fast. A new source fails no build, and TestProbe in package seeded tries only
// the known ones. Check: the uses of cheaprand and runtime.rand, each place where internal/runtime/maps hashes
// a key, and new packages that show the garbage collector to a program, as weak does.
//
// Native machines. A guest starts no second thread. Only linux.Syscall6 reaches the real kernel, within its
// first 32 bytes, and the runtime passes it no descriptor of the program. Check: the callers of newm, and of
// package internal/runtime/syscall/linux. The host names the files of coverage. Check: internal/coverage/defs.go.
//
// Goroutines with --fast. While the world is stopped, the runtime can allocate, and gcallers can read the stack of
// another goroutine. g.waiting lists the channels for which it waits. Check: runtime/mprof.go and select.go.
//
// Stack sizes with --fast. seeded.StartStacksAt sets a uint32 of the runtime, which may change at any time.
// Check: startingStackSize in runtime/stack.go and proc.go.
//
// Stack traces. sim/abort.go, sim/fast and command/stack.go parse them. Check: goroutineheader
// and traceback2 in runtime/traceback.go, and printpanics and fatal in runtime/panic.go.
//
// The go command. Packages guest and gobuild read its error messages, and the build ID near the
// beginning of a program. Their tests notice changes.
