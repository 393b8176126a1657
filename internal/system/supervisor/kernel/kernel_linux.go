package kernel

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"os"

	"peerlab.example/peerlab/internal/network"
)

// Set replaces the faults of this network namespace, which belongs to the peer self. peers has the
// addresses of all peers with port 0, and may have network.Bootstrap with its port. See Alias for further
// addresses. Rules affect no other address, and no other port of the bootstrap service's host.
//
// Rules combine as in package netns. A partition has no gap while it is replaced. Packets that wait
// in a queue are lost if any queue of their direction changes. No latency exceeds 4 minutes. If the
// kernel cannot make some rules, Set makes the others and returns an error. Calls must not overlap.
func Set(self string, peers map[string]netip.AddrPort, _ network.Links, rules []network.Rule) error {
	if err := checkAddresses(self, peers, rules); err != nil {
		return err
	}
	var dropping, queueing []network.Rule
	var refused error
	for _, r := range rules {
		if drops(r) {
			dropping = append(dropping, r)
		} else if err := checkQueue(r.Kind); err != nil {
			refused = cmp.Or(refused, fmt.Errorf("%s: %w", r, err))
		} else {
			queueing = append(queueing, r)
		}
	}
	return errors.Join(
		setDrops(dropShapes(self, peers, dropping)),
		setQueues(peers[self].Addr().Unmap(), queueShapes(self, peers, queueing)),
		refused,
	)
}

func drops(r network.Rule) bool { return r.Kind == network.Partition || r.Kind == network.Loss }

// explain adds a remedy to an error of the kernel. modules are those that the failed step needs.
func explain(err error, modules string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("network faults for servers need root and the capability NET_ADMIN: %w", os.ErrPermission)
	}
	return fmt.Errorf("%w; the kernel needs %s", err, modules)
}
