//go:build linux && amd64

package native

import (
	"fmt"
	"math/bits"
	"strings"

	"golang.org/x/sys/unix"

	"peerlab.example/peerlab/internal/sim/machine"
)

// This file describes how well simulated machines support each system call, and records what a
// program has asked for in vain. A failed run shows these missing features to the user.

// Table has system calls by their numbers. A call without a row is recorded as missing, and fails with
// ENOSYS. "task generate" writes docs/reference/syscalls.md from the tables.
type Table map[int]Row

// Row is an entry of a Table: the handler of a system call, and how well machines support it.
type Row struct {
	handler Handler
	support supportLevel
	limit   string // for a partial call, a few words for the manual on what differs from Linux
}

type supportLevel int

const (
	fullSupport supportLevel = iota + 1
	partialSupport
	noVisibleEffect
	optionalCall
)

// Supported is the row of a call that works as on Linux.
func Supported(h Handler) Row { return Row{handler: h, support: fullSupport} }

// Partial is the row of a call that works within a limit. If its handler can tell that a program
// exceeds that limit, it calls Lacks or Ignores.
func Partial(h Handler, limit string) Row { return Row{h, partialSupport, limit} }

// NoEffect is the row of a call whose effect no simulated program could see. It succeeds.
func NoEffect() Row { return Row{handler: Always(0), support: noVisibleEffect} }

// Optional is the row of a call that always fails with errno, as it does on some real systems, so
// that programs have a fallback. It is not recorded as missing, because common libraries try it in
// nearly every run.
func Optional(errno unix.Errno) Row {
	return Row{handler: Always(Status(errno)), support: optionalCall}
}

// Lacks records that the current system call asks for something that machines do not have, such as a
// flag. It returns the result of the call, which fails as on a Linux without that feature:
//
//	return p.Lacks(renameFlagNames.ofBits(flags), unix.EINVAL)
func (p *Process) Lacks(feature string, errno unix.Errno) int64 {
	call := callNames.of(p.Call.Trap)
	if feature != "" {
		call += " with " + feature
	}
	p.Process.Lacks(machine.Feature{Call: call, Errno: unix.ErrnoName(errno)})
	return Status(errno)
}

// Ignores is like Lacks, for a call that succeeds without the feature. It returns 0.
func (p *Process) Ignores(feature string) int64 { return p.Lacks(feature, 0) }

// constantNames maps the values of one kind of constant to their names. The tables are generated;
// see nameGroups.
type constantNames struct {
	kind    string
	byValue map[uint64]string
}

// of returns the name of a value, or else its kind and number.
func (n constantNames) of(value uint64) string {
	if name, ok := n.byValue[value]; ok {
		return name
	}
	return fmt.Sprintf("%s %#x", n.kind, value)
}

// ofBits returns the names of all bits of a value, as in MSG_OOB|MSG_EOR.
func (n constantNames) ofBits(value uint64) string {
	var all []string
	for ; value != 0; value &= value - 1 {
		all = append(all, n.of(1<<bits.TrailingZeros64(value)))
	}
	return strings.Join(all, "|")
}
