package image

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gofrs/flock"

	"peerlab.example/peerlab/internal/system/gobuild"
)

// The cache has a directory for each image, named by its digest. Several processes share it. Their
// locks end with them, so a killed process leaves only an incomplete entry, which prune deletes.
//
// A label is an empty file in an entry. It finds the image by another key, such as a tag.
const (
	dirLock    = "lock"      // in the cache; held while an entry is created, labelled or deleted
	usedLock   = "used"      // shared by all processes that need an entry
	unpackLock = "unpacking" // held by the process that fills an entry
	sizeFile   = "size"      // written last and deleted first, so it marks a complete entry
	imageDir   = "image"     // is sim.Image.Dir
	configName = "config.json"

	entryPrefix = "sha256-"
	lockEvery   = 20 * time.Millisecond // how often to retry a lock that is taken
)

// Cache is a directory with unpacked images, which only its owner can read.
type Cache struct {
	Dir string
	// Limit is the size of the cache in bytes. The images of one run can together exceed it.
	Limit int64
	// Say prints notes about progress.
	Say func(format string, args ...any)

	docker func(ctx context.Context, out io.Writer, args ...string) error
}

// UserCache returns the user's cache. It is next to the build cache, and has the same limit.
func UserCache(say func(format string, args ...any)) (Cache, error) {
	b, err := gobuild.UserBuilder(nil)
	return Cache{Dir: filepath.Join(filepath.Dir(b.Cache), "images"), Limit: b.MaxBytes(), Say: say, docker: runDocker}, err
}

func unwritable(err error) error {
	return fmt.Errorf("image cache: %w; to use another directory, set XDG_CACHE_HOME", err)
}

// checkSize returns an error if an image with at least so many bytes does not fit.
func (c Cache) checkSize(size int64) error {
	if size > c.Limit {
		return fmt.Errorf("it is larger than the cache of %s; raise PEERLAB_CACHE_GB", megabytes(c.Limit))
	}
	return nil
}

// locked calls do while it holds dirLock.
func (c Cache) locked(ctx context.Context, do func() error) error {
	if err := os.MkdirAll(c.Dir, 0o700); err != nil {
		return unwritable(err)
	}
	lock := flock.New(filepath.Join(c.Dir, dirLock))
	defer func() { _ = lock.Close() }()
	_, err := lock.TryLockContext(ctx, lockEvery)
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err == nil {
		err = do()
	}
	if err != nil {
		return unwritable(err)
	}
	return nil
}

// entry is the directory of an image.
type entry string

func (c Cache) entryOf(digest string) entry {
	return entry(filepath.Join(c.Dir, entryPrefix+strings.TrimPrefix(digest, "sha256:")))
}

func (e entry) file(name string) string { return filepath.Join(string(e), name) }

func (e entry) labelFile(label string) string { return e.file("label-" + gobuild.Sum([]byte(label))) }

func (e entry) hasLabel(label string) bool {
	_, err := os.Stat(e.labelFile(label))
	return err == nil
}

func (e entry) size() (size int64, complete bool) {
	text, _ := os.ReadFile(e.file(sizeFile))
	size, err := strconv.ParseInt(string(text), 10, 64)
	return size, err == nil
}

func (e entry) isComplete() bool {
	_, complete := e.size()
	return complete
}

// isIdle reports whether no process needs the entry. The caller must hold dirLock.
func (e entry) isIdle() bool {
	lock := flock.New(e.file(usedLock))
	defer func() { _ = lock.Close() }()
	free, _ := lock.TryLock()
	return free
}

// entries returns all entries, the most recently used first.
func (c Cache) entries() (all []entry) {
	names, _ := os.ReadDir(c.Dir) // a missing cache is empty
	used := map[entry]time.Time{}
	for _, name := range names {
		if info, err := name.Info(); err == nil && name.IsDir() && strings.HasPrefix(name.Name(), entryPrefix) {
			e := entry(filepath.Join(c.Dir, name.Name()))
			all, used[e] = append(all, e), info.ModTime()
		}
	}
	slices.SortStableFunc(all, func(a, b entry) int { return used[b].Compare(used[a]) })
	return all
}

// hold creates an entry if necessary. No process deletes it until the result is closed.
func (c Cache) hold(ctx context.Context, e entry) (*Unpacked, error) {
	u := &Unpacked{cache: c, entry: e, used: flock.New(e.file(usedLock))}
	u.Dir = e.file(imageDir)
	return u, c.locked(ctx, func() error {
		if err := os.MkdirAll(string(e), 0o700); err != nil {
			return err
		}
		_ = os.Chtimes(string(e), time.Time{}, time.Now()) // it only affects the order of pruning
		return u.used.RLock()
	})
}

// labelled returns the image with a label, or nil if it must be loaded again.
func (c Cache) labelled(ctx context.Context, label string) *Unpacked {
	all := c.entries()
	i := slices.IndexFunc(all, func(e entry) bool { return e.hasLabel(label) })
	if i < 0 {
		return nil
	}
	u, err := c.hold(ctx, all[i])
	if err != nil || !u.isComplete() || u.readConfig() != nil {
		u.Close()
		return nil
	}
	return u
}

// setLabel makes a label lead to one entry, and to no other.
func (c Cache) setLabel(ctx context.Context, to entry, label string) error {
	return c.locked(ctx, func() error {
		for _, e := range c.entries() {
			_ = os.Remove(e.labelFile(label)) // most have none
		}
		return os.WriteFile(to.labelFile(label), nil, 0o600)
	})
}

// prune keeps the images in use, and the most recently used ones that fit into a limit. If it
// fails, a later call tries again.
func (c Cache) prune(ctx context.Context, limit int64) {
	_ = c.locked(ctx, func() error {
		total := int64(0)
		for _, e := range c.entries() {
			size, _ := e.size()
			total += size
			if e.isIdle() && (total > limit || !e.isComplete()) {
				_, _ = os.Remove(e.file(sizeFile)), os.RemoveAll(string(e))
			}
		}
		return nil
	})
}
