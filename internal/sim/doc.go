// Package sim has what all simulations of suites share. A Spec describes one run. A Pool gives it
// to a worker process, which sends back the changes of the run's record:
//
//	pool := sim.NewPool(workerCommand)
//	defer pool.Close()
//	logs, memory, err := pool.Run(ctx, spec, book)
//
// # Words
//
// A guest is a Go program that was built for an engine, or an unmodified Linux program. The
// host is the worker that runs guests, and answers their system calls. A machine has addresses, a disk
// and a clock, and a process is one guest that runs on it. A world has all machines of a run.
//
// # Packages
//
//   - guest builds guests. Its overlays and its edits change Go's standard library, so that
//     net, os and the runtime use a machine. Package internal/system/gobuild runs the go command for it.
//   - wasm rewrites a guest, so that it compiles sooner and runs faster.
//   - goabi lists what these packages assume about Go, and what to check after a new release.
//   - machine has the world, and is the kernel of guests. It knows nothing of suites or engines.
//   - wasi and native are the engines. They run guests, and translate their system calls.
//   - host is the worker. It makes a world with one machine for the coordinator and one for each
//     peer.
//   - dump has the layout of what --dump writes.
//   - inside is the coordinator's guest. It runs the suite, and asks the host to start peers and to
//     set faults. Control lists these requests.
//   - fast is the worker for --fast, unless a suite needs machines. It uses none of the above, but
//     runs all peers in one process.
//   - seeded has the runtime that makes that worker and native guests deterministic.
//   - stdlib applies the changes that guest and seeded make to the standard library.
//
// # One system call
//
// Suppose that a program at bob calls conn.Read, and that alice writes to that connection a little
// later. Both are WebAssembly; package native describes its own way to the host.
//
//  1. In bob's guest, package net ends up in guest/overlay/net/net_fake.go. That calls hostReceive,
//     which is declared with "go:wasmimport machine receive".
//  2. wazero calls the function that export (wasi/runtime.go) has registered under this name. It
//     finds bob's instance in the context. The parameters are numbers: the socket, and the address
//     and size of the buffer in the guest's memory.
//  3. The call costs about a microsecond of virtual time (timed, in the same file). Then
//     Socket.Receive (machine/socket.go) finds no data, and returns EAGAIN. So Go's poller parks
//     the goroutine, as on Linux.
//  4. When all goroutines wait, Go's runtime calls the host function poll_oneoff with its sockets
//     and its next timer. instance.wait (wasi/instance.go) finds nothing ready, and pauses the
//     coroutine of the process. A guest that never waits is made to pause by
//     guest/overlay/runtime/machine_order.go.
//  5. World.Run (machine/world.go) goes on. It takes the next event from a sorted list, and sets
//     the clock to its time. So waiting costs nothing, and only one process runs at a time.
//  6. One of these events resumes alice. Her conn.Write reaches Socket.write (machine/stream.go) in
//     the same way. Package network/transit draws the latency from the seed, and applies the
//     faults. The data becomes an event at the time of its arrival.
//  7. At that time, World.handleEvent appends the data to bob's socket, and adds an event that resumes
//     bob.
//  8. instance.wait now finds the socket ready, and poll_oneoff returns. The goroutine calls
//     hostReceive again. This time, the host copies the data into the buffer, and conn.Read
//     returns.
//
// A paused guest has its whole state in its memory and a few global variables. So World.Fork can
// copy a world, and a Replay can return to any moment of a run.
package sim
