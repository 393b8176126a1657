package supervisor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"peerlab.example/peerlab/internal/system/supervisor/snapshot"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// A test can restart a peer as a new machine, without its old files. This file implements that
// wipe. It deletes the peer's directories. In a container, it also restores all other files from
// snapshots that were taken before the first program ran.

// snapshots have the files of a container as its first program finds them.
type snapshots struct {
	image *snapshot.Snapshot
	// sent returns the snapshot of the suite's files. Its first call takes it, because the
	// coordinator uploads them only after SetPeers has called takeSnapshots.
	sent func() (*snapshot.Snapshot, error)
}

// takeSnapshots notes the files of the container. It returns nil unless this program has the
// container for itself, because Wipe would otherwise delete the files of others.
func (m *machine) takeSnapshots() (*snapshots, error) {
	if !m.Container || !ownsContainer() {
		return nil, nil
	}
	if err := os.MkdirAll(m.State, defaultMode); err != nil {
		return nil, err
	}
	backupPath, excluded := filepath.Join(m.State, "snapshot"), m.State
	s, err := snapshot.Take(backupPath, excluded)
	if err != nil {
		return nil, fmt.Errorf("snapshot the container's files: %w", err)
	}
	return &snapshots{image: s, sent: sync.OnceValues(func() (*snapshot.Snapshot, error) {
		return snapshot.TakeDir(filepath.Join(m.State, "snapshot-suite"), m.files())
	})}, nil
}

// snapshotUploads takes the snapshot of the files that the coordinator has uploaded, if there are
// snapshots at all. Only the first call does so. Call it before a program can change those files.
func (m *machine) snapshotUploads() error {
	m.mu.Lock()
	saved := m.snapshots
	m.mu.Unlock()
	if saved == nil {
		return nil
	}
	if _, err := saved.sent(); err != nil {
		return fmt.Errorf("snapshot the suite's files: %w", err)
	}
	return nil
}

func (s *snapshots) restore() error {
	sent, err := s.sent()
	if err != nil {
		return err
	}
	return errors.Join(s.image.Restore(), sent.Restore())
}

// Wipe implements MachineService. It keeps the supervisor's own files in m.State, except for
// m.Memory(). Whole in the response says that the rest of the container was restored too.
func (m *machine) Wipe(context.Context, *supervisorv1.WipeRequest) (*supervisorv1.WipeResponse, error) {
	m.mu.Lock()
	saved, processTrees := m.snapshots, slices.Collect(maps.Values(m.trees))
	m.mu.Unlock()
	if saved != nil {
		for _, tree := range processTrees { // kill the processes that client commands have left running
			tree.Close()
		}
	}
	remove := os.RemoveAll
	if m.Container {
		remove = snapshot.RemoveAll
	}
	// Delete the saved list of members, the peer's directory, and the contents of m.Data.
	errs := []error{remove(m.Memory()), remove(m.Hello.GetFolder())}
	entries, _ := os.ReadDir(m.Data) // there may be no such directory
	for _, e := range entries {
		if path := filepath.Join(m.Data, e.Name()); path != m.State {
			errs = append(errs, remove(path))
		}
	}
	if saved != nil {
		errs = append(errs, saved.restore())
	}
	if image := m.settings(); image != nil { // programs are looked up from this directory, which may be a new one now
		errs = append(errs, os.Chdir(image.workDir))
	}
	return &supervisorv1.WipeResponse{Whole: saved != nil}, errors.Join(errs...)
}
