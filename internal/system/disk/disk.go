// Package disk gives peers small disks that can become full or read-only. It needs root on Linux.
//
//	var disks disk.Disks
//	defer disks.Close()
//	dir := disks.Dir("alice", "/tmp/alice")
//	err := disks.Set("alice", "full")
//
// A disk is a file system in memory. Without Mount, only a file descriptor leads to it, so nothing is
// left when this process ends, even if it is killed.
package disk

import (
	"errors"
	"fmt"
	"path/filepath"
	"sync"
)

// Disks has a disk for each peer that needs one. The zero value is ready for use.
type Disks struct {
	mu    sync.Mutex
	disks map[string]*disk // guarded by mu; by name of the peer
}

// of returns the disk of a peer, and creates it if necessary. The caller holds the lock.
func (d *Disks) of(name string) (*disk, error) {
	if one := d.disks[name]; one != nil {
		return one, nil
	}
	one, err := create()
	if err != nil {
		return nil, fmt.Errorf("disk faults need root on Linux, or --runner sim without --fast: %w", err)
	}
	if d.disks == nil {
		d.disks = map[string]*disk{}
	}
	d.disks[name] = one
	return one, nil
}

// Dir returns the path of a directory on the disk of a peer. It does not create the directory. If
// this system cannot have such disks, it returns fallback.
func (d *Disks) Dir(name, fallback string) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	one, err := d.of(name)
	if err != nil {
		return fallback
	}
	return filepath.Join(one.path(), "files")
}

// Mount mounts the disk of a peer at dir, and returns a directory on it. Unlike the result of Dir,
// that is a real path, as a working directory needs. If this system cannot have such disks, it
// returns dir. If this process is killed, the disk stays mounted until Sweep.
func (d *Disks) Mount(name, dir string) (string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	one, err := d.of(name)
	if err != nil {
		return dir, nil //nolint:nilerr // Set reports it
	}
	return filepath.Join(dir, "files"), one.mount(dir)
}

// Set makes the disk of a peer full, readonly or ok.
func (d *Disks) Set(name, state string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	one, err := d.of(name)
	if err != nil {
		return err
	}
	return one.set(state)
}

// Close removes all disks once their files are closed.
func (d *Disks) Close() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	var errs []error
	for _, one := range d.disks {
		errs = append(errs, one.close())
	}
	d.disks = nil
	return errors.Join(errs...)
}

// Check returns an error if this system cannot have such disks.
func Check() error {
	var d Disks
	return errors.Join(d.Set("", "ok"), d.Close())
}
