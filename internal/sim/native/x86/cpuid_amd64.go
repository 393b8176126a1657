package x86

func cpuid(leaf, subleaf uint32) (a, b, c, d uint32)

// Identify executes CPUID for a simulated program, and hides what could differ between runs. It
// answers as core 0. It also denies RDRAND, RDSEED and RDPID, so that programs avoid them even in
// generated code, which cannot be patched.
func Identify(leaf, subleaf uint32) (a, b, c, d uint32) {
	const apicID, hasRDRAND, hasRDSEED, hasRDPID = 0xff << 24, 1 << 30, 1 << 18, 1 << 22
	a, b, c, d = cpuid(leaf, subleaf)
	switch leaf {
	case 1:
		b, c = b&^apicID, c&^hasRDRAND
	case 7:
		if subleaf == 0 {
			b, c = b&^hasRDSEED, c&^hasRDPID
		}
	case 0xb, 0x1f, 0x8000_0026: // topology, with the x2APIC ID
		d = 0
	case 0x8000_001e: // AMD's IDs of the thread, the core and the node
		a, b, c = 0, b&^0xff, c&^0xff
	}
	return a, b, c, d
}
