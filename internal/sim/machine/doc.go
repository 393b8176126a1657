// Package machine is the kernel of simulated machines. The machines share a virtual clock and a
// simulated network. Only one process runs at any time, and everything random depends on one seed, so
// a run is deterministic. A World can be copied while its processes wait.
//
//	w := machine.NewWorld(ctx, seed)
//	alice := w.Add(machine.Config{Name: "alice", IP: netip.MustParseAddr("10.0.0.1")})
//	alice.Start(program, machine.Command{Args: []string{"server"}})
//	w.Run(time.Minute)
//	w.Close()
//
// An engine runs the programs: package wasi or package native. It implements the interfaces in
// engine.go, and translates system calls to the methods of Process, File and Socket. The comment of
// package internal/sim follows one such call.
package machine
