// Package runner has the common parts of all runners. A runner supplies the machines of a run: local
// directories with processes, network namespaces, pods, simulated machines, or those of people. It
// knows nothing of the program that runs on them.
//
// To add a runner, add a subdirectory with its flags and:
//
//   - a [Runner], listed in internal/cli/coordinator/coordinator.go. Its About says what its machines
//     support.
//   - a crew.Machine for each peer. Embed crew.Bare for unsupported operations.
//   - a lab.Machines, which its Run passes to lab.Lab.
//
// With supervisors, supervised.Launcher replaces the last two. Only Abilities in suite/abilities.go
// decides what a program can do with a runner.
package runner
