//go:build linux && amd64

package x86

import (
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testkit/need"
)

// someRegisters returns registers whose sums are all different.
func someRegisters() *Registers {
	r := &Registers{RIP: 0x7000_0000, FS: 1 << 62, GS: 1 << 63}
	for i := range r.General {
		r.General[i] = uint64(i*i*i+1) << 40
	}
	return r
}

func TestWritesWithoutModRM(t *testing.T) {
	t.Parallel()
	r := someRegisters()
	for code, want := range map[string]uint64{
		"\x50":                                 r.General[rsp], // push rax
		"\x67\xe8\x00\x00\x00\x00":             r.General[rsp], // addr32 call
		"\xf3\x48\xab":                         r.General[rdi], // rep stosq
		"\xa4":                                 r.General[rdi], // movsb
		"\x66\x0f\xf7\xc1":                     r.General[rdi], // maskmovdqu xmm0, xmm1
		"\xa3\x08\x07\x06\x05\x04\x03\x02\x01": 0x0102030405060708,
	} {
		if got, ok := Writes([]byte(code), r); !ok || !slices.Contains(got, want) {
			t.Errorf("%x: got %x, %v; want %x", code, got, ok, want)
		}
	}
}

func TestWritesAdmitsWhatItCannotTell(t *testing.T) {
	t.Parallel()
	for name, code := range map[string]string{
		"bts":         "\x48\x0f\xab\x03",
		"xsave":       "\x0f\xae\x20",
		"xsavec":      "\x0f\xc7\x20",
		"clzero":      "\x0f\x01\xfc",
		"movdir64b":   "\x66\x0f\x38\xf8\x03",
		"vpscatterdd": "\x62\xf2\x7d\x49\xa0\x04\x88",
		"addr32 mov":  "\x67\x89\x03",
		"incomplete":  "\x89",
	} {
		if got, ok := Writes([]byte(code), someRegisters()); ok {
			t.Errorf("%s: got %x", name, got)
		}
	}
}

// listedOperand matches a segment, a displacement, a base, an index and a scale.
var listedOperand = regexp.MustCompile(`(%[fg]s:)?(-?0x\w+)?\((%r\w+)?(?:,(%r\w+),(\d))?\)|(%[fg]s:)(0x\w+)`)

// listedAddress returns the address of the operand in memory, according to the text of objdump.
func listedAddress(i listed, r *Registers) (at uint64, ok bool) {
	m := listedOperand.FindStringSubmatch(i.text)
	if m == nil || strings.Contains(i.text, "%es:") || strings.Contains(i.text, "%ds:") { // those are for strings
		return 0, false
	}
	values := map[string]uint64{"%rip": r.RIP + uint64(len(i.code)), "%fs:": r.FS, "%gs:": r.GS}
	for n, name := range strings.Fields("ax cx dx bx sp bp si di 8 9 10 11 12 13 14 15") {
		values["%r"+name] = r.General[n]
	}
	displacement, _ := strconv.ParseInt(m[2], 0, 64)
	absolute, _ := strconv.ParseUint(m[7], 0, 64)
	scale, _ := strconv.ParseUint(m[5], 10, 64)
	return values[m[1]+m[6]] + uint64(displacement) + absolute + values[m[3]] + values[m[4]]*scale, true
}

func TestWritesAgreesWithObjdump(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	const file = "/usr/lib/x86_64-linux-gnu/libc.so.6" // it also has VEX and EVEX
	if _, err := os.Stat(file); err != nil || testing.Short() {
		t.Skip("disassembles", file)
	}
	r := someRegisters()
	checked, unknown := 0, 0
	for _, i := range objdump(t, file) {
		const fwait = 0x9b // objdump joins it to the next instruction
		want, inMemory := listedAddress(i, r)
		if !inMemory || i.code[0] == fwait {
			continue
		}
		checked++
		if got, ok := Writes(i.code, r); !ok {
			unknown++
		} else if !slices.Contains(got, want) {
			t.Fatalf("%x (%s): got %x, want %x", i.code, i.text, got, want)
		}
	}
	if unknown >= checked/100 {
		t.Errorf("%d of %d instructions are unknown", unknown, checked)
	}
}
