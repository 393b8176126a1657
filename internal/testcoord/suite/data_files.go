package suite

import (
	"path"
	"slices"
	"strings"
	"unicode"

	"peerlab.example/peerlab/internal/testcoord/words"
)

// Files that a suite names are normally copied to the peers, or used in place. But a server that
// was once started by hand leaves its data next to the suite. Peers must not change that data, and
// should not start with it. This file recognizes such data by its name.

var (
	// stateFiles are extensions of files that only a server itself writes. dataFiles may also be its input.
	stateFiles = []string{".aof", ".lock", ".pid", ".rdb", ".wal"}
	dataFiles  = append([]string{".db", ".log"}, stateFiles...)
	// dataWords are names of a directory for data. They also appear in the name of the setting for it.
	dataWords = []string{"data", "datadir", "db", "dbpath", "state", "storage", "store"}
)

// isOwnData reports whether name is where the program is configured to store its data, as in "--dir
// ./data" or "--dbfilename dump.rdb". If so, the name refers to a path in each peer's own
// directory, in all lines of the suite. local is the file or directory of that name next to the
// suite.
func (p *parser) isOwnData(name, local string) bool {
	// base is "data" for both ./data1 and ./data/$SELF.
	base := strings.Trim(path.Base(words.BeforeVariables(name)), "-_.0123456789")
	var settings []string
	for _, s := range p.suite.Program.All() {
		settings = slices.Concat(settings, s.Start, s.ImageArgs, s.Env)
		for _, v := range s.Versions {
			settings = append(settings, v.Start...)
		}
	}
	for i, word := range settings {
		// A setting is either "name=value" or "--flag value".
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

// isData reports whether a file looks like data that a server has written.
func isData(e Entry) bool { return slices.Contains(dataFiles, path.Ext(e.Name)) }
