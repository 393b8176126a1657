//go:build wasip1 || peerlab_native

package main

// isolated returns the probe, because its machine is alone in its world.
func isolated(probe func() string) func() string { return probe }
