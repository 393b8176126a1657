package machine

import (
	"bytes"
	"fmt"
	"math/bits"
	"testing"
)

func isWritten(_ string, written bool) bool { return written }

// TestCorrupt checks that the damage is where Corrupt says, in the data of a preallocated log, and that it lasts.
func TestCorrupt(t *testing.T) {
	const size, from = 1 << 20, 70_000
	data, seen := bytes.Repeat([]byte("data"), 3000), map[string]bool{}
	for key := range uint64(100) {
		p := newProcess(t, 1)
		m, log, spare := p.Machine, p.mustOpen(t, "log"), p.mustOpen(t, "spare")
		p.Allocate(log, 0, 0, size)
		p.Allocate(spare, 0, 0, size)
		p.Write(log, data, new(int64(from)))
		if d := m.Corrupt(key, isWritten); d != nil {
			t.Fatalf("got %+v before any sync", d)
		}
		m.SyncDisk()
		intact := m.Disk.readFile("log")
		d := m.Corrupt(key, isWritten)
		damaged, end := m.Disk.readFile("log"), d.Offset+int64(max(1, d.Size))
		switch {
		case d.File != "/log" || d.Offset < from-from%blockSize || d.Offset >= from+int64(len(data)):
			t.Fatalf("%+v misses the data", d)
		case bytes.Equal(intact, damaged) || !bytes.Equal(intact[:d.Offset], damaged[:d.Offset]) || !bytes.Equal(intact[end:], damaged[end:]):
			t.Fatalf("%+v is not what has changed", d)
		case d.Size == 0 && bits.OnesCount8(intact[d.Offset]^damaged[d.Offset]) != 1, d.Size > 0 && d.Offset%sectorSize != 0:
			t.Fatalf("%+v is neither a bit nor a sector", d)
		}
		seen[fmt.Sprint("size ", d.Size)], seen[fmt.Sprint("block ", d.Offset/blockSize)] = true, true
		p.Sync(log)
		if m.Disk.Crash(); !bytes.Equal(m.Disk.readFile("log"), damaged) {
			t.Fatalf("%+v has not survived a sync and a power loss", d)
		}
	}
	if len(seen) != 6 {
		t.Errorf("got %v, want 2 sizes and 4 blocks", seen)
	}
}

func TestCorruptSparesNewerData(t *testing.T) {
	p := newProcess(t, 1)
	m, f := p.Machine, p.mustOpen(t, "file")
	p.Write(f, []byte("abc"), nil)
	p.Sync(f)
	p.Write(f, []byte("xyz"), new(int64(0)))
	m.Corrupt(1, isWritten)
	cached := string(m.Disk.readFile("file"))
	if m.Disk.Crash(); cached != "xyz" || string(m.Disk.readFile("file")) == "abc" {
		t.Errorf("got %q, and %q after a power loss", cached, m.Disk.readFile("file"))
	}
}
