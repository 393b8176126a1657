package gobuild

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"github.com/gofrs/flock"

	"peerlab.example/peerlab/internal/lib/atomicfile"
)

// This file is the cache of built programs, which several processes share. It has a directory for
// each program, named by a prefix and the program's checksum. A label is a small file in such a
// directory, by which a later run finds the program from another key, such as its source. A process
// that uses a program holds a shared file lock in its directory, so that nobody deletes it.

// programKind has the prefix of a directory in the cache, and the name of the program's file in it.
// The kinds are WebAssembly modules and native executables.
type programKind struct{ prefix, file string }

var (
	module = programKind{"wasm-", "guest.wasm"} // package sim/host knows this prefix, and compiledDir
	native = programKind{"host-", "host.exe"}   // Windows needs this ending
)

const compiledDir = "compiled" // has the machine code of a WebAssembly module, next to that module

func (t Target) cacheLayout() programKind {
	if t.Arch == "wasm" {
		return module
	}
	return native
}

// These files are only there to be locked.
const (
	usedLock  = "used"                // in a directory; shared by all processes that need the directory
	dirLock   = "lock"                // held while a directory is created or deleted
	lockEvery = 20 * time.Millisecond // how often to retry a lock that is taken
)

// UserBuilder returns a Builder with the user's cache. say prints notes for the user, and may be
// nil.
func UserBuilder(say func(format string, args ...any)) (Builder, error) {
	dir, err := userCacheDir()
	if err != nil {
		return Builder{}, fmt.Errorf("find a directory for the simulation cache: %w; set XDG_CACHE_HOME", err)
	}
	limit, err := parseLimit(os.Getenv(limitEnv))
	return Builder{Cache: filepath.Join(dir, "peerlab", "simulation"), Limit: limit, Say: say}, err
}

// userCacheDir is like os.UserCacheDir, but honours XDG_CACHE_HOME on macOS and Windows too. On macOS,
// only a change of HOME would move the cache otherwise.
func userCacheDir() (string, error) {
	if dir := os.Getenv("XDG_CACHE_HOME"); filepath.IsAbs(dir) {
		return dir, nil
	}
	return os.UserCacheDir()
}

// Sum returns the first 24 digits of the SHA-256 checksum of data.
func Sum(data []byte) string { return fmt.Sprintf("%x", sha256.Sum256(data))[:24] }

// buildID matches the checksums that the go command writes into the first idWithin bytes of a program.
var buildID = regexp.MustCompile(`[\w-]{20}(/[\w-]{20}){3}`)

const idWithin = 32 << 10

// ProgramID returns a checksum of a program from the go command, usually without reading all of it.
func ProgramID(program string) (string, error) {
	file, err := os.Open(program)
	if err != nil {
		return "", err
	}
	defer func() { _ = file.Close() }()
	head, err := io.ReadAll(io.LimitReader(file, idWithin))
	if id := buildID.Find(head); id != nil || err != nil {
		return Sum(id), err
	}
	rest, err := io.ReadAll(file)
	return Sum(append(head, rest...)), err
}

// unwritable adds advice to an error about writing the cache.
func unwritable(err error) error {
	return fmt.Errorf("simulation cache: %w; to use another directory, set XDG_CACHE_HOME", err)
}

// lock waits for a lock of the whole cache. If locking fails, as in a read-only cache, it returns
// without the lock.
func (b Builder) lock(ctx context.Context, name string) (unlock func()) {
	_ = os.MkdirAll(b.Cache, 0o700)
	lock := flock.New(filepath.Join(b.Cache, name))
	_, _ = lock.TryLockContext(ctx, lockEvery)
	return func() { _ = lock.Close() }
}

// Built is a program in the cache. No process deletes it before Close is called.
type Built struct {
	File string

	builder Builder
	used    *flock.Flock
}

func (p *Built) dir() string { return filepath.Dir(p.File) }

// touch marks the program as used now. That may fail in a read-only cache.
func (p *Built) touch() { _ = os.Chtimes(p.dir(), time.Time{}, time.Now()) }

// Close lets the cache delete the program when it needs room.
func (p *Built) Close() {
	p.touch()
	_ = p.used.Close()
	p.builder.prune(context.Background(), p.builder.MaxBytes())
}

// hold locks the directory of a file, so that no process deletes it until the result is closed. It
// creates the directory if necessary.
func (b Builder) hold(ctx context.Context, file string) (*Built, error) {
	defer b.lock(ctx, dirLock)()
	p := &Built{File: file, builder: b, used: flock.New(filepath.Join(filepath.Dir(file), usedLock))}
	if err := os.MkdirAll(p.dir(), 0o700); err != nil {
		return nil, unwritable(err)
	}
	_, _ = p.used.TryRLock() // may fail in a read-only cache
	p.touch()
	return p, nil
}

// Put returns the cached program with a checksum. If the cache does not have it yet, Put calls read
// for its content, and stores that.
func (b Builder) Put(ctx context.Context, t Target, sum string, read func() ([]byte, error)) (*Built, error) {
	p, err := b.hold(ctx, filepath.Join(b.Cache, t.cacheLayout().prefix+sum, t.cacheLayout().file))
	if err != nil || exists(p.File) {
		return p, err
	}
	data, err := read()
	if err == nil {
		// On Windows this fails if another process was quicker, and already runs the program.
		if failed := atomicfile.Write(p.File, 0o700, true, data); failed != nil && !exists(p.File) {
			err = unwritable(failed)
		}
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	b.prune(ctx, b.MaxBytes())
	return p, nil
}

// setLabel makes key lead to the program p, and to no other. It stores text in the label's file. If
// that fails, later runs are only slower.
func (b Builder) setLabel(p *Built, key, text string) {
	for _, e := range b.entries() {
		if e.dir != p.dir() {
			_ = os.Remove(labelFile(e.dir, key))
		}
	}
	_ = atomicfile.Write(labelFile(p.dir(), key), 0o600, false, []byte(text))
}

func labelFile(dir, key string) string { return filepath.Join(dir, "label-"+Sum([]byte(key))) }

// findLabeled returns the file of the program with a label, or "".
func (b Builder) findLabeled(key string, k programKind) string {
	for _, e := range b.entries() {
		if file := filepath.Join(e.dir, k.file); exists(labelFile(e.dir, key)) && exists(file) {
			return file
		}
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// Compiled returns the directory for the compiled code of a WebAssembly module. If the code is not
// there yet, Compiled makes room for it, and prints the note, because compiling takes time.
func (p *Built) Compiled(ctx context.Context, note string) (string, error) {
	dir := filepath.Join(p.dir(), compiledDir)
	if compiled(dir) {
		return dir, nil
	}
	// Check now whether the directory is writable, and not after a minute of compiling.
	err := os.MkdirAll(dir, 0o700)
	if err == nil {
		err = atomicfile.Try(dir)
	}
	if err != nil {
		return "", unwritable(err)
	}
	p.builder.prune(ctx, p.builder.MaxBytes())
	p.builder.say("%s", note)
	return dir, nil
}

// compiled reports whether a directory has compiled code. Interrupted compiles leave only .tmp files.
func compiled(dir string) bool {
	files, _ := fs.Glob(os.DirFS(dir), "*/*") // fails only for a wrong pattern
	return slices.ContainsFunc(files, func(file string) bool { return filepath.Ext(file) != ".tmp" })
}
