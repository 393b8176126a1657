package sim

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// When a run fails, the cause may be the simulation: a program may have needed a system call or a
// file that simulated machines do not have. This file adds warnings that tell the user so.

// LackedCall is a system call or option that a peer has used, and that simulated machines do not
// support. See machine.Feature.
type LackedCall struct {
	Peer, Call, Errno string
	// First is when the peer first used it.
	First time.Duration
}

// HiddenFile is a file that a program has looked for, and that its machine does not show.
type HiddenFile struct {
	Peer string
	// Name is what the user would write after "visible" in the suite, or a path in /proc or /sys.
	Name string
	// NeedsCopy is set if the program has looked in its own directory. Name is then for "files".
	NeedsCopy bool
	// First is when the peer first looked for it.
	First time.Duration
}

const peersShown = 5

// reportMissing records the calls and files that the programs of a failed run did not get. Programs
// probe for much that they can do without. So what a peer already missed during a successful start
// gets no warning, and is only listed.
func reportMissing(book *record.Book, end *TaskResult, fromFlags bool) {
	const mostListed = 100
	run := book.Run()
	failed := withFailedProgram(run)
	var hidden []HiddenFile
	var lacked []LackedCall
	var harmless []string
	for _, f := range end.Hidden {
		if f.mayExplain(run, failed[f.Peer]) {
			hidden = append(hidden, f)
		} else {
			harmless = append(harmless, phrase.Shorten(phrase.Clean(f.Name)))
		}
	}
	for _, c := range end.Lacked {
		if duringSuccessfulStart(run, c.Peer, c.First) {
			harmless = append(harmless, c.Call)
		} else {
			lacked = append(lacked, c)
		}
	}
	warnOfHiddenFiles(book, hidden, fromFlags)
	warnOfUnsupportedCalls(book, lacked)
	if len(harmless) == 0 {
		return
	}
	slices.Sort(harmless)
	harmless = phrase.FirstLines(slices.Compact(harmless), mostListed)
	book.Write(record.Change{DoneWithout: harmless})
	if book.Verbose {
		book.Write(record.Change{Note: "programs did without these, which their machines lack: " + strings.Join(harmless, "; ")})
	}
}

// duringSuccessfulStart reports whether a peer was starting at some time, and then became ready.
func duringSuccessfulStart(run *record.Run, peer string, at time.Duration) bool {
	return slices.ContainsFunc(run.Lives, func(l record.Life) bool { return l.Peer == peer && l.From <= at && at < l.Ready })
}

// mayExplain reports whether the lack of the file may have failed a run. Programs can do without
// many of the files that they look for in the system or in their own directory, so those count only
// if a program of the peer has failed. A system file also does not count if a command passed without it.
func (f HiddenFile) mayExplain(run *record.Run, programFailed bool) bool {
	passedWithout := func(o record.Operation) bool {
		return o.Peer == f.Peer && o.Passed() && o.Start <= f.First && f.First < o.End
	}
	switch {
	case duringSuccessfulStart(run, f.Peer, f.First):
		return false
	case path.IsAbs(f.Name) || strings.HasPrefix(f.Name, "~/"):
		return programFailed && !slices.ContainsFunc(run.Operations, passedWithout)
	}
	return programFailed || !f.NeedsCopy
}

// warnOfUnsupportedCalls adds a warning for each call. The latest comes first, because a program
// often gives up right after the one that it needs.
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
func warnOfHiddenFiles(book *record.Book, hidden []HiddenFile, fromFlags bool) {
	const filesShown = 3
	var uncopied, others []HiddenFile
	for _, f := range hidden {
		if f.NeedsCopy {
			uncopied = append(uncopied, f)
		} else {
			others = append(others, f)
		}
	}
	// The project's own files are the likelier cause, so they are shown first.
	files, peers := latestFirst(slices.Concat(others, uncopied), func(f HiddenFile) (string, string) { return f.Name, f.Peer })
	for _, f := range files[:min(len(files), filesShown)] {
		who, name := peers[f.Name], phrase.Clean(f.Name)
		warning := record.Unsupported.At(who, "%s looked for %s, which %s",
			phrase.JoinFirst(who, peersShown, ", "), name, phrase.Clean(f.advice(fromFlags)))
		book.Write(record.Change{Warning: new(warning.About(name))})
	}
}

// advice says why the file is missing, and which line or flag provides it.
func (f HiddenFile) advice(fromFlags bool) string {
	setting := func(keyword, name string) string {
		if fromFlags {
			return "--" + keyword + " " + phrase.ShellWords(name)
		}
		return `the line "` + keyword + " " + command.Quote(name) + `"`
	}
	switch {
	case isKernelFile(f.Name):
		return "simulated machines lack; if the program needs it, use --runner process or netns"
	case f.NeedsCopy:
		const text = "is not in the peer's directory; if the program needs it, add %s, or %s for the whole project"
		return fmt.Sprintf(text, setting("files", f.Name), setting("files", "."))
	}
	return "is hidden from simulated machines; if the program needs it, add " + setting("visible", f.Name)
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
