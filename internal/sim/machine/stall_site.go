package machine

import (
	"hash/fnv"
	"slices"
	"strings"
)

// StallSite is a place in a program where the fault "stall" can pause a goroutine. It is identified
// by the innermost few calls outside of the standard library. One call would not do, because many
// programs take all their locks in one function.
type StallSite struct {
	text   string // such as "store/db.go:21 < store/main.go:49"; empty if there is no such call
	hash   uint64 // of text
	inMain bool   // whether the innermost call is in the main module, and not in peerlab
	isSend bool
}

// NewSite returns the site for a call stack. lines has a FILE:LINE for each call, the innermost
// first, and each FILE begins with an import path.
func NewSite(lines []string) StallSite {
	const most = 4
	if lines = slices.DeleteFunc(lines, isStandard); len(lines) == 0 {
		return StallSite{}
	}
	// Only the paths of dependencies have a version, which follows an "@".
	inMain := !strings.Contains(lines[0], "@") && !strings.HasPrefix(lines[0], "peerlab.example/peerlab/internal/") &&
		!strings.HasPrefix(lines[0], "peerlab.example/peerlab/peer/")
	var short []string
	for _, line := range lines[:min(len(lines), most)] {
		parts := strings.Split(strings.TrimPrefix(line, "./"), "/")
		short = append(short, strings.Join(parts[max(0, len(parts)-2):], "/"))
	}
	site := NamedSite(strings.Join(short, " < "))
	site.inMain = inMain
	return site
}

// NamedSite returns the site with a text, for a program whose calls are unknown.
func NamedSite(text string) StallSite {
	h := fnv.New64a()
	_, _ = h.Write([]byte(text)) // never fails
	return StallSite{text: text, hash: h.Sum64()}
}

// SendSite returns the site of a send to another machine. variant tells apart sites with the same text.
func SendSite(text string, variant uint64) StallSite {
	site := NamedSite(text)
	site.hash, site.isSend = site.hash+variant, true
	return site
}

// stdlibDirs has the directories of the standard library whose code takes locks, or calls other
// code. They must be listed, because a user's module, such as "store", may also lack a dot in its
// path.
var stdlibDirs = strings.Fields(`bufio bytes compress context crypto database encoding expvar fmt html internal io iter log
	maps math mime net os path reflect regexp runtime slices sort strings sync syscall text time unique vendor`)

func isStandard(line string) bool {
	dir, _, _ := strings.Cut(line, "/")
	return slices.Contains(stdlibDirs, dir)
}
