package compose

import (
	"cmp"
	"path"
	"path/filepath"
)

// files mounts the secrets or the configs of the service. A relative target is in dir.
func (b *block) files(kind string, uses []fileUse, sources map[string]fileSource, dir string) {
	for _, use := range uses {
		target := cmp.Or(use.Target, use.Source)
		if !path.IsAbs(target) {
			target = path.Join(dir, target)
		}
		switch source := sources[use.Source]; {
		case source.File != "":
			b.line("mount", quote(b.relative(source.File)), quote(target))
		case source.Content != "": // it can have the values of variables
			name := kind + "-" + filepath.Base(use.Source)
			b.private[name] = privateFile{0o644, []byte(source.Content)} // for any user of the image
			b.line("mount", quote(b.privatePath(name)), quote(target))
		default:
			b.reject("the %s %s, which does not come from a file", kind, use.Source)
		}
		if use.UID != "" || use.GID != "" || use.Mode != nil {
			b.note("the uid, gid and mode of %s are ignored", target)
		}
	}
}
