package fast

import (
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// skipFsync makes fsync and fdatasync succeed at once in this process and its children, and reports
// whether the system allows that. A run is the same either way: the virtual time of these calls comes
// from the seed, and killed peers keep unsynced data. It installs a seccomp filter,
// which also reaches raw system calls and C.
func skipFsync() bool {
	arch, known := map[string]uint32{"amd64": unix.AUDIT_ARCH_X86_64, "arm64": unix.AUDIT_ARCH_AARCH64}[runtime.GOARCH]
	if !known {
		return false
	}
	const (
		load, ifEqual    = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		numberAt, archAt = 0, 4 // in struct seccomp_data
	)
	filter := [...]unix.SockFilter{ // Jt and Jf are how many instructions to skip if true and if false
		{Code: load, K: archAt},
		{Code: ifEqual, K: arch, Jf: 4},
		{Code: load, K: numberAt},
		{Code: ifEqual, K: unix.SYS_FSYNC, Jt: 1},
		{Code: ifEqual, K: unix.SYS_FDATASYNC, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO}, // with errno 0
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}

	// The thread that installs a filter needs no_new_privs. So programs that the worker starts cannot
	// gain privileges.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != nil {
		return false
	}
	// TSYNC covers all threads. Without SPEC_ALLOW, Linux before 5.16 slows the process down as a sandbox.
	const flags = unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	failed, _, _ := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	return failed == 0
}
