//go:build linux && amd64

package seccomp

import (
	"slices"

	"golang.org/x/sys/unix"
)

// Filter is a part of a seccomp BPF program. Parts are concatenated: unless one returns a verdict,
// the next one runs.
type Filter = []unix.SockFilter

// Field is the offset of 32 bits in struct seccomp_data.
type Field uint32

// The fields. PC is the address behind the instruction that makes the call.
const (
	call Field = 0
	arch Field = 4
	PC   Field = 8
)

// Arg returns the lower half of an argument.
func Arg(index int) Field { return Field(16 + 8*index) }

// Upper returns the upper half of PC or of an argument.
func (f Field) Upper() Field { return f + 4 }

// What a filter can return.
var (
	Allow  = Filter{{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW}}
	Trap   = Filter{{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRAP}}  // SIGSYS
	Trace  = Filter{{Code: unix.BPF_RET, K: unix.SECCOMP_RET_TRACE}} // a stop under ptrace
	Refuse = Filter{{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)}}
)

// IfBits returns a filter that runs the given filters only if field&mask is one of the values.
func IfBits(field Field, mask uint32, values []uint32, then ...Filter) Filter {
	f := Filter{{Code: unix.BPF_LD | unix.BPF_ABS, K: uint32(field)}, {Code: unix.BPF_ALU | unix.BPF_AND, K: mask}}
	for i, v := range values {
		f = append(f, unix.SockFilter{Code: unix.BPF_JMP | unix.BPF_JEQ, K: v, Jt: uint8(len(values) - 1 - i)})
	}
	body := slices.Concat(then...)
	f[len(f)-1].Jf = uint8(len(body))
	return append(f, body...)
}

// If runs filters if a field has a value.
func If(field Field, value uint32, then ...Filter) Filter {
	return IfBits(field, ^uint32(0), []uint32{value}, then...)
}

// IfWithin runs filters if the first argument is in a range. Its size is a power of two of at least 4 GiB, and
// divides its first address.
func IfWithin(first, size uint64, then ...Filter) Filter {
	return IfBits(Arg(0).Upper(), ^uint32(size>>32-1), []uint32{uint32(first >> 32)}, then...)
}

// OnCalls runs a filter for some system calls.
func OnCalls(then Filter, calls ...uint32) Filter { return IfBits(call, ^uint32(0), calls, then) }

// Only64Bit returns a whole program. It refuses the calls of 32-bit code, which have other numbers.
func Only64Bit(then ...Filter) Filter {
	return append(If(arch, unix.AUDIT_ARCH_X86_64, then...), Refuse...)
}
