// Package wasi runs Go programs that were built for GOOS=wasip1 on simulated machines. Each process
// is a module instance of wazero, whose host functions call package machine, the simulated kernel.
//
//	r, err := wasi.NewRuntime(ctx, cache)
//	…
//	program, err := wasi.Compile(ctx, r, module)
//	…
//	alice.Start(program, machine.Command{Args: []string{"server"}})
//
// Programs must be built with the modified standard library of package guest. Paths such as
// overlay/runtime in these comments refer to the files of that package.
package wasi
