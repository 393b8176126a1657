// Package slot runs rebuilt Go programs inside this process, which is faster than a process for each.
// A slot is a fixed range of addresses that holds one program. Switching to the program then swaps two
// registers instead of two processes, and a start needs no exec and few page faults.
//
//	g := slot.NewGuest(slot.Request{File: file, Args: args, Seat: p.Seat(file), Lineage: p.Lineage(), Owner: owner})
//	if g == nil { … } // use a process
//	for g.Turn() { … } // answer the call in g.Header()
//
// This package is the kernel of such a guest: it loads the program (load.go), switches to it
// (switch_linux_amd64.s), passes signals on (signal.go), hands out memory (calls.go), and saves and restores
// it (snapshot.go). The guest's side is native_slot.go in guest/native/overlay. The host knows no symbol of a
// program, and changes none of its code. Package goabi has the assumptions about Go.
//
// # Terms
//
// A seat is a small number that a world gives to each running process; see machine.Process.Seat. It
// is the index of the process's slot. A lineage is a world together with its forks, of which only one
// runs at a time. So the copies of a process in these forks can share a slot: the active one has its
// memory there, and the others are kept as snapshots.
//
// # Invariants
//
// Each names one failure that it prevents. Those of single fields are beside the fields.
//
//  1. A guest runs only code of its slot, and a seccomp filter turns each instruction SYSCALL there into
//     SIGSYS. Otherwise a library in assembly would delete real files.
//  2. The register FS points into a slot exactly while its guest has the thread, and every signal passes
//     onSignal, which looks at FS. Otherwise the host's handler would take the guest's goroutine for its own.
//  3. No code of a guest runs in a real signal handler; it gets a copy of the frame on its own stack.
//     Otherwise a turn that ends in a handler would leave its frame where the next signal overwrites it.
//  4. The host's handler gets all signals that no instruction of a guest has raised, and the guest then
//     leaves the thread for a moment. Otherwise an endless loop would block the host's garbage collector,
//     and with it the watch that reports the loop.
//  5. Every start runs the whole program, from the first instruction of its runtime, in memory that equals a
//     newly loaded one. Otherwise a package variable would survive a crash.
//  6. Addresses depend only on the seat, and so only on the run. A process gets the same ones for its heap and
//     its mapped files. Otherwise a program that prints a pointer would have another log in each run.
//  7. A real system call for a guest touches only addresses of that guest. Otherwise its wrong munmap would
//     crash the host.
//
// # Differences from a process
//
// Guests are not protected from the unsafe writes of others, and an unsafe access beyond the heap raises no
// signal. Code, package variables and the program's own anonymous mappings have other addresses. A guest needs
// a real process if it outgrows its addresses, resizes an anonymous mapping, or changes the protection of its
// code or its heap; see Owner.
package slot
