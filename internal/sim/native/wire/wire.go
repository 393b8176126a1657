package wire

// The real files of a guest. Each side writes a zero byte to a pipe when its turn ends. Before the
// first one, OutFD also carries the errors of the dynamic loader.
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

// Header is the beginning of SharedFD. Except for Stack, only the side that has the turn uses it.
type Header struct {
	Now int64 // the time of the world; the guest advances it, too

	// These never change.
	HeapAt, FilesAt uint64 // the first addresses of the heap and of mapped files
	HeapMinimum     uint64 // the least heap that is collected, or 0 for Go's choice
	StackSize       uint32 // of new goroutines, or 0 for Go's choice
	Leave           uint64 // in a slot: the address of the host's function that ends a turn

	// The guest's system call, and the answer.
	Caller uint64 // the address of the goroutine
	Trap   uint64
	Arg    [6]uint64
	Next   uint64 // such as DoReturn
	Result int64
	Order  uint64 // such as OrderExit, or 0

	ToWall   int64 // what the wall clock is ahead of Now
	CallTime int64 // the duration of a system call; 0 for the coordinator
	Seed     uint64
	SlowDisk bool     // whether the guest must ask SysSyncDelay before each call
	Stalls   struct { // see machine.Stalls
		Count, Version uint64
		Until          int64
	}
	Kinds [512]uint8 // by the number of the system call

	// Waits has the waits that have begun since the last call. After SysWait, it has those that are over.
	WaitCount uint64
	Waits     [64]FileWait

	Paths       [SharedFD + 1][40]byte // the files of the copy, for DoFork
	Text, Stack [8 << 10]byte          // both end with a zero byte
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

// The values of Header.Order. A guest obeys as soon as it is back in Go code.
const (
	OrderExit  = 1 + iota // call SysCover if there is coverage, and exit
	OrderWeigh            // collect the garbage, and call SysWeighed
	OrderList             // only during SysWait: call SysGoroutine for each goroutine, and repeat SysWait
)

// The bits of Header.Kinds.
const (
	KindStall    = 15 // a goroutine can stall here; the index in machine.StallCalls
	KindSwitches = 16 // other goroutines may run before and after it
	KindFree     = 32 // it takes no time
)

// The system calls that Linux does not have.
const (
	SysBegin     = 1000 + iota // the address of the only code that may call the kernel; whether there is C; whether C handles SIGSEGV
	SysWait                    // nanoseconds, or -1; goroutines; bytes of memory
	SysSleep                   // nanoseconds, for which the whole process stands still
	SysNothing                 // empties Waits
	SysStall                   // goroutine, visits, call, hash of the stack; whether Text has that stack
	SysSyncDelay               // the number of a system call; its first and third argument
	SysSyncWrite               // the Arg of DoSyncWrite
	SysFault                   // the address of a SIGSEGV; see mapped_writes.go
	SysWeighed                 // bytes of the live heap
	SysCover                   // hash; metadata and counters, each with its size
	SysSignal                  // see overlay/os/signal
	SysWant                    // the same
	SysAddress                 // see overlay/net/interface_stub.go
	SysDroppedBy               // see package network
	SysControl                 // see package inside
	SysGoroutine               // when it started; Text has its stack
)
