//go:build wasip1 || peerlab_native

package bolt

import (
	"errors"

	"peerlab.example/peerlab/internal/bootstrap"
)

// Store stands in for the real one, because bbolt does not build for simulated peers.
type Store struct{ bootstrap.Store }

// Open always fails.
func Open(string, int) (*Store, error) {
	return nil, errors.New("a simulated peer cannot open a bbolt file; use --store memory:")
}
