package compose

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/suite"
)

// emptyDir is in the private directory. It stands in for a directory that Docker would create.
const emptyDir = "empty"

func (b *block) volumes() {
	// A directory must be mounted before the paths inside it.
	byTarget := func(a, b volume) int { return cmp.Compare(a.Target, b.Target) }
	for _, v := range slices.SortedFunc(slices.Values(b.service.Volumes), byTarget) {
		switch v.Type {
		case "bind":
			b.bind(v)
		case "volume":
			b.volume(v)
		case "tmpfs":
			b.volumeLine(v.Target, "empty", fmt.Sprintf("%o", cmp.Or(v.Tmpfs.Mode&0o7777, 0o1777)))
		default:
			b.reject("the volume of type %s at %s", v.Type, v.Target)
		}
	}
	for _, entry := range b.service.Tmpfs {
		b.tmpfs(entry)
	}
}

// tmpfs handles an entry of the key tmpfs, such as "/run:size=1m,mode=755".
func (b *block) tmpfs(entry string) {
	target, options, _ := strings.Cut(entry, ":")
	mode := "1777"
	hasOwner := strings.Contains(options, "uid=") || strings.Contains(options, "gid=")
	if _, rest, ok := strings.Cut(options, "mode="); ok && !hasOwner { // root owns a volume, so a mode could lock that owner out
		mode, _, _ = strings.Cut(rest, ",")
	}
	b.volumeLine(target, "empty", quote(mode))
}

// volumeLine adds a "volume" line, except for a path that the machine provides, such as /dev/shm.
func (b *block) volumeLine(target string, options ...string) {
	if target = path.Join("/", target); suite.CheckMountTarget(target) == nil {
		b.line("volume", append([]string{quote(target)}, options...)...)
	}
}

// volume handles a named or anonymous volume.
func (b *block) volume(v volume) {
	defined := b.Volumes[v.Source]
	switch {
	case len(defined.Options) > 0 || cmp.Or(defined.Driver, "local") != "local" || v.Volume.Subpath != "":
		b.reject("the driver or the options of the volume at %s", v.Target)
	case b.isShared(v):
		b.share(v.Source, v)
	case v.Volume.NoCopy:
		b.mountEmpty(v.Target)
	default:
		b.volumeLine(v.Target)
	}
	if defined.External {
		b.note("the volume at %s starts without its external data", v.Target)
	}
}

// bind handles a file or directory of the user's computer.
func (b *block) bind(v volume) {
	if v.Source == "/etc/localtime" || v.Source == "/etc/timezone" {
		return
	}
	source, written := b.relative(v.Source), b.writtenSource(v)
	literal, _ := literalText(written)
	info, err := os.Stat(v.Source)
	isSpecial := err == nil && !info.IsDir() && !info.Mode().IsRegular()
	inProject := filepath.IsLocal(source) || strings.HasPrefix(literal, "..") && path.Clean(literal) == source
	switch {
	case !inProject || isSpecial:
		b.reject("the mount at %s, which is no file or directory of the project", v.Target)
	case b.isShared(v):
		b.share(source, v)
		b.noteShown("the source of "+v.Target, path.Clean(source), written)
	case errors.Is(err, fs.ErrNotExist):
		b.mountEmpty(v.Target)
		b.comment("%s is an empty directory, because its source does not exist", v.Target)
	default:
		b.line("mount", quote(source), quote(v.Target))
		b.noteShown("the source of "+v.Target, path.Clean(source), written)
	}
}

func (b *block) mountEmpty(target string) {
	b.private[emptyDir] = privateFile{mode: fs.ModeDir | 0o755}
	b.line("mount", b.privatePath(emptyDir), quote(target))
}

// writtenSource returns the source of a volume as the Compose file has it, or nil.
func (b *block) writtenSource(v volume) any {
	volumes, _ := b.written.setting(b.service, "volumes").([]any)
	for _, written := range volumes {
		if target, _ := literalText(field(written, "target")); path.Clean(target) == path.Clean(v.Target) {
			return field(written, "source")
		}
	}
	return nil
}

// relative returns a path as the suite names it.
func (p *project) relative(file string) string {
	relative, err := filepath.Rel(p.dir, file)
	switch {
	case err != nil:
		return filepath.ToSlash(file)
	case relative != "." && filepath.IsLocal(relative):
		return "./" + filepath.ToSlash(relative)
	}
	return filepath.ToSlash(relative)
}

// contains reports whether a path is dir, or is inside it.
func contains(dir, file string) bool {
	return strings.HasPrefix(filepath.ToSlash(file)+"/", path.Clean(filepath.ToSlash(dir))+"/")
}
