package wasm

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"peerlab.example/peerlab/internal/lib/atomicfile"
)

// This file lets the next version of a program reuse the compiled code of the previous one. A core
// is a module that several versions share. It has code for the functions that runs have used, and
// stubs for the others. Each version adds a small module, the rest, with the functions that differ.
// Each version also has its own directory, with a hard link to the core, so the directory of any
// version can be deleted.

// DropCore makes Module return no more cores, which run about 15 % slower than other code.
func (c *Cache) DropCore() { c.noCore = true }

// DeleteCore is like DropCore, for a core that does not compile. It also keeps later versions from
// using that core, because they would inherit its damaged code.
func (c *Cache) DeleteCore() {
	c.DropCore()
	_ = os.Remove(coreFile(filepath.Dir(c.codeFile)))
}

// fromCore returns a core and the rest for this version. rest is nil if no core fits. It prefers
// the core of this version or of the latest one, because wazero has compiled that already.
// Otherwise, it makes a new one.
func (c *Cache) fromCore() (module, rest []byte) {
	if len(c.used) == 0 || c.listFile == "" || c.noCore {
		return nil, nil
	}
	own, latest := filepath.Dir(c.codeFile), c.listFile+"-latest"
	writable := atomicfile.Try(own) == nil
	module, rest = c.coreIn(own, writable)
	if previous, err := os.ReadFile(latest); err == nil && rest == nil && writable {
		if module, rest = c.coreIn(string(previous), writable); rest != nil {
			linkCore(string(previous), own)
		}
	}
	if rest == nil && writable {
		module, rest = c.makeCore(own)
	}
	if rest != nil {
		_ = os.WriteFile(latest, []byte(own), 0o600)
	}
	return module, rest
}

func coreFile(dir string) string { return filepath.Join(dir, fmt.Sprint("core-", codeVersion)) }

// coreIn returns the core in a directory, and the rest for this version. rest is nil if the core is
// missing or does not fit. If the caller can replace the core, rest is also nil when runs have
// needed many functions that the core lacks.
func (c *Cache) coreIn(dir string, replaceable bool) (module, rest []byte) {
	var core sharedCore
	// c.read sets c.basis, on which c.Stale depends.
	if gob.NewDecoder(bytes.NewReader(c.read(coreFile(dir)))).Decode(&core) != nil || c.Stale() && replaceable {
		return nil, nil
	}
	return core.Module, core.rest(c.module)
}

// makeCore makes a new core and saves it in a directory. rest is nil if the program is not fit for one.
func (c *Cache) makeCore(dir string) (module, rest []byte) {
	core := c.module.newCore(c.used)
	if core == nil {
		return nil, nil
	}
	if rest = core.rest(c.module); rest != nil {
		var b bytes.Buffer
		_ = gob.NewEncoder(&b).Encode(core) // cannot fail
		c.basis = len(c.used)
		_ = c.write(coreFile(dir), b.Bytes())
	}
	return core.Module, rest
}

// linkCore links a core and its compiled code into another directory. wazero does not tell the name
// of that code, so linkCore takes the oldest file that is newer and larger than the core: wazero
// writes the code right after the core is saved, and machine code is larger. A wrong guess only
// costs time, because wazero names its files after a checksum of the module.
func linkCore(from, to string) {
	core, err := os.Stat(coreFile(from))
	if err != nil {
		return
	}
	var first fs.FileInfo
	var compiled string
	files, _ := fs.Glob(os.DirFS(from), "*/*") // fails only for a wrong pattern
	for _, file := range files {
		info, err := os.Stat(filepath.Join(from, file))
		if err != nil || filepath.Ext(file) == ".tmp" || info.Size() < core.Size() || info.ModTime().Before(core.ModTime()) {
			continue
		}
		if first == nil || info.ModTime().Before(first.ModTime()) {
			first, compiled = info, file
		}
	}
	_ = os.Link(coreFile(from), coreFile(to))
	if first != nil {
		_ = os.Link(filepath.Join(from, compiled), filepath.Join(to, compiled))
	}
}
