package suite

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// DumpMarker is the file that identifies the directory of a peer in a dump.
const DumpMarker = ".peerlab-dump"

// ownOutput recognizes what peerlab has written into a project, in this command or an earlier one.
// "files" skips that, because it would change later runs of a seed. A dump would also give its
// secrets to all peers.
type ownOutput struct {
	isOwnFile func(path string) bool // Options.IsOwnFile
	files     []string               // Options.Outputs
	dirs      []string               // Options.OutputDirs
	logDir    string                 // Options.LogDir
	peers     []string
}

// has reports whether an entry of dir is a file of peerlab, or a directory with nothing else.
func (o ownOutput) has(dir string, e fs.DirEntry) bool {
	path := filepath.Join(dir, e.Name())
	if e.IsDir() {
		return o.fills(path)
	}
	// The log of a run that could not finish is known only by its name and place. Each of several
	// runs has a subdirectory.
	peer, isLog := strings.CutSuffix(e.Name(), ".log")
	if isLog && slices.Contains(o.peers, peer) && isOneOf(o.logDir, []string{dir, filepath.Dir(dir)}) {
		return true
	}
	return searchResult.MatchString(e.Name()) || o.isOwnFile != nil && o.isOwnFile(path)
}

// fills reports whether a directory has nothing but peerlab's output. An empty one counts only if
// this command writes to it.
func (o ownOutput) fills(dir string) bool {
	inside, _ := os.ReadDir(dir) // addContents reports an error
	if len(inside) == 0 {
		return isOneOf(dir, o.dirs)
	}
	isMarker := func(e fs.DirEntry) bool { return e.Name() == DumpMarker }
	isOther := func(e fs.DirEntry) bool { return !o.has(dir, e) && !isOneOf(filepath.Join(dir, e.Name()), o.files) }
	return slices.ContainsFunc(inside, isMarker) || !slices.ContainsFunc(inside, isOther)
}

// isOneOf reports whether path leads to the same file as one of the others.
func isOneOf(path string, others []string) bool {
	return slices.ContainsFunc(others, func(other string) bool {
		want, err := os.Stat(other)
		if err != nil {
			return false
		}
		got, err := os.Stat(path)
		return err == nil && os.SameFile(got, want)
	})
}
