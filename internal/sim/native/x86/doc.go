// Package x86 finds the instructions whose results differ from run to run, and which Linux cannot
// trap on every processor: RDRAND, RDSEED, RDPID, and CPUID with its number of the current core.
//
//	for _, offset := range x86.Find(file) {
//		code[offset] = x86.Trap
//	}
//
// Such an instruction then raises SIGSEGV, and Trapped says what it was.
//
// The same bytes also occur inside other instructions, and in tables that assembly keeps among its code.
// Changing those would corrupt the program. So a match counts only if it lies in a known function, all of
// which decodes, and if an instruction begins there. Code that a program generates is not covered.
package x86
