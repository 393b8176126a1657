package wasi

import (
	"os"
	"testing"
)

// TestCompiledCode fails if wazero keeps its code where useHugePages does not find it.
func TestCompiledCode(t *testing.T) {
	t.Parallel()
	const others = "00400000-00500000 r-xp 00000000 fe:00 17 /bin/worker\n" +
		"7f0000000000-7f0000400000 rw-p 00000000 00:00 0 \n" +
		"7ffc00000000-7ffc00002000 r-xp 00000000 00:00 0 [vdso]\n"
	if code := compiledCode(others); len(code) > 0 {
		t.Errorf("takes %x for compiled code", code)
	}
	testProgram(t)
	maps, err := os.ReadFile("/proc/self/maps")
	if err != nil {
		t.Fatal(err)
	}
	var size uint64
	for _, r := range compiledCode(string(maps)) {
		size += r.size
	}
	if size < 1<<20 {
		t.Errorf("found %d bytes of compiled code, but Go's runtime alone has more than a megabyte", size)
	}
}
