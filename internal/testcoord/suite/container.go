package suite

import (
	"cmp"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has the lines that configure the container of a peer: "mount", "alias" and "user".

func init() {
	forKind("mount", 2, "mount nginx.conf /etc/nginx/nginx.conf", (*parser).mount,
		docRow{"mount SOURCE /PATH", "in a `for` block, puts a private copy of a file or directory into the image, and hides what was there"})
	forKind("alias", 1, "alias orders-db", (*parser).alias,
		docRow{"alias NAME…", "in a `for` block, gives one peer with an image more host names; steps cannot use them"})
	forKind("user", 1, "user 1000:1000", (*parser).user,
		docRow{"user USER[:GROUP]", "in a `for` block, replaces the `USER` of the image, also for `ready` and commands"})
}

// checkContainerLine checks that a line has no run-time variables, and that its peers have an image.
func (p *parser) checkContainerLine(l words.Line) error {
	for _, w := range l.Words {
		if w.Open {
			return words.ErrorAt(w.Col, "", "%q is evaluated before the run, so the only variables allowed are params", l.First())
		}
	}
	p.atEnd(l, func() error {
		if peer := p.firstPeerWithout(p.scope.peers, (*program.Spec).HasImage); peer != "" {
			return words.ErrorAt(l.Col(0), "", `%q needs an "image" line, but %s has none`, l.First(), peer)
		}
		return nil
	})
	return nil
}

// machinePaths belong to the machine and not to its image, so a mount cannot hide them.
var machinePaths = slices.Concat(simulatedPaths, []string{"/etc/hosts", "/etc/hostname", "/etc/resolv.conf"})

// isWithin reports whether a clean, absolute path is dir or lies below it.
func isWithin(name, dir string) bool {
	return strings.HasPrefix(name+"/", strings.TrimSuffix(dir, "/")+"/")
}

func (p *parser) mount(l words.Line) error {
	if err := cmp.Or(l.MustEndAt(3), p.checkContainerLine(l)); err != nil {
		return err
	}
	target := path.Clean(l.Words[2].Text)
	if !path.IsAbs(target) || strings.Contains(target, ":") {
		return words.ErrorAt(l.Col(2), "", "invalid target %s; write an absolute path without options, such as /etc/app", l.Words[2].Raw)
	}
	for _, own := range machinePaths {
		if isWithin(target, own) || isWithin(own, target) {
			return words.ErrorAt(l.Col(2), "", "cannot mount at %s, because each machine has its own %s; choose another path", target, own)
		}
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
	if _, err := List(source, "."); err != nil {
		return "", words.ErrorAt(l.Col(1), "", "cannot mount %s: %v", l.Words[1].Raw, err)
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
			if old.Target == m.Target || isBelowFile(m, old) || isBelowFile(old, m) {
				return words.ErrorAt(l.Col(2), "", "%s already has a mount at %s; remove one of them", peer, old.Target)
			}
		}
	}
	p.scope.spec.Mounts = append(p.scope.spec.Mounts, m)
	return nil
}

// MountedFiles returns the paths on this computer of all that "mount" lines copy.
func (s *Suite) MountedFiles() (files []string) {
	for _, spec := range s.Program.All() {
		for _, m := range spec.Mounts {
			entries, _ := List(m.Source, m.Target) // the run reports the error
			for _, e := range entries {
				files = append(files, e.From)
			}
		}
	}
	return files
}

// hostName matches a host name. Its last label is not a number, so that it is no IP address.
var hostName = regexp.MustCompile(`^(\w[\w-]*\.)*(\d[\d-]*)?[A-Za-z_][\w-]*$`)

func (p *parser) alias(l words.Line) error {
	if err := p.checkContainerLine(l); err != nil {
		return err
	}
	for _, w := range l.Words[1:] {
		if !hostName.MatchString(w.Text) || strings.EqualFold(w.Text, "localhost") {
			return words.ErrorAt(w.Col, "", "invalid alias %s; write a host name, such as orders-db or db.internal", w.Raw)
		}
	}
	p.beforeEndChecks(l, func() error {
		if n := len(p.scope.peers); n > 1 {
			return words.ErrorAt(l.Col(0), "", `an alias names one peer, but this block has %d; give each its own "for" block`, n)
		}
		for _, w := range l.Words[1:] {
			if peer := p.peerWithHostName(w.Text); peer != "" {
				return words.ErrorAt(w.Col, "", "%s is already a host name of %s; choose another one", w.Text, peer)
			}
			p.scope.spec.Aliases = append(p.scope.spec.Aliases, w.Text)
		}
		return nil
	})
	return nil
}

// peerWithHostName returns the peer that has a name or an alias, or "". Host names ignore case.
func (p *parser) peerWithHostName(name string) string {
	same := func(other string) bool { return strings.EqualFold(name, other) }
	for _, peer := range p.Names.Peers {
		if same(peer) || slices.ContainsFunc(p.suite.Program.Of(peer).Aliases, same) {
			return peer
		}
	}
	return ""
}

var userAndGroup = regexp.MustCompile(`^\w[\w.-]*(:\w[\w.-]*)?$`)

func (p *parser) user(l words.Line) error {
	if err := cmp.Or(l.MustEndAt(2), p.scope.rejectDuplicate(l), p.checkContainerLine(l)); err != nil {
		return err
	}
	if !userAndGroup.MatchString(l.Words[1].Text) {
		return words.ErrorAt(l.Col(1), "", "invalid user %s; write USER or USER:GROUP, as names or numbers", l.Words[1].Raw)
	}
	p.scope.spec.User = l.Words[1].Text
	return nil
}
