package suite

import (
	"path"
	"slices"
	"strings"
	"unicode"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// A server that was once started by hand leaves its data next to the suite. Peers must not change that data,
// and should not start with it.

var (
	// stateFiles are extensions of files that only a server itself writes. dataFiles may also be its input.
	stateFiles = []string{".aof", ".lock", ".pid", ".rdb", ".wal"}
	dataFiles  = append([]string{".db", ".log"}, stateFiles...)
	// dataWords are names of a folder for data. They also appear in the name of the setting for it.
	dataWords = []string{"data", "datadir", "db", "dbpath", "state", "storage", "store"}
)

// isOwnData reports whether a setting of the program gives a name to its data, as in "--dir ./data" and
// "--dbfilename dump.rdb". The name then means a path in the peer's folder, in all lines. local is the file
// or folder of that name next to the suite.
func (p *parser) isOwnData(name, local string) bool {
	base := strings.Trim(path.Base(words.BeforeVariables(name)), "-_.0123456789") // of ./data1 and ./data/$SELF
	var settings []string
	for _, s := range p.suite.Program.All() {
		settings = slices.Concat(settings, s.Start, s.ImageArgs, s.Env)
		for _, v := range s.Versions {
			settings = append(settings, v.Start...)
		}
	}
	for i, word := range settings {
		setting, value, joined := strings.Cut(word, "=")
		if !joined && i > 0 && strings.HasPrefix(settings[i-1], "-") && !strings.Contains(settings[i-1], "=") {
			setting, value = settings[i-1], word
		}
		switch {
		case path.Clean(value) != path.Clean(name):
		case isFile(local):
			return !isExplicit(name) && slices.Contains(stateFiles, path.Ext(name))
		case strings.HasPrefix(name, "./") && (hasDataWord(setting) || slices.Contains(dataWords, base)):
			return true
		}
	}
	return false
}

func hasDataWord(text string) bool {
	parts := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) })
	return slices.ContainsFunc(parts, func(part string) bool { return slices.Contains(dataWords, part) })
}

// isData reports whether a copy looks like the work of a server.
func isData(e Entry) bool { return slices.Contains(dataFiles, path.Ext(e.Name)) }
