//go:build linux && amd64

package rebuilt

import (
	"debug/elf"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// vdsoCalls has the functions of Linux's vDSO, with which C code would get the real time and real
// random numbers without a system call, and so bypass the simulation. It maps each to its system
// call.
var vdsoCalls = map[string]uint16{
	"__vdso_clock_gettime": unix.SYS_CLOCK_GETTIME, "__vdso_gettimeofday": unix.SYS_GETTIMEOFDAY,
	"__vdso_time": unix.SYS_TIME, "__vdso_getrandom": unix.SYS_GETRANDOM, "__vdso_getcpu": unix.SYS_GETCPU,
}

// disableVDSO overwrites those functions in the child, so that they make system calls. It writes
// through /proc/PID/mem, as a debugger does for a breakpoint.
func (c *childProcess) disableVDSO() error {
	base, err := vdsoOf(c.RealPID())
	if base == 0 {
		return err
	}
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", c.RealPID()), os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer memory.Close()
	library, err := elf.NewFile(io.NewSectionReader(memory, base, 1<<20))
	if err != nil {
		return err
	}
	symbols, err := library.DynamicSymbols()
	for _, s := range symbols {
		if trap, ok := vdsoCalls[s.Name]; ok && err == nil {
			code := []byte{0xb8, byte(trap), byte(trap >> 8), 0, 0, 0x0f, 0x05, 0xc3} // MOVL $trap, AX; SYSCALL; RET
			_, err = memory.WriteAt(code, base+int64(s.Value))
		}
	}
	return err
}

// vdsoOf returns the address of the vDSO in a process, or 0.
func vdsoOf(pid int) (int64, error) {
	const tag = 33 // AT_SYSINFO_EHDR
	vector, err := os.ReadFile(fmt.Sprintf("/proc/%d/auxv", pid))
	for entry := range slices.Chunk(vector, 16) {
		if binary.LittleEndian.Uint64(entry) == tag {
			return int64(binary.LittleEndian.Uint64(entry[8:])), nil
		}
	}
	return 0, err
}
