package guest

import (
	"fmt"

	"peerlab.example/peerlab/internal/sim/native/wire"
	"peerlab.example/peerlab/internal/sim/stdlib"
)

const (
	proc       = "runtime/proc.go"
	netpoll    = "runtime/netpoll.go"
	epoll      = "runtime/netpoll_epoll.go"
	syscalls   = "syscall/syscall_linux.go"
	interfaces = "net/interface_linux.go"
	signals    = "os/signal/signal_unix.go"
	coverage   = "internal/coverage/cfile/emit.go"
)

// nativeEdits are the small changes to Go's standard library for native machines, which run a
// program on the real processor and simulate its system calls. They apply on top of the changes of
// package seeded. Each names a file, a text in it, and the code that goes before, after or in place
// of that text. The functions that this code calls are in native/overlay. "return;" at the start of
// a function disables it.
var nativeEdits = []stdlib.Edit{
	// A program has only one thread, so that the kernel's scheduler cannot affect it.
	change(proc, `haveSysmon = GOARCH != "wasm"`, "haveSysmon = false"),
	before(proc, "\tif procresize(procs) != nil {", "procs = 1;"),
	change(proc, "\tdefaultGOMAXPROCSInit()", ""),
	after(proc, "func wakep() {", "return;"),
	after(proc, "func startTemplateThread() {", "return;"),
	after(proc, "ockOSThread() {", "return;").Times(6), // all functions that lock or unlock a thread
	change("runtime/debug.go", `GOARCH == "wasm" && n > 1`, "n > 1"),
	after("runtime/cgroup_linux.go", "func defaultGOMAXPROCS(ncpu int32) int32 {", "return 1;"),
	after("runtime/mgcscavenge.go", "func (s *scavengerState) wake() {", "return;"),

	// When C calls Go, the only thread may run other goroutines before that call returns. Their
	// calls of C then need another system stack.
	after("runtime/runtime2.go", "; seeded seededG", "; callbacks int32"),
	before("runtime/cgocall.go", "\tcb(frame)", "defer nativeLeaveCallback(nativeEnterCallback());"),
	after("runtime/cgocall.go", "\tKeepAlive(mp)", "; nativeBackFromC()"),

	// Calls by a debugger, CPU profiles and execution traces are not supported.
	after("runtime/debugcall.go", "func debugCallCheck(pc uintptr) string {", `return "a simulated machine cannot call functions";`),
	after("runtime/pprof/pprof.go", "func StartCPUProfile(w io.Writer) error {", `return fmt.Errorf("`+needsThread+`");`),
	after("runtime/trace.go", "func StartTrace() error {", `return errorString("`+needsThread+`");`),

	// The program connects to the host, the process that simulates its machine, and runs only when
	// the host lets it.
	after("runtime/os_linux.go", "func osinit() {", "nativeOpen(); numCPUStartup = 1; return;"), // the rest asks the real kernel
	before(proc, "\tlast := lastmoduledatap", "nativeStart();"),
	before(proc, "\tfn := main_main", "nativeMain();"),
	// After many turns in a row, the program's main loop (nativeLoop) gets the next one. It is the
	// root goroutine of the synctest bubble in which the whole program runs.
	after("runtime/seeded_turn.go", "func seededPickNext() seededEntry {",
		"if nativeBusy() { return seededEntry{g: seededBubble.root.guintptr()} }"),
	before("sync/seeded_lock.go", "runtime.SeededBeforeLock(", "runtime.NativeStallSite(0);"), // a goroutine may be stalled before a lock

	// The clock is virtual and random numbers are fixed, also for the garbage collector. So even
	// addresses are the same in each run.
	change("runtime/seeded_clock.go", "seededClock.lead++", "nativeAdvance(1)"), // advance the time itself, and not an offset
	change("runtime/time_nofake.go", "return nanotime1()", "return seededBubble.now"),
	after("runtime/vdso_linux.go", "func vdsoauxv(tag, val uintptr) {", "nativeReadAuxv(tag, val); return;"),
	change("runtime/rand.go", "globalRand.state.Init(*seed)", "globalRand.state.Init([32]byte{1})"),

	// The host does the work of the network poller.
	after(netpoll, "func netpollGenericInit() {", "return;"),
	after(netpoll, "\tpd.self = pd", "; pd.rt.isFake, pd.wt.isFake = true, true"), // deadlines use virtual time
	before(netpoll, "\t\tgopark(netpollblockcommit,", "nativeAwaitIO(pd, mode);"),
	after(epoll, "func netpollopen(fd uintptr, pd *pollDesc) uintptr {", "return 0;"),
	after(epoll, "func netpollclose(fd uintptr) uintptr {", "return 0;"),
	after(epoll, "func netpollBreak() {", "return;"),
	change("os/file_unix.go", "pollable := kind == kindOpenFile || ", "pollable := "),

	// System calls. golang.org/x/sys/unix jumps to these functions. All other calls raise SIGSYS.
	change(syscalls, "r1, r2, errno = linux.Syscall6(", "_ = linux.Syscall6; r1, r2, errno = runtime.NativeSyscall("),
	change(syscalls, "= runtime_doAllThreadsSyscall(", "= runtime.NativeSyscall(").Times(2),
	after("runtime/os_linux.go", "func fcntl(fd, cmd, arg int32) (ret int32, errno int32) {", "if getg().seeded.simulated { "+
		"r, _, e := NativeSyscall(linux.SYS_FCNTL, uintptr(fd), uintptr(cmd), uintptr(arg), 0, 0, 0); return int32(r), int32(e) }"),
	change(syscalls, "\truntime_entersyscall()\n", "\n").Times(2),
	change(syscalls, "\truntime_exitsyscall()\n", "\n").Times(2),
	after("runtime/signal_unix.go", "\tmp := gsignal.m\n\tc := &sigctxt{info, ctxt}", "; if nativeSignal(sig, c, gp) { return }"),
	after("runtime/os_linux.go", "\tsigfillset(&sa.sa_mask)", "; sa.sa_mask &^= 1 << (_SIGSYS - 1)"),
	before("runtime/time_nofake.go", "\treturn write1(fd, p, n)",
		"if nativeHeaderAddr != 0 { return int32(nativeCallHost(nrWrite, &[6]uint64{uint64(fd), uint64(uintptr(p)), uint64(n)})) };"),
	// A rebuilt program cannot start others. The host rejects this call, and notes it for the user.
	after("syscall/exec_unix.go", "func forkExec(argv0 string, argv []string, attr *ProcAttr) (pid int, err error) {",
		"_, _, err = RawSyscall(SYS_EXECVE, 0, 0, 0); return 0, err;"),
	change("os/exec/lp_unix.go", "not found in $PATH", cannotStart),
	// These two files come from the WebAssembly overlay (sharedOverlayFiles). The functions that
	// they import from the host become system calls.
	after(interfaces, `import "unsafe"`, `; import "syscall"`),
	after(interfaces, "func hostAddress(addr unsafe.Pointer) int32", hostCall(wire.SysAddress, "addr", "0")),
	change(interfaces, "var own hostAddr", "var own [4]byte"),
	change(interfaces, "own.ip()", "own[:]"),
	after(signals, "func hostSignal() int32", hostCall(wire.SysSignal, "0", "0")),
	after(signals, "func hostWant(signal, how int32) int32", hostCall(wire.SysSignalAction, "signal", "how")),

	// These skip work at the start of a program.
	change(proc, "\tmoduledataverify()", ""),
	after("runtime/signal_unix.go", "if t.flags == 0 || t.flags&_SigDefault != 0", " || nativeNeedsNoHandler(i)"),
	after("runtime/set_vma_name_linux.go", "length uintptr, name string) {", "return;"),

	// The heap, stacks and coverage.
	before("runtime/malloc.go", "\t\t\thintList := &mheap_.arenaHints", "if i == 0 { p = nativeHeapHint(p) };"),
	after("runtime/mgcpacer.go", "\tc.setGCPercent(gcPercent)", "; c.heapMinimum = nativeHeapMinimum(c.heapMinimum)"),
	change(proc, "malg(stackMin)", "malg(nativeStackSize())"),
	before("runtime/mem_linux.go", "\t// Disable huge pages if the GODEBUG", `if vmaName == "heap" { nativeHeapGrew(v, n) }`),
	// A sync.Pool has one stack of items, instead of one for each role as in package seeded.
	change("sync/pool.go", "seeded [runtime.SeededRoleCount]poolChain", "native *poolChain"),
	change("sync/seeded_pool.go", "return &p.seeded[runtime.SeededRole()]", "_ = runtime.SeededRole; return p.nativeStack()"),
	change(coverage, "capturedOsArgs = captureOsArgs()", ""), // at a kill, reading them can be a data race
	after(coverage, "func emitMetaData() {", "return;"),
	after(coverage, "func emitCounterData() {", "runtime.SeededOutside(nativeEmit); return;"),
}

const needsThread = "a simulated machine has no thread for a profile or a trace; use --runner process"

// hostCall returns the source of a function body that makes a system call which only the simulation
// has. trap is its number, and a and b are its arguments.
func hostCall(trap int, a, b string) string {
	return fmt.Sprintf("{ r, _, _ := syscall.RawSyscall(%d, uintptr(%s), uintptr(%s), 0); return int32(r) }", trap, a, b)
}
