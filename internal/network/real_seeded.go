//go:build peerlab_seeded

package network

import "errors"

// CheckReal returns an error, because this program must not use a real network. It was built for
// deterministic simulation, with a Go runtime whose random numbers come from a seed.
func CheckReal() error {
	return errors.New("this binary is the --fast worker, whose random numbers are predictable; " +
		"for a real peer or service, use the binary from go build")
}
