package gobuild

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gofrs/flock"
)

const (
	// defaultLimit is the size of the cache in bytes. A simulated program takes 100 to 400 MB.
	defaultLimit = 5_000_000_000
	// limitEnv is the variable that replaces defaultLimit.
	limitEnv = "PEERLAB_CACHE_GB"
	// growth is about how many times larger the machine code of a WebAssembly module is than the
	// module.
	growth = 4
	// unlockedFor is how long a directory of an older release counts as in use, because these releases
	// take no locks.
	unlockedFor = 2 * time.Hour
)

// MaxBytes returns the size limit of the cache.
func (b Builder) MaxBytes() int64 { return cmp.Or(b.Limit, defaultLimit) }

// parseLimit converts the value of limitEnv to bytes. It returns 0 if the value is empty.
func parseLimit(text string) (int64, error) {
	if text == "" {
		return 0, nil
	}
	if gb, err := strconv.ParseFloat(strings.TrimSpace(text), 64); err == nil && gb >= 0.001 && gb <= 1e6 {
		return int64(gb * 1e9), nil
	}
	return 0, fmt.Errorf("%s=%s: want a number of gigabytes from 0.001 to a million, such as 20", limitEnv, text)
}

// oldPrefixes begin the names of the directories of older releases.
var oldPrefixes = []string{"program-", "guest-"}

// cacheEntry is a directory with a program.
type cacheEntry struct {
	dir  string
	used time.Time
	old  bool // of an older release
}

// entries returns the directories of the cache, the most recently used first.
func (b Builder) entries() (all []cacheEntry) {
	names, _ := os.ReadDir(b.Cache)
	for _, e := range names {
		begins := func(prefix string) bool { return strings.HasPrefix(e.Name(), prefix) }
		old := slices.ContainsFunc(oldPrefixes, begins)
		if info, err := e.Info(); err == nil && e.IsDir() && (old || begins(module.prefix) || begins(native.prefix)) {
			all = append(all, cacheEntry{filepath.Join(b.Cache, e.Name()), info.ModTime(), old})
		}
	}
	slices.SortStableFunc(all, func(a, b cacheEntry) int { return b.used.Compare(a.used) })
	return all
}

// size returns the bytes in a directory. If it has a WebAssembly module that is not compiled yet,
// size adds an estimate for the machine code.
func (e cacheEntry) size() (size int64) {
	_ = filepath.WalkDir(e.dir, func(_ string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			if info, err := d.Info(); err == nil {
				size += info.Size()
			}
		}
		return nil
	})
	if info, err := os.Stat(filepath.Join(e.dir, module.file)); err == nil && !compiled(filepath.Join(e.dir, compiledDir)) {
		size += growth * info.Size()
	}
	return size
}

// idle reports whether no process needs a directory. The caller must hold dirLock.
func (e cacheEntry) idle() bool {
	if e.old {
		return time.Since(e.used) > unlockedFor
	}
	lock := flock.New(filepath.Join(e.dir, usedLock))
	defer func() { _ = lock.Close() }()
	free, _ := lock.TryLock()
	return free
}

// prune keeps the most recently used directories that fit into limit, and deletes all others that
// no process needs. If an old directory is still in use, the cache stays above the limit. Deleting
// a newer one instead would only make the next run build that again.
func (b Builder) prune(ctx context.Context, limit int64) {
	defer b.lock(ctx, dirLock)()
	if ctx.Err() != nil { // the lock may be missing
		return
	}
	total := int64(0)
	for _, e := range b.entries() {
		if total += e.size(); total > limit && e.idle() {
			_ = os.RemoveAll(e.dir) // if this fails, the next run tries again
		}
	}
}
