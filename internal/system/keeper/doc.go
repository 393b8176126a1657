// Package keeper is the process that runs above each program on Linux. It adopts orphans, signals its
// descendants, and kills them when its parent has ended. Package proctree starts it and gives it orders.
//
// A program that links this package becomes a keeper if its only argument is Command. That happens during
// initialization, because the other packages of a lab need several times the memory and the CPU time of a
// keeper. Go initializes packages in the order of their paths, as soon as their imports are ready. So this
// package must not import strings or reflect, not even through fmt or bufio: it then comes before them,
// and before all that need them.
package keeper

// Command is the only argument of a keeper.
const Command = "keep-processes"
