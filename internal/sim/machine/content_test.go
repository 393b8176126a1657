package machine

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

// flatFile is a plain model of content.
type flatFile struct {
	data      []byte
	allocated [flatBlocks]bool
}

const flatBlocks = 2*fanout + 3

func (f *flatFile) mark(r blockRange, allocated bool) {
	for i := r.first; i < r.end; i++ {
		f.allocated[i] = allocated
	}
}

func (f *flatFile) grow(size int64) {
	f.data = append(f.data, make([]byte, max(0, size-int64(len(f.data))))...)
}

// change makes the same random change to a file and to its model.
func (f *flatFile) change(r *rand.Rand, n *inode) {
	from, size := r.Int64N(flatBlocks-3)*blockSize+r.Int64N(2)*r.Int64N(blockSize), int64(len(f.data))
	to := from + 1 + r.Int64N(2*blockSize)
	switch r.IntN(8) {
	case 0:
		n.resize(from)
		if from <= size {
			f.mark(blockRange{blocksOf(0, from).end, flatBlocks}, false)
		}
		f.grow(from)
		f.data = f.data[:from]
	case 1:
		n.punchHole(from, to)
		clear(f.data[min(from, size):min(to, size)])
		f.mark(blockRange{blocksOf(0, from).end, to / blockSize}, false)
	case 2:
		n.reserve(from, to)
		f.mark(blocksOf(from, to), true)
	default:
		b := bytes.Repeat([]byte{byte(r.IntN(4))}, int(to-from))
		n.write(b, from)
		f.grow(to)
		copy(f.data[from:], b)
		f.mark(blocksOf(from, to), true)
	}
}

// TestContentAgainstModel changes a file at random, syncs it and cuts the power.
func TestContentAgainstModel(t *testing.T) {
	d, r := play("file a; sync a"), rand.New(rand.NewPCG(1, 2))
	n := d.root.entries["a"]
	var want, durable flatFile
	for step := range 3000 {
		switch r.IntN(12) {
		case 0:
			n.sync(allBlocks)
			durable = flatFile{slices.Clone(want.data), want.allocated}
		case 1:
			d.Crash()
			want = flatFile{slices.Clone(durable.data), durable.allocated}
		default:
			want.change(r, n)
		}
		got, count := flatFile{data: d.readFile("a")}, int64(0)
		for extent := range n.data.blocks.extents(allBlocks) {
			got.mark(extent, true)
			count += extent.count()
		}
		if !bytes.Equal(got.data, want.data) || got.allocated != want.allocated || d.used.blocks != count {
			t.Fatalf("step %d: got %d bytes in %d blocks %v\nwant %d bytes in %v",
				step, len(got.data), d.used.blocks, got.allocated, len(want.data), want.allocated)
		}
	}
}
