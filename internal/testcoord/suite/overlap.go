package suite

import (
	"fmt"
	"maps"
	"slices"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/program"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file finds the lines that would give a peer the program of others.

// checkOverlap compares a block "for" with an earlier one. A block may replace lines of a block that has
// all its peers. If it is the other way round, a line about the program could never count.
func (p *parser) checkOverlap(l words.Line, part, earlier *scope) error {
	shared := slices.DeleteFunc(slices.Clone(part.peers), func(peer string) bool { return !earlier.has(peer) })
	if len(shared) == 0 || len(shared) == len(part.peers) {
		return nil
	}
	hidden := len(shared) == len(earlier.peers) && part.at.file == earlier.at.file
	before, now := settingsOf(earlier.spec), settingsOf(part.spec)
	for _, name := range slices.Sorted(maps.Keys(now)) {
		if old, ok := before[name]; !ok || old == now[name] {
			continue
		}
		text := fmt.Sprintf("this block replaces the %q that %s has from %s", name, phrase.JoinFirst(shared, 5, ", "), earlier.at)
		if hidden && now[name].isProgram {
			return words.Wrong(l.Col(1), "", "%s; write the block for more peers first", text)
		}
		p.note(l, "%s", text)
	}
	return nil
}

// setting is a line that a later block can replace.
type setting struct {
	value     string
	isProgram bool
}

// settingsOf returns the settings of a block by their first words, such as "command get".
func settingsOf(s *program.Spec) map[string]setting {
	all := map[string]setting{}
	if start := slices.Concat(s.Start, s.ImageArgs); len(start) > 0 {
		all["program"] = setting{start.String(), true}
	}
	if s.HasImage() {
		all["image"] = setting{s.Image, true}
	}
	for _, v := range s.Versions {
		all["program "+v.Name] = setting{v.Start.String(), true}
	}
	if len(s.Ready) > 0 {
		all["ready"] = setting{value: fmt.Sprint(s.Ready)}
	}
	for _, c := range s.Commands {
		all["command "+c.Name] = setting{value: fmt.Sprint(c)}
	}
	return all
}

// checkUpgrade returns an error if "all", "any" or "others" would give one of these peers a version of
// another program. A step that names the peer may mean that.
func (s *Suite) checkUpgrade(who words.Peers, peers []string, version string) error {
	if len(who.Names) > 0 {
		return nil
	}
	for _, peer := range peers {
		if !s.Program.Inherits(peer, version) {
			continue
		}
		own := s.Program.Of(peer)
		for _, other := range s.Peers {
			theirs := s.Program.Of(other)
			if identity(theirs) != identity(own) && slices.Equal(theirs.Version(version), own.Version(version)) {
				return fmt.Errorf(`%s has another program than %s, but would get the same %s; `+
					`leave it out with !%[1]s, or write "program %[3]s = …" in its block`, peer, other, version)
			}
		}
	}
	return nil
}

// identity returns the script, the file or the image that a peer runs. Its arguments make no other program.
func identity(s *program.Spec) string {
	if len(s.Start) == 0 {
		return s.Image
	}
	if i := slices.IndexFunc(s.Start, isCode); i >= 0 {
		return s.Start[i]
	}
	return s.Start[0]
}
