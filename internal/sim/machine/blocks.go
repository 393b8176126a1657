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

// part splits the range of a node evenly among its children, and returns the share of child i.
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

// setIn is the recursive part of set. Here and in the other methods whose names end with In,
// nodeRange has the indexes that the node t covers.
func (t *blockTree) setIn(nodeRange, r blockRange, data func(int64) string) *blockTree {
	switch {
	case !r.overlaps(nodeRange):
		return t
	case nodeRange.count() == 1:
		return newBlock(data(nodeRange.first))
	}
	var children [fanout]*blockTree
	for i := range children {
		children[i] = t.child(i).setIn(nodeRange.part(i), r, data)
	}
	return newBranch(children)
}

// replace returns a tree that has the blocks and holes of source in a range.
func (t *blockTree) replace(r blockRange, source *blockTree) *blockTree {
	return t.replaceIn(allBlocks, r, source)
}

func (t *blockTree) replaceIn(nodeRange, r blockRange, source *blockTree) *blockTree {
	switch {
	case t == source || !r.overlaps(nodeRange):
		return t
	case r.covers(nodeRange):
		return source
	}
	var children [fanout]*blockTree
	for i := range children {
		children[i] = t.child(i).replaceIn(nodeRange.part(i), r, source.child(i))
	}
	if source != nil && children == source.children { // so that later comparisons stop here
		return source
	}
	return newBranch(children)
}

// next returns the first index in r that has a block or, if hole is set, that has none. It returns
// r.end if there is no such index.
func (t *blockTree) next(r blockRange, hole bool) int64 { return t.nextIn(allBlocks, r, hole) }

func (t *blockTree) nextIn(nodeRange, r blockRange, hole bool) int64 {
	wanted := t.count()
	if hole {
		wanted = nodeRange.count() - wanted
	}
	switch {
	case wanted == 0 || !r.overlaps(nodeRange):
		return r.end
	case wanted == nodeRange.count():
		return max(nodeRange.first, r.first)
	}
	for i, c := range t.children {
		if index := c.nextIn(nodeRange.part(i), r, hole); index < r.end {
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

func (t *blockTree) eachChangeIn(nodeRange, r blockRange, old *blockTree, do func(int64, string)) {
	switch {
	case t == old || t.countFilled()+old.countFilled() == 0 || !r.overlaps(nodeRange):
	case nodeRange.count() > 1:
		for i := range fanout {
			t.child(i).eachChangeIn(nodeRange.part(i), r, old.child(i), do)
		}
	case t == nil:
		do(nodeRange.first, "")
	case old == nil || t.data != old.data:
		do(nodeRange.first, t.data)
	}
}
