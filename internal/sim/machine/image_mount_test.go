package machine

import (
	"io/fs"
	"testing"
)

func TestVolumeAtALinkKeepsDeeperMounts(t *testing.T) {
	t.Parallel()
	const key = "/run/secrets/key"
	image := NewImage("", []ImageFile{{Path: "/run", Type: fs.ModeDir}, {Path: "/var/run", Type: fs.ModeSymlink, Target: "/run"}})
	d := NewImageDisk(DefaultEpoch, image, nil, ContainerUser(0, []uint32{0}))
	files := NewTemplate([]TemplateFile{{Path: key, Read: func() []byte { return nil }}})
	d.AddMounts([]ImageMount{{Target: key, Files: files}, {Target: "/var/run", Empty: true, Mode: 0o755}})
	if d.find(d.root, key, true).node == nil {
		t.Errorf("the volume hides %s", key)
	}
}
