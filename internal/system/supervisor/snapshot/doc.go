// Package snapshot returns the files of a container to their first state. A new container would have another
// address, so this is how "lab restart as new" makes a new machine.
//
//	s, err := snapshot.Take(copies, skip)
//	…
//	err = s.Restore()
//
// It covers the root file system, /dev/shm, the volumes of the image, and those that peerlab gives a pod. It
// never touches other mounts, because they belong to the user.
package snapshot
