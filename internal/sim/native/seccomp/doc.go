// Package seccomp builds the filters that keep the system calls of guests from the real kernel. They
// protect against mistakes, and not against an attacker.
//
//	filter := seccomp.Only64Bit(seccomp.OnCalls(seccomp.Allow, unix.SYS_BRK), seccomp.Trace)
package seccomp
