package suite

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has the lines that put files and directories into an image: "mount" and "volume".

func init() {
	forKind("mount", 2, "mount nginx.conf /etc/nginx/nginx.conf", (*parser).mount,
		docRow{"mount SOURCE /PATH", "in a `for` block, puts a private copy of a file or directory into the image, and hides what was there"})
	forKind("volume", 1, "volume /app/node_modules", (*parser).volume,
		docRow{"volume /PATH", "in a `for` block, makes a private directory with what the image has there, also inside a `mount`"},
		docRow{"volume /PATH empty MODE", "the same, but it starts empty, belongs to root, and has permissions such as `1777`"})
}

// machinePaths belong to the machine and not to its image, so a mount cannot hide them.
var machinePaths = slices.Concat(simulatedPaths, []string{"/etc/hosts", "/etc/hostname", "/etc/resolv.conf"})

// isWithin reports whether a clean, absolute path is dir or lies below it.
func isWithin(name, dir string) bool {
	return strings.HasPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/")
}

// CheckMountTarget returns an error if no mount or volume can be at a clean path.
func CheckMountTarget(target string) error {
	if !path.IsAbs(target) || strings.Contains(target, ":") {
		return fmt.Errorf("invalid target %s; write an absolute path without options, such as /etc/app", target)
	}
	for _, own := range machinePaths {
		if isWithin(target, own) || isWithin(own, target) {
			return fmt.Errorf("cannot mount at %s, because each machine has its own %s; choose another path", target, own)
		}
	}
	return nil
}

// mountTarget returns the path in the image that word i of a line names.
func mountTarget(l words.Line, i int) (string, error) {
	target := path.Clean(l.Words[i].Text)
	if err := CheckMountTarget(target); err != nil {
		return "", words.ErrorAt(l.Col(i), "", "%v", err)
	}
	return target, nil
}

func (p *parser) volume(l words.Line) error {
	target, err := mountTarget(l, 1)
	if err := cmp.Or(l.MustEndAt(4), p.checkContainerLine(l), err); err != nil {
		return err
	}
	m := program.Mount{Target: target, IsVolume: true, Empty: len(l.Words) > 2}
	if m.Empty {
		const modeBits = 12
		if m.Mode, err = strconv.ParseUint(l.After(3).First(), 8, modeBits); err != nil || !l.Is(2, "empty") {
			return words.ErrorAt(l.Col(2), "", `invalid options; after the path, write nothing, or "empty" and an octal mode: empty 1777`)
		}
	}
	if r, ok := p.runner(); ok && !slices.Contains(r.Can, CanConfigureImage) {
		p.note(l, `the runner %q ignores "volume"; make sure that the image or the program creates these directories`, r.Name)
	}
	p.beforeEndChecks(l, func() error { return p.addMount(l, m) })
	return nil
}

func (p *parser) mount(l words.Line) error {
	target, err := mountTarget(l, 2)
	if err := cmp.Or(l.MustEndAt(3), p.checkContainerLine(l), err); err != nil {
		return err
	}
	source, err := p.mountSource(l)
	if err != nil {
		return err
	}
	m := program.Mount{Source: source, Target: target}
	p.beforeEndChecks(l, func() error { return p.addMount(l, m) })
	return nil
}

// mountSource returns the absolute path of what a "mount" line copies.
func (p *parser) mountSource(l words.Line) (string, error) {
	if p.SkipProject {
		return "", nil
	}
	source := filepath.FromSlash(l.Words[1].Text)
	if source != "" && !filepath.IsAbs(source) {
		source, _ = filepath.Abs(filepath.Join(p.currentDir(), source)) // without a working directory, nothing is found
	}
	if isAbsent(source) {
		return "", words.ErrorAt(l.Col(1), "", "cannot mount %s: there is no file or directory at %q%s",
			l.Words[1].Raw, source, tildeAdvice(l.Words[1].Text))
	}
	return source, nil
}

// addMount adds a mount, unless it conflicts with an earlier one. The peers of all blocks must be known.
func (p *parser) addMount(l words.Line, m program.Mount) error {
	isBelowFile := func(inner, outer program.Mount) bool {
		return isWithin(inner.Target, outer.Target) && isFile(outer.Source)
	}
	for _, peer := range p.scope.peers {
		for _, old := range p.suite.Program.Of(peer).Mounts {
			isDuplicate := old.Target == m.Target && old.IsVolume == m.IsVolume
			if isDuplicate || isBelowFile(m, old) || isBelowFile(old, m) {
				return words.ErrorAt(l.Col(2), "", "%s already has a mount at %s; remove one of them", peer, old.Target)
			}
		}
	}
	p.scope.spec.Mounts = append(p.scope.spec.Mounts, m)
	if m.Source != "" {
		p.atEnd(l, func() error { return p.listMount(l, m) })
	}
	return nil
}

// listMount lists the source of a mount, without what other mounts hide. All mounts must be known.
func (p *parser) listMount(l words.Line, m program.Mount) error {
	if m.Share != nil {
		return p.listShare(l, m)
	}
	var listed *ProjectPath
	for _, peer := range p.scope.peers {
		var hidden []string
		for _, inner := range p.suite.Program.Of(peer).Mounts {
			if strings.HasPrefix(inner.Target, m.Target+"/") {
				hidden = append(hidden, inner.Target)
			}
		}
		if listed == nil || !slices.Equal(listed.hidden, hidden) {
			listed = p.newProjectPath(m.Target, m.Source, nil)
			listed.hidden = hidden
			if err := listed.list(); err != nil {
				return words.ErrorAt(l.Col(1), "", "cannot mount %s: %v", l.Words[1].Raw, err)
			}
			p.suite.Mounted = append(p.suite.Mounted, listed)
		}
		listed.Peers = append(listed.Peers, peer)
	}
	return nil
}

// MountedAt returns what a peer's mount copies, beginning with its target. It is nil for a volume.
func (s *Suite) MountedAt(peer, target string) []Entry {
	for _, pp := range s.Mounted {
		if pp.Name == target && pp.isFor(peer) {
			return pp.Entries
		}
	}
	return nil
}
