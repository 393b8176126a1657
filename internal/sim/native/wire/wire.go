package wire

// These are the real file descriptors of a guest that runs as a process. The host and the guest take
// turns, and each writes a zero byte to a pipe when its turn ends. Before the guest's first such byte,
// OutFD also carries the errors of the dynamic loader.
const (
	OutFD = 2 + iota
	InFD
	SharedFD
)

// HeaderAt is the address of the Header in a process.
const HeaderAt = 0x6000_0000_0000

// SlotTag marks the address of the Header in the auxiliary vector of a guest that runs in a slot.
const SlotTag = 0x736c6f74

// SlotSignals has a bit for each signal that such a guest can get: StackSignal, and those that an
// instruction raises, which are SIGILL, SIGTRAP, SIGBUS, SIGFPE, SIGSEGV and SIGSYS.
const SlotSignals = 1<<StackSignal | 1<<4 | 1<<5 | 1<<7 | 1<<8 | 1<<11 | 1<<31

// StackSignal makes a guest fill Header.Stack. It is SIGUSR1.
const StackSignal = 10

// Header is the shared memory through which a guest makes system calls. It is at the beginning of
// SharedFD. Except for Stack, only the side that has the turn uses it.
type Header struct {
	Now int64 // the time of the world; the guest advances it, too

	// These never change.
	HeapAt, FilesAt uint64 // the first addresses of the heap and of mapped files
	HeapMinimum     uint64 // the heap size below which no garbage is collected, or 0 for Go's choice
	StackSize       uint32 // of new goroutines, or 0 for Go's choice
	Leave           uint64 // in a slot: the address of the host's function that ends a turn

	// The guest's system call, and the answer.
	Caller uint64 // the address of the goroutine
	Trap   uint64 // the number of the call
	Arg    [6]uint64
	Next   uint64 // what the guest does with the answer, such as DoReturn
	Result int64
	Order  uint64 // an extra request of the host, such as OrderExit, or 0

	ToWall   int64 // how far the wall clock is ahead of Now
	CallTime int64 // the duration of a system call; 0 for the coordinator
	Seed     uint64
	SlowDisk bool     // whether the guest must ask SysSyncDelay before each call
	Stalls   struct { // see machine.Stalls
		Count, Version uint64
		Until          int64
	}
	Kinds [512]uint8 // flags such as KindSwitches, indexed by the number of the system call

	// In Waits, the guest lists the waits for files that have begun since its last call. In the
	// answer to SysWait, the host lists those that are over.
	WaitCount uint64
	Waits     [64]FileWait

	Paths       [SharedFD + 1][40]byte // for DoFork: the paths from which the copy opens its descriptors
	Text, Stack [8 << 10]byte          // stack traces for a system call and for StackSignal; both end with a zero byte
}

// FileWait says that a goroutine waits for a file or a socket.
type FileWait struct {
	Desc     uint64 // the address of a pollDesc
	FD, Mode int32  // Mode is 'r', 'w' or EndSleep
}

// EndSleep is the Mode with which the host cuts the sleep of DoAgain short. Desc is then a Header.Caller.
const EndSleep = 's'

// The values of Header.Next.
const (
	DoReturn    = iota // return Result
	DoAgain            // sleep for Result, and repeat the call
	DoSleep            // sleep for Result, and return 0
	DoSyncWrite        // sleep as for a sync and for Arg[0], and return the result of SysSyncWrite
	DoKernel           // pass Trap and Arg to the real kernel, set Result, and wait for another answer
	DoFork             // copy the process, set Result to its ID, and wait for another answer
)

// The values of Header.Order. A guest carries out the order as soon as it is back in Go code.
const (
	OrderExit        = 1 + iota // call SysCover if there is coverage, and exit
	OrderMeasureHeap            // collect the garbage, and call SysLiveHeap
	OrderList                   // only during SysWait: call SysGoroutine for each goroutine, and repeat SysWait
)

// The bits of Header.Kinds.
const (
	KindStall    = 15 // a mask for the index in machine.StallCalls; if not 0, a goroutine can stall here
	KindSwitches = 16 // other goroutines may run before and after it
	KindFree     = 32 // it takes no time
)

// These are the system calls that only the simulation has. Package rebuilt implements them.
const (
	// SysBegin(trustedPC, hasC, handlesFaults) is called before packages are initialized. trustedPC is
	// the address of the only function that may call the real kernel.
	SysBegin = 1000 + iota
	// SysWait(timeout, goroutines, memory) waits for files, for timeout nanoseconds or without limit if
	// that is -1. The other two report the guest's usage.
	SysWait
	// SysSleep(nanoseconds) stops the whole process.
	SysSleep
	// SysFlushWaits() does nothing, except that the host empties Waits, as in any call.
	SysFlushWaits
	// SysStall(goroutine, visits, call, stackHash, textHasStack) returns how long a goroutine must
	// stall, or -1 if the host needs the stack in Text.
	SysStall
	// SysSyncDelay(trap, arg0, arg2) returns how long a slow disk delays a system call.
	SysSyncDelay
	// SysSyncWrite finishes a write to a file with O_SYNC. It takes the Arg of DoSyncWrite.
	SysSyncWrite
	// SysFault(address) reports a SIGSEGV. See mapped_writes.go in package native.
	SysFault
	// SysLiveHeap(bytes) answers OrderMeasureHeap.
	SysLiveHeap
	// SysCover(hash, meta, metaSize, counters, countersSize) passes on the coverage data.
	SysCover
	// SysSignal() returns the next pending signal, or 0.
	SysSignal
	// SysSignalAction(signal, how) says what to do with a signal. See guest/overlay/os/signal.
	SysSignalAction
	// SysAddress(to) stores the machine's IPv4 address.
	SysAddress
	// SysDroppedBy(port, to, size) is for package network.
	SysDroppedBy
	// SysControl(op, name, nameSize, text, textSize) is a request of package inside.
	SysControl
	// SysGoroutine(startedAt) reports one goroutine for OrderList. Text has its stack.
	SysGoroutine
)
