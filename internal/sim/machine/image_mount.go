package machine

import (
	"slices"
	"strings"
)

// ImageMount is a mount or a volume on a disk with an image.
type ImageMount struct {
	Target string
	// Files has the content of a mount, at Target. It is nil for a volume.
	Files *Template
	// A volume has the image's files, unless it is Empty. Only then does it have a Mode.
	Empty bool
	Mode  uint64
}

// AddMounts adds mounts and volumes to a new disk. As Docker does, it orders them by depth, so that
// one at /var/run, which is a link to /run, does not hide /run/secrets/key.
func (d *Disk) AddMounts(mounts []ImageMount) {
	byDepth := func(a, b ImageMount) int { return strings.Count(a.Target, "/") - strings.Count(b.Target, "/") }
	mounts = slices.SortedStableFunc(slices.Values(mounts), byDepth)
	shipped := make([]*inode, len(mounts)) // found before a mount hides them
	for i, m := range mounts {
		shipped[i] = d.find(d.root, m.Target, true).node
	}
	for i, m := range mounts {
		switch {
		case m.Files != nil:
			at := d.freeEntry(m.Target)
			at.dir.addPacked(at.name, m.Files.at(m.Target))
			d.librariesChanged = d.librariesChanged || m.Files.hasLibrary
		case m.Empty:
			d.addEmptyVolume(m.Target, m.Mode)
		case shipped[i] == nil:
			d.addEmptyVolume(m.Target, 0o755)
		default:
			d.uncover(m.Target, shipped[i])
		}
		d.commit(len(d.journal))
	}
}

func (d *Disk) addEmptyVolume(target string, mode uint64) {
	user, group := d.user, d.group
	d.user, d.group = 0, 0 // also for the directories above it
	d.create(d.freeEntry(target), directory, mode)
	d.user, d.group = user, group
}

// uncover puts a directory of the image back, if a mount hides it. Files that the mount has there
// stay on top, as they do after "docker cp".
func (d *Disk) uncover(target string, shipped *inode) {
	mounted := d.find(d.root, target, true).node
	if mounted == shipped || shipped.kind != directory {
		return
	}
	d.freeEntry(target).set(shipped)
	if mounted != nil && mounted.template != nil {
		shipped.addChildren(mounted.template)
	}
}

// at returns the entry at an absolute path, which must exist.
func (t *Template) at(file string) *Template {
	for name := range strings.SplitSeq(file[1:], "/") {
		t = t.children[name]
	}
	return t
}
