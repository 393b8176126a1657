//go:build peerlab_seeded

package network

import "errors"

// CheckReal returns an error, because this program has the runtime of package sim/seeded.
func CheckReal() error {
	return errors.New("this binary is the --fast worker, whose random numbers are predictable; " +
		"for a real peer or service, use the binary from go build")
}
