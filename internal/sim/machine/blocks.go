package machine

import "iter"

const (
	blockSize = 4096

	fanout, fanoutBits = 16, 4
	treeHeight         = 8
	maxBlocks          = 1 << (fanoutBits * treeHeight)
)

// blockTree has the blocks of a sparse file by their indexes. It is a radix tree whose leaves are blocks,
// and nil is a hole.
//
// A tree never changes: a change returns a new one, which shares all other nodes with the old one. So a
// copy is free, and comparing two versions costs only their differences. Syncs, mappings and World.Fork
// rely on that.
type blockTree struct {
	children [fanout]*blockTree
	data     string // of a leaf; zeros at its end may be missing

	blocks int64 // the leaves in this tree
	filled int64 // those with data
}

// zeroBlock is a block of zeros, and allZeroBlocks the tree without holes that has only such blocks.
var (
	zeroBlock     = &blockTree{blocks: 1}
	allZeroBlocks = func() *blockTree {
		t := zeroBlock
		for range treeHeight {
			var children [fanout]*blockTree
			for i := range children {
				children[i] = t
			}
			t = newBranch(children)
		}
		return t
	}()
)

func newBlock(data string) *blockTree {
	if data == zeros[:len(data)] {
		return zeroBlock
	}
	return &blockTree{data: data, blocks: 1, filled: 1}
}

func newBranch(children [fanout]*blockTree) *blockTree {
	t := &blockTree{children: children}
	for _, c := range children {
		t.blocks += c.count()
		t.filled += c.countFilled()
	}
	if t.blocks == 0 {
		return nil
	}
	return t
}

// count returns the number of blocks.
func (t *blockTree) count() int64 {
	if t == nil {
		return 0
	}
	return t.blocks
}

// countFilled returns the number of blocks that have more than zeros.
func (t *blockTree) countFilled() int64 {
	if t == nil {
		return 0
	}
	return t.filled
}

func (t *blockTree) child(i int) *blockTree {
	if t == nil {
		return nil
	}
	return t.children[i]
}

// blockRange has the indexes from first to before end.
type blockRange struct{ first, end int64 }

var allBlocks = blockRange{0, maxBlocks}

// blocksOf returns the blocks that have the bytes from one offset to before another.
func blocksOf(from, to int64) blockRange {
	return blockRange{from / blockSize, (to + blockSize - 1) / blockSize}
}

func (r blockRange) count() int64 { return r.end - r.first }

func (r blockRange) overlaps(other blockRange) bool {
	return max(r.first, other.first) < min(r.end, other.end)
}

func (r blockRange) covers(other blockRange) bool {
	return r.first <= other.first && other.end <= r.end
}

// part returns the range of a child, for the range of a node.
func (r blockRange) part(i int) blockRange {
	size := r.count() >> fanoutBits
	return blockRange{r.first + int64(i)*size, r.first + int64(i+1)*size}
}

// get returns the data of a block, or "" for a hole.
func (t *blockTree) get(index int64) string {
	for level := treeHeight - 1; level >= 0; level-- {
		t = t.child(int(index >> (level * fanoutBits) % fanout))
	}
	if t == nil {
		return ""
	}
	return t.data
}

// set returns a tree in which each block of a range has new data.
func (t *blockTree) set(r blockRange, data func(index int64) string) *blockTree {
	return t.setIn(allBlocks, r, data)
}

// In this and the following methods that end with In, own is the range that the node t covers.
func (t *blockTree) setIn(own, r blockRange, data func(int64) string) *blockTree {
	switch {
	case !r.overlaps(own):
		return t
	case own.count() == 1:
		return newBlock(data(own.first))
	}
	var children [fanout]*blockTree
	for i := range children {
		children[i] = t.child(i).setIn(own.part(i), r, data)
	}
	return newBranch(children)
}

// replace returns a tree that has the blocks and holes of source in a range.
func (t *blockTree) replace(r blockRange, source *blockTree) *blockTree {
	return t.replaceIn(allBlocks, r, source)
}

func (t *blockTree) replaceIn(own, r blockRange, source *blockTree) *blockTree {
	switch {
	case t == source || !r.overlaps(own):
		return t
	case r.covers(own):
		return source
	}
	var children [fanout]*blockTree
	for i := range children {
		children[i] = t.child(i).replaceIn(own.part(i), r, source.child(i))
	}
	if source != nil && children == source.children { // so that later comparisons stop here
		return source
	}
	return newBranch(children)
}

// next returns the first index in a range with a block, or with a hole. Without one, it returns the end.
func (t *blockTree) next(r blockRange, hole bool) int64 { return t.nextIn(allBlocks, r, hole) }

func (t *blockTree) nextIn(own, r blockRange, hole bool) int64 {
	wanted := t.count()
	if hole {
		wanted = own.count() - wanted
	}
	switch {
	case wanted == 0 || !r.overlaps(own):
		return r.end
	case wanted == own.count():
		return max(own.first, r.first)
	}
	for i, c := range t.children {
		if index := c.nextIn(own.part(i), r, hole); index < r.end {
			return index
		}
	}
	return r.end
}

// extents returns the parts of a range that have blocks, and holes returns the others.
func (t *blockTree) extents(r blockRange) iter.Seq[blockRange] { return t.runs(r, false) }
func (t *blockTree) holes(r blockRange) iter.Seq[blockRange]   { return t.runs(r, true) }

func (t *blockTree) runs(r blockRange, hole bool) iter.Seq[blockRange] {
	return func(yield func(blockRange) bool) {
		for first := t.next(r, hole); first < r.end; {
			end := t.next(blockRange{first, r.end}, !hole)
			if !yield(blockRange{first, end}) {
				return
			}
			first = t.next(blockRange{end, r.end}, hole)
		}
	}
}

// eachChange calls do for each block in a range whose data differs from that in old, in order.
func (t *blockTree) eachChange(r blockRange, old *blockTree, do func(index int64, data string)) {
	t.eachChangeIn(allBlocks, r, old, do)
}

func (t *blockTree) eachChangeIn(own, r blockRange, old *blockTree, do func(int64, string)) {
	switch {
	case t == old || t.countFilled()+old.countFilled() == 0 || !r.overlaps(own):
	case own.count() > 1:
		for i := range fanout {
			t.child(i).eachChangeIn(own.part(i), r, old.child(i), do)
		}
	case t == nil:
		do(own.first, "")
	case old == nil || t.data != old.data:
		do(own.first, t.data)
	}
}
