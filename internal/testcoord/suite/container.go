package suite

import (
	"cmp"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file has the lines that configure the container of a peer, such as "alias" and "user".

func init() {
	forKind("alias", 1, "alias orders-db", (*parser).alias,
		docRow{"alias NAME…", "in a `for` block, gives one peer with an image more host names; steps cannot use them"})
	forKind("user", 1, "user 1000:1000", (*parser).user,
		docRow{"user USER[:GROUP]", "in a `for` block, replaces the `USER` of the image, also for `ready` and commands"})
	forKind("workdir", 1, "workdir /app", (*parser).workDir,
		docRow{"workdir /PATH", "in a `for` block, replaces the `WORKDIR` of the image, also for `ready` and commands; it is created if missing"})
	forKind("host", 2, "host api.example 127.0.0.1", (*parser).host,
		docRow{"host NAME IP", "in a `for` block, adds a name to the `/etc/hosts` of these peers, which need an image"})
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

func (p *parser) workDir(l words.Line) error {
	if err := cmp.Or(l.MustEndAt(2), p.scope.rejectDuplicate(l), p.checkContainerLine(l)); err != nil {
		return err
	}
	dir := path.Clean(l.Words[1].Text)
	if !path.IsAbs(dir) {
		return words.ErrorAt(l.Col(1), "", "invalid directory %s; write an absolute path, such as /app", l.Words[1].Raw)
	}
	for _, own := range machinePaths {
		if isWithin(dir, own) {
			return words.ErrorAt(l.Col(1), "", "cannot work in %s, because each machine has its own %s; choose another path", dir, own)
		}
	}
	p.scope.spec.WorkDir = dir
	return nil
}

func (p *parser) host(l words.Line) error {
	if err := cmp.Or(l.MustEndAt(3), p.checkContainerLine(l)); err != nil {
		return err
	}
	name := strings.ToLower(l.Words[1].Text)
	ip, err := netip.ParseAddr(l.Words[2].Text)
	switch {
	case !hostName.MatchString(name) || name == "localhost":
		return words.ErrorAt(l.Col(1), "", "invalid host name %s; write one such as api.example", l.Words[1].Raw)
	case err != nil || ip.Zone() != "":
		return words.ErrorAt(l.Col(2), "", `invalid IP address %s; write one such as 127.0.0.1, or give a peer an "alias"`, l.Words[2].Raw)
	case p.scope.spec.HostAddresses()[name] != "":
		return words.ErrorAt(l.Col(1), "", "%s already has an address in this block; remove one of them", name)
	}
	p.scope.spec.Hosts = append(p.scope.spec.Hosts, program.HostEntry{Name: name, IP: ip.String()})
	return nil
}
