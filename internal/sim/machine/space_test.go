package machine

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

func (p *Process) writeAt(f *File, at, length int64) (int, Errno) {
	return p.Write(f, bytes.Repeat([]byte("x"), int(length)), &at)
}

// TestWritesOnFullDisk collects the results of a write with many seeds.
func TestWritesOnFullDisk(t *testing.T) {
	for _, tt := range []struct {
		name             string
		size, reserved   int64 // the file has data in its first block
		at, length       int64
		wantBytesWritten []int
	}{
		{"overwrite", 100, 0, 10, 90, []int{90}},
		{"append across blocks", 100, 0, 100, blockSize, []int{0, blockSize - 100}},
		{"append within a block", 3, 0, 3, 4, []int{0, 1, 2, 3}},
		{"append whole sectors", sectorSize, 0, sectorSize, 2 * sectorSize, []int{0, sectorSize}},
		{"hole", 3 * blockSize, 0, blockSize, 1, []int{0}},
		{"reserved", 100, 2 * blockSize, 100, blockSize, []int{blockSize}},
		{"more than reserved", 0, blockSize, 0, 2 * blockSize, []int{0, blockSize}},
	} {
		seen := map[int]bool{}
		for seed := range uint64(50) {
			p := newProcess(t, seed)
			f := p.mustOpen(t, "file")
			p.writeAt(f, 0, min(tt.size, blockSize))
			p.Resize(f, tt.size)
			p.Allocate(f, KeepSize, 0, tt.reserved)
			p.Machine.Disk.Fail("/", Full)
			n, errno := p.writeAt(f, tt.at, tt.length)
			if seen[n] = true; (errno == ENOSPC) != (n == 0) || f.data.size != max(tt.size, tt.at+int64(n)) {
				t.Errorf("%s: got %d bytes, error %d and the size %d", tt.name, n, errno, f.data.size)
			}
		}
		if got := slices.Sorted(maps.Keys(seen)); !slices.Equal(got, tt.wantBytesWritten) {
			t.Errorf("%s: got %v, want %v", tt.name, got, tt.wantBytesWritten)
		}
	}
}

func TestFullDiskHasNoFreeBlocks(t *testing.T) {
	p := newProcess(t, 1)
	f, spared := p.mustOpen(t, "file"), p.mustOpen(t, "tmp/file")
	p.writeAt(f, 0, 2*blockSize)
	p.Remove(Path{RootFD, "file"}, false)
	p.Machine.Disk.Fail("/", Full)
	p.Machine.Disk.Fail("/tmp", 0)
	got := []Errno{p.Resize(f, 0), p.Resize(f, 1<<40), p.Allocate(f, KeepSize, 0, 1), p.Allocate(spared, 0, 0, 1)}
	if want := []Errno{0, 0, ENOSPC, 0}; !slices.Equal(got, want) || f.FileSystem().FreeBlocks != 0 {
		t.Errorf("got %v and %+v, want %v and no free block", got, f.FileSystem(), want)
	}
}

func TestSyncedWriteSavesOnlyItsBlocks(t *testing.T) {
	p := newProcess(t, 1)
	plain, synced := p.mustOpen(t, "db"), p.mustOpen(t, "db")
	synced.Flags |= Synced
	p.Resize(plain, 3*blockSize)
	for _, at := range []int64{0, blockSize + 9, 2 * blockSize, 3 * blockSize} {
		p.writeAt(plain, at, 1)
	}
	p.writeAt(synced, blockSize, 1)
	from, to := synced.TakePendingSync()
	p.SyncRange(synced, from, to)
	p.Machine.Disk.Crash()
	want := make([]byte, 3*blockSize)
	want[blockSize], want[blockSize+9] = 'x', 'x'
	if got := p.Machine.Disk.readFile("db"); !bytes.Equal(got, want) {
		t.Errorf("got %d bytes with %d changes, want only the second block", len(got), bytes.Count(got, []byte("x")))
	}
}

func TestSeedOrdersDirectory(t *testing.T) {
	list := func(seed uint64) string {
		m := newProcess(t, seed).Machine
		return fmt.Sprint(m.shuffleNames(play("file a; file b; file c").root.childNames(false)))
	}
	seen := map[string]bool{}
	for seed := range uint64(100) {
		first := list(seed)
		if seen[first] = true; list(seed) != first {
			t.Errorf("seed %d has two orders", seed)
		}
	}
	if len(seen) != 6 {
		t.Errorf("got %v, want all 6 orders", seen)
	}
}

// TestRemovedFilesLeaveMemory checks that the journal does not keep large temporary files.
func TestRemovedFilesLeaveMemory(t *testing.T) {
	d := play("sync .")
	before := d.used
	large := (*blockTree)(nil).set(blockRange{0, maxRemovedBlocks / 4}, func(int64) string { return "x" })
	for range 10 {
		n := d.play("file a").root.entries["a"]
		n.data.blocks = large
		n.updateUsage()
		d.play("remove a")
	}
	if d.used != before || len(d.journal) > 2*4 {
		t.Errorf("got %+v and %d changes in the journal", d.used, len(d.journal))
	}
}

func TestDiskHoldsLimitedData(t *testing.T) {
	p := newProcess(t, 1)
	var exceeded []string
	p.world.Exceeded = func(_ *World, e *LimitError) { exceeded = append(exceeded, e.Error()) }
	p.Machine.Disk.maxMemory = 1 << 20
	f := p.mustOpen(t, "file")
	reserve := p.Allocate(f, 0, 0, 8<<30)
	_, writeZeros := p.Write(f, make([]byte, 2<<20), nil)
	_, first := p.writeAt(f, 0, 1<<20)
	_, second := p.writeAt(f, 1<<20, 1)
	got := fmt.Sprint(reserve, writeZeros, first, second, exceeded)
	if want := "0 0 0 28 [the files of alice hold more than 1 MiB]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestSyncFailsWhileAMappingOverfillsTheDisk(t *testing.T) {
	p := newProcess(t, 1)
	other, f, page := p.mustOpen(t, "other"), p.mustOpen(t, "mapped"), []byte(strings.Repeat("x", PageSize))
	p.Write(other, page, nil)
	p.Resize(f, 2*PageSize)
	d, m := p.Machine.Disk, &Mapping{File: f, Size: 2 * PageSize}
	d.SetSize((d.used.blocks + 1) * blockSize)
	p.Store(m, 0, page)
	fits := p.Sync(f)
	p.Store(m, PageSize, page)
	overfills := p.Sync(f)
	p.Resize(other, 0)
	if got, want := [...]Errno{fits, overfills, p.Sync(f)}, [...]Errno{0, ENOSPC, 0}; got != want {
		t.Errorf("got %v, want %v", got, want)
	}
}
