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

	"peerlab.example/peerlab/internal/lib/phrase"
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
	defined, others := b.Volumes[v.Source], b.sharing(v)
	switch {
	case len(others) > 0:
		b.reject("sharing the writable volume at %s with %s", v.Target, phrase.List(others))
	case len(defined.Options) > 0 || cmp.Or(defined.Driver, "local") != "local" || v.Volume.Subpath != "":
		b.reject("the driver or the options of the volume at %s", v.Target)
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
	others := b.sharing(v)
	switch {
	case !inProject || isSpecial:
		b.reject("the mount at %s, which is no file or directory of the project", v.Target)
	case len(others) > 0 && !hasContent(v.Source):
		b.reject("sharing the writable directory at %s with %s", v.Target, phrase.List(others))
	case errors.Is(err, fs.ErrNotExist):
		b.mountEmpty(v.Target)
		b.note("%s is an empty directory, because its source does not exist", v.Target)
	default:
		b.line("mount", quote(source), quote(v.Target))
		b.noteShown("the source of "+v.Target, path.Clean(source), written)
		if len(others) > 0 {
			b.note("%s is a private copy, and shares no writes with %s", v.Target, phrase.List(others))
		}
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

// sharing returns the other peers that have a volume or a part of it, if either side can write.
func (b *block) sharing(v volume) (peers []string) {
	shares := func(o volume) bool {
		overlaps := v.Source != "" && o.Source != "" && (contains(v.Source, o.Source) || contains(o.Source, v.Source))
		return overlaps && (!v.ReadOnly || !o.ReadOnly)
	}
	for _, s := range b.services() {
		if slices.ContainsFunc(s.Volumes, shares) {
			peers = append(peers, s.peers...)
		}
	}
	return phrase.Without(peers, b.service.peers[:1])
}

// contains reports whether a path is dir, or is inside it.
func contains(dir, file string) bool {
	return strings.HasPrefix(filepath.ToSlash(file)+"/", path.Clean(filepath.ToSlash(dir))+"/")
}

// hasContent reports whether a path is a file, or a directory with more than files such as .gitkeep.
// Services can share any other directory only to exchange data.
func hasContent(file string) bool {
	info, err := os.Stat(file)
	entries, _ := os.ReadDir(file) // none for a file
	isVisible := func(e fs.DirEntry) bool { return !strings.HasPrefix(e.Name(), ".") }
	return err == nil && !info.IsDir() || slices.ContainsFunc(entries, isVisible)
}
