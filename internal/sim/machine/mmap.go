package machine

import (
	"fmt"
	"slices"
)

// mapping is a part of a program's memory that shows a file. WebAssembly cannot share pages, so it
// is a copy, which showFiles brings up to date whenever the program continues after a system call.
type mapping struct {
	inode   *inode
	at      uint64   // the address
	size    int64    // of the memory
	claimed int64    // the size that the program has asked for, which may be more
	offset  int64    // in the file; a multiple of blockSize
	shown   []string // the blocks that are in the memory
	changes uint64   // content.changes when those blocks were copied
}

// mappingFunctions has the host functions of overlay/syscall/machine_mmap.go.
var mappingFunctions = map[string]function{
	"mmap":   {"iiiII", onFile((*Process).mmap)},
	"munmap": {"i", (*Process).munmap},
}

// mmap begins a mapping. The guest provides the memory for it, filled with zeros.
func (p *Process) mmap(f *file, arg []uint64) uint64 {
	at, size, claimed, offset := arg[1], arg[2], arg[3], arg[4]
	switch {
	case f.rights&rightRead == 0:
		return eACCES
	case f.kind != regular:
		return eNODEV
	}
	p.mappings = append(p.mappings, mapping{
		inode: f.inode, at: at, size: int64(size), claimed: int64(claimed), offset: int64(offset),
		changes: f.data.changes - 1,
	})
	return 0
}

// munmap ends a mapping.
func (p *Process) munmap(arg []uint64) uint64 {
	at := arg[0]
	p.mappings = slices.DeleteFunc(p.mappings, func(m mapping) bool { return m.at == at })
	return 0
}

// showFiles copies the changes of files to their mappings. It fails if a file has outgrown its
// memory.
func (p *Process) showFiles() error {
	for i := range p.mappings {
		m := &p.mappings[i]
		data := &m.inode.data
		if m.changes == data.changes {
			continue
		}
		if min(data.size-m.offset, m.claimed) > m.size {
			return fmt.Errorf("a mapped file has grown to %d MiB, for which the simulation has no room; let the program map less at a time", data.size>>20)
		}
		count := int64(len(data.blocks))
		first := min(m.offset/blockSize, count)
		m.show(p.bytes(m.at, uint64(m.size)), data.blocks[first:min(first+(m.size+blockSize-1)/blockSize, count)])
		m.changes = data.changes
	}
	return nil
}

// show copies the blocks that differ from those in the memory. Comparing a block with itself is
// fast.
func (m *mapping) show(memory []byte, blocks []string) {
	if more := len(blocks) - len(m.shown); more > 0 {
		m.shown = append(m.shown, make([]string, more)...)
	}
	for i, old := range m.shown {
		block := ""
		if i < len(blocks) {
			block = blocks[i]
		}
		if block != old {
			page := memory[i*blockSize : min((i+1)*blockSize, len(memory))]
			clear(page[copy(page, block):])
		}
		m.shown[i] = block
	}
}

func (f fork) mappings(all []mapping) []mapping {
	all = slices.Clone(all)
	for i, m := range all {
		all[i].inode, all[i].shown = f.inode(m.inode), slices.Clone(m.shown)
	}
	return all
}
