package guest

import (
	"cmp"
	"debug/elf"
	"encoding/binary"
	"os"
)

// nativeLink has the linker flags for native guests. The same file must run as a process, at fixed
// addresses, and in a slot, at any address. A slot needs relocations, which the linker writes only
// for a position-independent executable (PIE). The compiled packages are the same for that. With
// cgo, the system's linker takes over, and must make an ordinary executable.
const nativeLink = "-s -w -buildmode=pie -extldflags=-no-pie"

// convertToFixedAddresses patches the ELF header of a PIE, so that Linux loads it at its linked
// addresses. The linker has already applied the relocations for those. So the program needs no
// dynamic loader, and its PT_INTERP entry is disabled unless it uses shared libraries. The table of
// relocations stays, for package slot.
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
	for i, p := range f.Progs { // the program headers follow the ELF header, and begin with their type
		if p.Type == elf.PT_INTERP && len(libraries) == 0 && err == nil {
			headerAt := binary.Size(elf.Header64{}) + i*binary.Size(elf.Prog64{})
			_, err = file.WriteAt([]byte{byte(elf.PT_NULL)}, int64(headerAt))
		}
	}
	return cmp.Or(err, file.Close())
}
