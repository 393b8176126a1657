//go:build wasip1 || peerlab_native

package main

// isolated returns the probe, because its machine is alone in its world.
func isolated(probe func() string) func() string { return probe }

// mountSmallDisk does nothing, because the test has set the size of the disk.
func mountSmallDisk() {}
