package machine

import "slices"

// PageSize is the size of the pieces in which a mapping is copied.
const PageSize = blockSize

// Mapping is a part of a program's memory that shows a file. It is a copy: the engine calls Show
// whenever the program continues, and Store before anything uses a file that the program may have changed.
type Mapping struct {
	File         *File
	At           uint64 // where the engine has the memory, which begins with zeros
	Offset, Size int64  // the part of the file; Offset is a multiple of PageSize

	shown   []string // the blocks that are in the memory
	changes uint64   // content.changes when those blocks were copied
}

// CheckMap returns the error of mmap for a file.
func (f *File) CheckMap() Errno {
	switch {
	case f.Flags&Read == 0:
		return EACCES
	case f.kind != regular:
		return ENODEV
	}
	return 0
}

// Map begins a mapping. The file must have passed CheckMap.
func (p *Process) Map(m Mapping) {
	m.Clear()
	p.mappings = append(p.mappings, &m)
}

// Unmap ends a mapping.
func (p *Process) Unmap(at uint64) {
	p.mappings = slices.DeleteFunc(p.mappings, func(m *Mapping) bool { return m.At == at })
}

// Mappings returns the mappings of a process.
func (p *Process) Mappings() []*Mapping { return p.mappings }

// Clear notes that the memory has only zeros.
func (m *Mapping) Clear() { m.shown, m.changes = nil, m.File.data.changes-1 }

// Show calls write for each page that has changed in the file. Zeros at the end of a page are missing.
func (m *Mapping) Show(write func(at int64, page string)) {
	data, first := &m.File.data, m.Offset/blockSize
	if m.changes == data.changes {
		return
	}
	m.grow(min(int64(len(data.blocks))-first, (m.Size+blockSize-1)/blockSize))
	for i, old := range m.shown {
		block := data.block(first + int64(i))
		if block != old { // comparing a block with itself is fast
			write(int64(i)*blockSize, block)
		}
		m.shown[i] = block
	}
	m.changes = data.changes
}

// Store copies a page of the memory to the file, if the program has changed it.
func (m *Mapping) Store(at int64, page []byte) {
	data, i := &m.File.data, at/blockSize
	page = page[:max(0, min(blockSize, data.size-m.Offset-at))]
	m.grow(i + 1)
	known := min(len(m.shown[i]), len(page))
	if string(page[:known]) != m.shown[i][:known] || string(page[known:]) != zeros[known:len(page)] {
		m.File.mapped = true
		data.write(page, m.Offset+at)
		m.shown[i] = data.block(m.Offset/blockSize + i)
	}
}

// syncError returns why a file cannot be synced, or 0. Only here can a program learn that a disk has
// refused a write to a mapping.
func (n *inode) syncError() Errno {
	if n.mapped && !slices.Equal(n.data.blocks, n.synced.blocks) {
		return n.fails(ReadOnly)
	}
	return n.fails(Broken)
}

func (m *Mapping) grow(blocks int64) {
	if more := int(blocks) - len(m.shown); more > 0 {
		m.shown = append(m.shown, make([]string, more)...)
	}
}

// flush lets others see what a process has written to its mappings.
func (p *Process) flush() {
	if len(p.mappings) > 0 && !p.Usage.Weighs {
		p.instance.Flush()
	}
}

func cloneMappings(all []*Mapping, copyOf func(*inode) *inode) (copies []*Mapping) {
	for _, m := range all {
		c := clone(m)
		c.File, c.shown = &File{inode: copyOf(m.File.inode)}, slices.Clone(m.shown)
		copies = append(copies, c)
	}
	return copies
}
