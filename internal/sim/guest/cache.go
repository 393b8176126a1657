package guest

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/gofrs/flock"

	"peerlab.example/peerlab/internal/atomicfile"
)

// The cache has a folder for each guest and each host. The folder's name is a prefix and the checksum
// of the program, or of what it was made from.
const (
	guestPrefix    = "wasm-" // package host knows it, too
	hostPrefix     = "host-"
	guestFile      = "guest.wasm"
	hostFile       = "host.exe" // see Guest.Host; Windows needs this ending
	compiledFolder = "compiled" // next to guestFile, where package host expects it
)

// These files are only there to be locked.
const (
	usedLock   = "used"      // in a folder; shared by all processes that need the folder
	makeLock   = "lock"      // in a folder; held while its program is made
	hostLock   = "host.lock" // held while a host is built
	folderLock = "lock"      // held while a folder is created or deleted
	lockEvery  = 20 * time.Millisecond
)

// sumOf returns the first 24 digits of the SHA-256 checksum of data.
func sumOf(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data))[:24] }

// buildID matches the checksums that the go command writes into the first idWithin bytes of a program.
var buildID = regexp.MustCompile(`[\w-]{20}(/[\w-]{20}){3}`)

const idWithin = 32 << 10

// identity returns a checksum of a program from the go command, usually without reading all of it.
func identity(program []byte) string {
	if id := buildID.Find(program[:min(len(program), idWithin)]); id != nil {
		return sumOf(id)
	}
	return sumOf(program)
}

// unwritable adds advice to an error about writing the cache.
func unwritable(err error) error {
	return fmt.Errorf("cache of the simulation: %w; to use another folder, set XDG_CACHE_HOME", err)
}

// lock waits for a lock of the whole cache. It goes on without the lock if there is none to be had, as
// in a read-only cache.
func (c *Config) lock(ctx context.Context, name string) (unlock func()) {
	_ = os.MkdirAll(c.Cache, 0o700)
	lock := flock.New(filepath.Join(c.Cache, name))
	_, _ = lock.TryLockContext(ctx, lockEvery)
	return func() { _ = lock.Close() }
}

// folder is a folder of the cache that no process deletes before release is called.
type folder struct {
	dir  string
	used *flock.Flock
}

// hold returns a folder of the cache, and creates it if necessary. It marks the folder as used now.
func (c *Config) hold(ctx context.Context, name string) (*folder, error) {
	defer c.lock(ctx, folderLock)()
	dir, now := filepath.Join(c.Cache, name), time.Now()
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, unwritable(err)
	}
	f := &folder{dir, flock.New(filepath.Join(dir, usedLock))}
	_, _ = f.used.TryRLock() // both may fail in a read-only cache
	_ = os.Chtimes(dir, now, now)
	return f, nil
}

func (f *folder) release() { _ = f.used.Close() }

// label lets labeled find the folder by a key. If that fails, later runs are only slower.
func (f *folder) label(key string) {
	_ = os.WriteFile(filepath.Join(f.dir, labelFile(key)), nil, 0o600)
}

func labelFile(key string) string { return "label-" + sumOf([]byte(key)) }

// labeled returns the path of a file in the most recently used folder with a label, or "".
func (c *Config) labeled(key, name string) string {
	for _, e := range c.entries() {
		if exists(filepath.Join(e.dir, labelFile(key))) && exists(filepath.Join(e.dir, name)) {
			return filepath.Join(e.dir, name)
		}
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// stored holds a folder with a file. If the file does not exist, stored calls make, unless another
// process has made the file in the meantime.
func (c *Config) stored(ctx context.Context, name, file string, make func() ([]byte, error)) (*folder, error) {
	f, err := c.hold(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := f.fill(ctx, filepath.Join(f.dir, file), make); err != nil {
		f.release()
		return nil, err
	}
	return f, nil
}

func (f *folder) fill(ctx context.Context, file string, make func() ([]byte, error)) error {
	if exists(file) {
		return nil
	}
	lock := flock.New(filepath.Join(f.dir, makeLock))
	if _, err := lock.TryLockContext(ctx, lockEvery); err != nil {
		if ctx.Err() != nil {
			return fmt.Errorf("build the guest of the simulation: %w", err)
		}
		return unwritable(err)
	}
	defer func() { _ = lock.Close() }()
	if exists(file) {
		return nil
	}
	data, err := make()
	if err != nil {
		return err
	}
	if err := atomicfile.Write(file, 0o700, true, data); err != nil {
		return unwritable(err)
	}
	return nil
}

// guest returns the guest with a checksum. If the cache does not have it, make makes it.
func (c *Config) guest(ctx context.Context, sum string, make func() ([]byte, error)) (*Guest, error) {
	f, err := c.stored(ctx, guestPrefix+sum, guestFile, make)
	if err != nil {
		return nil, err
	}
	file, compiled := filepath.Join(f.dir, guestFile), filepath.Join(f.dir, compiledFolder)
	return &Guest{File: file, Compiled: compiled, config: c, folders: []*folder{f}}, nil
}

// announce makes room for the compiled code of a guest, and warns the user that compiling takes time.
// It does nothing if the code is there.
func (c *Config) announce(ctx context.Context, g *Guest, text string) error {
	if compiled(g.Compiled) {
		return nil
	}
	// Check now whether the folder is writable, and not after a minute of compiling.
	err := os.MkdirAll(g.Compiled, 0o700)
	if err == nil {
		err = atomicfile.Try(g.Compiled)
	}
	if err != nil {
		return unwritable(err)
	}
	c.prune(ctx, cacheLimit)
	c.Say("%s", text)
	return nil
}

// compiled reports whether a folder has compiled code. Interrupted compiles leave only .tmp files.
func compiled(dir string) bool {
	files, _ := fs.Glob(os.DirFS(dir), "*/*") // fails only for a wrong pattern
	return slices.ContainsFunc(files, func(file string) bool { return filepath.Ext(file) != ".tmp" })
}
