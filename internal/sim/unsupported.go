package sim

import (
	"path"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// When a run fails, the cause may be the simulation: a program may have needed a system call or a
// file that simulated machines do not have. This file adds warnings that tell the user so.

// LackedCall is a system call or option that a peer has used, and that simulated machines do not
// support. See machine.Feature.
type LackedCall struct{ Peer, Call, Errno string }

// HiddenFile is a file that an unmodified program has looked for, and that its machine does not
// show.
type HiddenFile struct {
	Peer string
	// Name is what the user would write after "visible" in the suite, or a path in /proc or /sys.
	Name string
}

const peersShown = 5

// warnOfUnsupportedCalls adds a warning for each call. The latest comes first, because a program
// often gives up right after the one that it needs. Call it only for a failed run, because many
// programs try a call and can do without it.
func warnOfUnsupportedCalls(book *record.Book, lacked []LackedCall) {
	const text = "%s called %s, which %s on simulated machines; if the program needs it, use --runner process or netns"
	calls, peers := latestFirst(lacked, func(l LackedCall) (string, string) { return l.Call, l.Peer })
	for _, l := range calls {
		result := "is ignored"
		if l.Errno != "" {
			result = "fails with " + l.Errno
		}
		who := peers[l.Call]
		warning := record.Unsupported.At(who, text, phrase.JoinFirst(who, peersShown, ", "), l.Call, result)
		book.Write(record.Change{Warning: new(warning.About(l.Call))})
	}
}

// warnOfHiddenFiles adds a warning for each of the last few hidden files that programs looked for.
// Runtimes look for many system files that they can do without, so those count only at a peer where
// a program has failed.
func warnOfHiddenFiles(book *record.Book, hidden []HiddenFile) {
	const filesShown = 3
	failed := withFailedProgram(book.Run())
	hidden = slices.DeleteFunc(slices.Clone(hidden), func(f HiddenFile) bool {
		isSystemFile := path.IsAbs(f.Name) || strings.HasPrefix(f.Name, "~/")
		return isSystemFile && !failed[f.Peer]
	})
	files, peers := latestFirst(hidden, func(f HiddenFile) (string, string) { return f.Name, f.Peer })
	for _, f := range files[:min(len(files), filesShown)] {
		text := `%s looked for %s, which is hidden from simulated machines; if the program needs it, add the line "visible %[2]s"`
		if isKernelFile(f.Name) {
			text = "%s looked for %s, which simulated machines lack; if the program needs it, use --runner process or netns"
		}
		who, name := peers[f.Name], phrase.Clean(f.Name)
		warning := record.Unsupported.At(who, text, phrase.JoinFirst(who, peersShown, ", "), name)
		book.Write(record.Change{Warning: new(warning.About(name))})
	}
}

// withFailedProgram returns the peers that have crashed or not started, or whose client has failed a step.
func withFailedProgram(run *record.Run) map[string]bool {
	failed := map[string]bool{}
	for _, l := range run.Lives {
		if l.End == "died" || l.Ready == 0 && l.End != "kill" {
			failed[l.Peer] = true
		}
	}
	for _, s := range run.Failures() {
		for _, o := range s.Outputs {
			if o.Failed {
				failed[o.Peer] = true
			}
		}
	}
	return failed
}

// latestFirst returns the last request of each topic, and the sorted peers of each topic.
func latestFirst[T any](requests []T, split func(T) (topic, peer string)) (latest []T, peers map[string][]string) {
	peers = map[string][]string{}
	for _, r := range slices.Backward(requests) {
		topic, peer := split(r)
		if peers[topic] == nil {
			latest = append(latest, r)
		}
		if i, found := slices.BinarySearch(peers[topic], peer); !found {
			peers[topic] = slices.Insert(peers[topic], i, peer)
		}
	}
	return latest, peers
}
