package supervisor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"peerlab.example/peerlab/internal/supervisor/snapshot"
	supervisorv1 "peerlab.example/peerlab/proto/peerlab/supervisor/v1"
)

// takeSnapshot notes the files of the container. It returns nil unless this program has the container for itself,
// because Wipe would otherwise delete the files of others.
func (m *machine) takeSnapshot() (*snapshot.Snapshot, error) {
	if !m.Container || !ownsContainer() {
		return nil, nil
	}
	if err := os.MkdirAll(m.State, forAll); err != nil {
		return nil, err
	}
	s, err := snapshot.Take(filepath.Join(m.State, "snapshot"), m.State)
	if err != nil {
		return nil, fmt.Errorf("note the files of the container: %w", err)
	}
	return s, nil
}

// Wipe implements MachineService.
func (m *machine) Wipe(context.Context, *supervisorv1.WipeRequest) (*supervisorv1.WipeResponse, error) {
	m.mu.Lock()
	first, left := m.snapshot, slices.Collect(maps.Values(m.trees))
	m.mu.Unlock()
	if first != nil {
		for _, tree := range left { // what commands have started
			tree.Close()
		}
	}
	errs := []error{os.RemoveAll(m.Memory()), os.RemoveAll(m.Hello.GetFolder())}
	entries, _ := os.ReadDir(m.Data) // there may be no such folder
	for _, e := range entries {
		if path := filepath.Join(m.Data, e.Name()); path != m.State {
			errs = append(errs, os.RemoveAll(path))
		}
	}
	if first != nil {
		errs = append(errs, first.Restore())
	}
	return &supervisorv1.WipeResponse{Whole: first != nil}, errors.Join(errs...)
}
