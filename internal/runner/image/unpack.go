package image

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/gofrs/flock"

	"peerlab.example/peerlab/internal/lib/atomicfile"
	"peerlab.example/peerlab/internal/sim"
)

// Unpacked is an image in the cache. No process deletes it before Close is called.
type Unpacked struct {
	// Image lacks the user and the stop signal, which a suite can replace. See Account.
	sim.Image
	Config Config

	entry
	cache Cache
	used  *flock.Flock
}

// Close lets the cache delete the image when it needs room.
func (u *Unpacked) Close() {
	_ = u.used.Close()
	u.cache.prune(context.Background(), math.MaxInt64) // deletes only what failed loads have left
}

// Release closes all images of a run. It first shrinks the cache to its limit, while they are still
// in use. Shrinking it after each load would delete the image that the run loads next.
func Release(images ...*Unpacked) {
	if len(images) > 0 {
		cache := images[0].cache
		cache.prune(context.Background(), cache.Limit)
	}
	for _, u := range images {
		u.Close()
	}
}

func (u *Unpacked) readConfig() error {
	text, readErr := os.ReadFile(filepath.Join(u.Dir, configName))
	s, err := newSource(text)
	if err != nil {
		return fmt.Errorf("%w; the cache is damaged: delete the directory %s", cmp.Or(readErr, err), u.entry)
	}
	u.Config = s.config.Config
	u.ID, u.Env, u.WorkDir = s.Digest(), u.Config.Env, cmp.Or(u.Config.WorkingDir, "/")
	u.Volumes = slices.Sorted(maps.Keys(u.Config.Volumes))
	return nil
}

// store returns the unpacked form of an image, and gives it labels. verb describes the work.
func (l *loader) store(ctx context.Context, s *source, verb string, labels ...string) (*Unpacked, error) {
	u, err := l.hold(ctx, l.entryOf(s.Digest()))
	if err != nil {
		return nil, err
	}
	if !u.isComplete() {
		err = l.fill(ctx, u, s, verb)
	}
	for i := 0; i < len(labels) && err == nil; i++ {
		err = l.setLabel(ctx, u.entry, labels[i])
	}
	if err := cmp.Or(err, u.readConfig()); err != nil {
		u.Close()
		return nil, err
	}
	return u, nil
}

// fill completes an entry, or waits for another process that does.
func (l *loader) fill(ctx context.Context, u *Unpacked, s *source, verb string) error {
	if err := l.checkSize(s.size()); err != nil {
		return err
	}
	lock := flock.New(u.file(unpackLock))
	defer func() { _ = lock.Close() }()
	if free, err := lock.TryLock(); !free && err == nil {
		l.Say("waiting for another process, which is loading the image %s", l.Name)
	}
	if _, err := lock.TryLockContext(ctx, lockEvery); err != nil || u.isComplete() {
		return err
	}
	l.Say("%s the image %s (%s)", verb, l.Name, megabytes(s.size()))
	l.progress.start(s.size())
	return l.unpack(ctx, u, s)
}

func (l *loader) unpack(ctx context.Context, u *Unpacked, s *source) error {
	t := &tree{root: newDir(), scratch: filepath.Join(u.Dir, "contents"), checkSize: l.checkSize}
	if err := cmp.Or(os.RemoveAll(u.Dir), os.MkdirAll(t.scratch, 0o700)); err != nil { // a killed process leaves files
		return unwritable(err)
	}
	for i, layer := range s.layers {
		if err := l.addLayer(ctx, t, layer, s.config.RootFS.Layers[i]); err != nil {
			return cmp.Or(l.checkSize(t.size), fmt.Errorf("layer %d: %w", i+1, explainEOF(err)))
		}
	}
	t.makeRoom(s.config.Config)
	placed := placement{root: u.Root(), firstPaths: map[string]string{}}
	if err := placed.addDir(ctx, t.root, "/"); err != nil {
		return err
	}
	config := filepath.Join(u.Dir, configName)
	if err := cmp.Or(os.RemoveAll(t.scratch), u.WriteIndex(placed.index), os.WriteFile(config, s.rawConfig, 0o400)); err != nil {
		return unwritable(err)
	}
	const sync = false
	return atomicfile.Write(u.file(sizeFile), 0o600, sync, fmt.Append(nil, t.size))
}

func (l *loader) addLayer(ctx context.Context, t *tree, layer blob, digest string) error {
	stored, err := layer.open()
	if err != nil {
		return err
	}
	defer func() { _ = stored.Close() }()
	plain, err := decompress(bufio.NewReaderSize(l.progress.reader(ctx, stored), 64<<10))
	if err != nil {
		return err
	}
	defer func() { _ = plain.Close() }()
	// The tree limits its files. This limits what follows them, which then has a wrong checksum.
	return t.addLayer(interruptible(ctx, io.LimitReader(plain, l.Limit)), digest)
}
