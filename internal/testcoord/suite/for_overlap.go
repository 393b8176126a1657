package suite

import (
	"fmt"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// A block such as "for alice,bob … end" gives some peers their own program and settings. This file
// detects blocks that overlap, so that a peer would get settings meant for other peers.

// checkOverlap compares a "for" block with an earlier one. A block may override an earlier block
// that covers all its peers. If the later block covers all peers of the earlier one and more, the
// earlier "program" or "image" line could never take effect, which is an error. Other overrides get
// a note.
func (p *parser) checkOverlap(l words.Line, part, earlier *programScope) error {
	shared := slices.DeleteFunc(slices.Clone(part.peers), func(peer string) bool { return !earlier.has(peer) })
	if len(shared) == 0 || len(shared) == len(part.peers) {
		return nil
	}
	// hidden is set if the later block covers every peer of the earlier one, in the same file.
	hidden := len(shared) == len(earlier.peers) && part.at.file == earlier.at.file
	before, now := settingsOf(earlier.spec), settingsOf(part.spec)
	// An image without a "program" line runs its own command. Overriding that may be intended, so
	// it gets only a note.
	if _, ok := before["program"]; !ok && earlier.spec.HasImage() {
		before["program"] = blockSetting{}
	}
	for _, name := range slices.Sorted(maps.Keys(now)) {
		old, ok := before[name]
		if !ok || old == now[name] {
			continue
		}
		text := fmt.Sprintf("this block overrides %q for %s (previously set in %s)", name, phrase.JoinFirst(shared, 5, ", "), earlier.at)
		if hidden && old.isProgram {
			return words.ErrorAt(l.Col(1), "", "%s; put the block that covers more peers first", text)
		}
		p.note(l, "%s", text)
	}
	return nil
}

// blockSetting is a line that a later block can replace.
type blockSetting struct {
	value     string
	isProgram bool
}

// settingsOf returns the settings of a block by their first words, such as "command get".
func settingsOf(s *program.Spec) map[string]blockSetting {
	all := map[string]blockSetting{}
	if start := slices.Concat(s.Start, s.ImageArgs); len(start) > 0 {
		all["program"] = blockSetting{start.String(), true}
	}
	if s.HasImage() {
		all["image"] = blockSetting{s.Image, true}
	}
	for _, v := range s.Versions {
		all["program "+v.Name] = blockSetting{v.Start.String(), true}
	}
	if s.User != "" {
		all["user"] = blockSetting{value: s.User}
	}
	if len(s.Ready) > 0 {
		all["ready"] = blockSetting{value: fmt.Sprint(s.Ready)}
	}
	for _, c := range s.Commands {
		all["command "+c.Name] = blockSetting{value: fmt.Sprint(c)}
	}
	return all
}

// PeersInheriting returns those of the peers that have their own program from a "for" block, but
// get the named version from lines outside it. A restart as that version would replace their
// program.
func (s *Suite) PeersInheriting(peers []string, version string) []string {
	return slices.DeleteFunc(slices.Clone(peers), func(peer string) bool { return !s.Program.Inherits(peer, version) })
}
