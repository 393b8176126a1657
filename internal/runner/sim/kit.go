package sim

import (
	"context"
	"os/exec"
	"path/filepath"

	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/testcoord/lab"
)

// Kit holds the files that a host without a Go toolchain needs to simulate a spec in WebAssembly.
type Kit struct {
	// Guest is the path of the guest. For the other fields, see sim.Spec.
	Guest    string
	Programs map[string]string
	Files    []sim.File
}

// Kit builds the kit for a spec. Its files stay until Close. Fast runs have no kit.
func (s *Simulator) Kit(ctx context.Context, setup *lab.Setup, spec sim.Spec) (*Kit, error) {
	if err := s.Prepare(ctx, setup, &spec); err != nil {
		return nil, err
	}
	return &Kit{Guest: s.workersOf(&spec).guest.File, Programs: spec.Programs, Files: spec.Files}, nil
}

// Send uploads the files of the kit, and returns a kit with their remote paths. send copies one
// file into a new remote directory, and returns its path.
func (k *Kit) Send(send func(file string) (string, error)) (_ *Kit, err error) {
	there := &Kit{Programs: map[string]string{}, Files: k.Files}
	if there.Guest, err = send(k.Guest); err != nil {
		return nil, err
	}
	for name, file := range k.Programs {
		if there.Programs[name], err = send(file); err != nil {
			return nil, err
		}
	}
	return there, nil
}

// Complete adds the programs and files to a spec.
func (k *Kit) Complete(spec *sim.Spec) { spec.Programs, spec.Files = k.Programs, k.Files }

// Open returns the pool that runs completed specs. For itself, see lab.Setup.
func (k *Kit) Open(itself func(args ...string) (*exec.Cmd, error)) *sim.Pool {
	compiled := filepath.Join(filepath.Dir(k.Guest), "compiled")
	return machinePool(&guest.Guest{File: k.Guest, Compiled: compiled}, itself)
}
