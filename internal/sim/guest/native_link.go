package guest

import (
	"cmp"
	"debug/elf"
	"encoding/binary"
	"os"
)

// One file serves as a process and in a slot. A slot needs relocations, which the linker writes only for a
// position-independent executable. The compiled packages are the same for that. With C, the system's linker
// takes over, and must make an ordinary executable.
const nativeLink = "-s -w -buildmode=pie -extldflags=-no-pie"

// convertToFixedAddresses turns a position-independent executable into an ordinary one that keeps its relocations.
// The linker has already applied them for its own addresses, so a process needs no dynamic loader.
func convertToFixedAddresses(path string) error {
	f, err := elf.Open(path)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	libraries, err := f.ImportedLibraries()
	if err != nil || f.Type != elf.ET_DYN {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	const typeAt = elf.EI_NIDENT
	_, err = file.WriteAt([]byte{byte(elf.ET_EXEC)}, typeAt)
	for i, p := range f.Progs { // they follow the header, and begin with their type
		if p.Type == elf.PT_INTERP && len(libraries) == 0 && err == nil {
			_, err = file.WriteAt([]byte{byte(elf.PT_NULL)}, int64(binary.Size(elf.Header64{})+i*binary.Size(elf.Prog64{})))
		}
	}
	return cmp.Or(err, file.Close())
}
