package report

import (
	"path/filepath"
	"regexp"
	"strings"

	"peerlab.example/peerlab/internal/record"
)

// ownByExtension matches the beginnings of the files that peerlab writes.
var ownByExtension = map[string]*regexp.Regexp{
	".csv":     regexp.MustCompile(ownCSV),
	".dot":     regexp.MustCompile("^" + dotHeader(".*")),
	".html":    regexp.MustCompile(ownPage),
	".journal": regexp.MustCompile(ownJournal),
	".json":    regexp.MustCompile(ownRun + "|" + ownSearch + "|" + ownEvents),
	".jsonl":   regexp.MustCompile(ownSearch + "|" + ownEvents),
	".svg":     regexp.MustCompile(ownChart),
	".tap":     regexp.MustCompile(ownTAP),
	".xml":     regexp.MustCompile(ownJUnit),
}

// IsOwnFile reports whether peerlab has written a file, as part of a report, a journal or its logs.
func IsOwnFile(path string) bool {
	dir, name := filepath.Split(path)
	switch {
	case name == record.OutputLog+".log":
		return true
	case strings.HasSuffix(name, FailedCommands):
		return fileStartsWith(path, ownFailed)
	case strings.HasSuffix(name, ".log"):
		return IsOwnFile(strings.TrimSuffix(path, ".log") + PeerEvents)
	case strings.HasSuffix(name, PeerEvents), name == FileEvents && IsOwnFile(dir+FileRun):
		return fileStartsWith(path, ownEvents+"|^$")
	case (name == FileStudy || name == FileStudySVG) && IsOwnFile(dir+FileStudyPage):
		return true
	}
	own := ownByExtension[filepath.Ext(name)]
	return own != nil && fileMatches(path, own)
}
