package process

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"

	"peerlab.example/peerlab/internal/system/disk"
)

// runFolder is the temporary folder for the files of all peers of a run. The run locks a file in it. If
// the run is killed, the lock is released, and the next run removes the folder.
type runFolder struct {
	root string // peerlab-run-…
	dir  string // peerlab-run-…/peers/SECRET
	lock *flock.Flock
	// open is set if other users may write to the folders of peers, as servers do that drop their
	// rights. Nobody else can find these folders, because only the owner can list their parents.
	open bool
}

// newRunFolder creates the folder, and removes the folders of killed runs. foreign says whether the suite
// names programs. The caller must call close at the end.
func newRunFolder(foreign bool) (*runFolder, error) {
	sweep()
	root, err := os.MkdirTemp("", "peerlab-run-")
	if err != nil {
		return nil, fmt.Errorf("create the peers' directory: %w", err)
	}
	f := &runFolder{root: root, lock: flock.New(filepath.Join(root, "lock")), open: foreign && os.Geteuid() == 0}
	_, _ = f.lock.TryLock() // if the system has no locks, the folder of a killed run stays
	if f.dir, err = filepath.Abs(filepath.Join(root, "peers", rand.Text()[:12])); err == nil {
		err = os.MkdirAll(f.dir, 0o700)
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("create the peers' directory: %w", err), f.close())
	}
	return f, nil
}

// sweep removes the folders of killed runs.
func sweep() {
	found, _ := filepath.Glob(filepath.Join(os.TempDir(), "peerlab-run-*", "peers")) // the pattern is valid
	for _, dir := range found {
		run := filepath.Dir(dir)
		lock := flock.New(filepath.Join(run, "lock"), flock.SetFlag(os.O_RDWR)) // do not create the file
		if free, err := lock.TryLock(); err == nil && free {
			_ = lock.Close() // first, because Windows cannot remove open files
			disk.Sweep(run)
			_ = os.RemoveAll(run)
		}
	}
}

// of returns the path of a file or folder of a peer.
func (f *runFolder) of(name, what string) string { return filepath.Join(f.dir, name, what) }

// empty makes dir an empty folder for a peer.
func (f *runFolder) empty(dir string) error {
	err := cmp.Or(os.RemoveAll(dir), os.MkdirAll(dir, 0o700))
	if err != nil || !f.open {
		return err
	}
	for parent := filepath.Dir(dir); parent != filepath.Dir(f.dir); parent = filepath.Dir(parent) {
		err = cmp.Or(err, os.Chmod(parent, passable))
	}
	return cmp.Or(err, os.Chmod(filepath.Dir(f.dir), passable), os.Chmod(f.root, passable), os.Chmod(dir, 0o777|os.ModeSticky))
}

// passable is the mode of a folder that all can pass through, but only its owner can list.
const passable = 0o711

func (f *runFolder) close() error { return errors.Join(f.lock.Close(), os.RemoveAll(f.root)) }
