// Package machine runs programs built for GOOS=wasip1 on simulated machines, each process in a
// module instance of its own. The machines share a virtual clock and a simulated network. Only one
// process runs at any time, and everything random depends on one seed, so a run can be repeated. A
// World can be copied while its processes wait.
//
//	w := machine.NewWorld(ctx, seed)
//	alice := w.Add(machine.Config{Name: "alice", IP: netip.MustParseAddr("10.0.0.1")})
//	alice.Start(program, machine.Command{Args: []string{"server"}})
//	w.Run(time.Minute)
//	w.Close()
//
// Programs need the packages net, os and os/signal of package internal/sim/guest, which call the
// host functions of this package. The comment of package internal/sim follows one such call.
package machine
