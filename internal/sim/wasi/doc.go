// Package wasi is the engine that runs programs for GOOS=wasip1 on simulated machines. Each process is a
// module instance of wazero, whose host functions call package machine.
//
//	r, err := wasi.NewRuntime(ctx, cache)
//	…
//	program, err := wasi.Compile(ctx, r, module)
//	…
//	alice.Start(program, machine.Command{Args: []string{"server"}})
//
// Programs need the standard library of package guest. Comments here name the files of its overlay.
package wasi
