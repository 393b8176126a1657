//go:build linux && amd64

package x86

import (
	"bytes"
	"debug/elf"
	"encoding/hex"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

func TestTrapped(t *testing.T) {
	t.Parallel()
	for code, want := range map[string]Instruction{
		"\xf4\xa2":             {Op: CPUID, Length: 2},
		"\xf4\xc7\xf0":         {Op: Random, Length: 3, Register: 0, Size: 4},  // rdrand eax
		"\x66\xf4\xc7\xf9":     {Op: Random, Length: 4, Register: 1, Size: 2},  // rdseed cx
		"\x49\xf4\xc7\xf2":     {Op: Random, Length: 4, Register: 10, Size: 8}, // rdrand r10
		"\xf3\xf4\xc7\xfe":     {Op: RDPID, Length: 4, Register: 6, Size: 4},   // rdpid rsi
		"\xf4\xc7\x00\x00\x00": {},                                             // a real HLT
		"\x0f\x31":             {Op: RDTSC, Length: 2},
		"\x0f\x01\xf9":         {Op: RDTSCP, Length: 3},
		"\x0f\xa2":             {},
		"":                     {},
	} {
		if got, ok := Trapped([]byte(code)); got != want || ok != (want.Op != 0) {
			t.Errorf("%x: got %+v, %v; want %+v", code, got, ok, want)
		}
	}
}

// listed is an instruction in the output of objdump.
type listed struct {
	address uint64
	code    []byte
	text    string
}

func objdump(t *testing.T, file string) (all []listed) {
	t.Helper()
	need.Programs(t, "objdump")
	out, err := exec.CommandContext(t.Context(), "objdump", "--disassemble", "--insn-width=15", file).Output()
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(out)) {
		if fields := strings.Split(strings.TrimSpace(line), "\t"); len(fields) == 3 {
			address, _ := strconv.ParseUint(strings.TrimSuffix(fields[0], ":"), 16, 64)
			code, _ := hex.DecodeString(strings.ReplaceAll(fields[1], " ", ""))
			all = append(all, listed{address, code, fields[2]})
		}
	}
	return all
}

var wantedText = regexp.MustCompile(`^(cpuid|rdrand|rdseed|rdpid)\b`)

// wantedOffsets returns what Find should return, according to a listing of the file.
func wantedOffsets(t *testing.T, file string, listing []listed) (offsets []int64) {
	t.Helper()
	f, err := elf.Open(file)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	text := f.Section(".text")
	for n, i := range listing {
		isData := func(near listed) bool { return strings.Contains(near.text, "(bad)") }
		if wantedText.MatchString(i.text) && !slices.ContainsFunc(listing[max(0, n-30):min(n+30, len(listing))], isData) {
			offsets = append(offsets, int64(i.address-text.Addr+text.Offset)+int64(bytes.IndexByte(i.code, escape)))
		}
	}
	return offsets
}

func find(t *testing.T, file string) []int64 {
	t.Helper()
	data, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return Find(bytes.NewReader(data))
}

func TestFindAgreesWithObjdump(t *testing.T) {
	t.Parallel()
	need.Slow(t)
	const dir = "/usr/lib/x86_64-linux-gnu/"
	files := []string{dir + "ld-linux-x86-64.so.2"}
	if !testing.Short() {
		strippedGo, _ := os.Executable()
		files = append(files, dir+"libstdc++.so.6", dir+"libcrypto.so.3", strippedGo)
	}
	for _, file := range files {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			if _, err := os.Stat(file); err != nil {
				t.Skip(err)
			}
			listing := objdump(t, file)
			if diff := cmp.Diff(wantedOffsets(t, file, listing), find(t, file)); diff != "" {
				t.Errorf("offsets (-objdump +Find):\n%s", diff)
			}
			if !strings.HasPrefix(file, dir) || strings.Contains(file, "crypto") { // they have data among their code
				return
			}
			for _, i := range listing {
				const fwait = 0x9b // objdump joins it to the next instruction
				if got := length(i.code); got != len(i.code) && i.code[0] != fwait {
					t.Errorf("%x (%s): got the length %d", i.code, i.text, got)
				}
			}
		})
	}
}

func run(t *testing.T, dir string, args ...string) {
	t.Helper()
	need.Programs(t, args[0])
	cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
}

const lookalikes = `
	.text
table:	.byte 0x0f, 0xa2, 0x0f, 0xc7, 0xf0
unwinds:
	.cfi_startproc
	endbr64
	mov $0xf0c70f, %eax
	rdseed %r9
	ret
	.cfi_endproc

	.globl named
	.type named, @function
named:	lea 0xa20f(%rip), %rax
	cpuid
	rdpid %rax
	ret
	.size named, .-named

with_data:
	.cfi_startproc
	ret
	.byte 0x0f, 0xa2, 0x06
	.cfi_endproc
`

func TestOnlyInstructionsAreFound(t *testing.T) {
	t.Parallel()
	dir := filepath.Dir(testfile.Temp(t, "code.s", lookalikes))
	run(t, dir, "cc", "-shared", "-nostdlib", "-s", "-o", "code.so", "code.s")
	data, err := os.ReadFile(filepath.Join(dir, "code.so"))
	if err != nil {
		t.Fatal(err)
	}
	var want []int64
	for _, code := range []string{"\x0f\xc7\xf9", "\x0f\xa2\xf3", "\x0f\xc7\xf8"} {
		want = append(want, int64(bytes.Index(data, []byte(code))))
	}
	if got := Find(bytes.NewReader(data)); !slices.Equal(got, want) {
		t.Errorf("got %x, want %x", got, want)
	}
	for size := 0; size < len(data); size += 97 {
		if got := Find(bytes.NewReader(data[:size])); got != nil {
			t.Errorf("the first %d bytes: got %x", size, got)
		}
	}
}
