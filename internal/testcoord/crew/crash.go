package crew

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// This file derives the failure kind of a crash from the program's output. A kind is a short slug,
// such as "panic-assignment-to-entry-in-nil-map-in-main-put", by which failed runs are grouped. When
// in doubt, the code ignores a line, because an unrelated line would give one bug many kinds. The
// parameter peers has the names of all peers, which are left out of a kind.

var (
	// goFrame matches a call in a stack of Go, and goRuntime the calls that lead from a mistake to its panic.
	goFrame   = lazyRegexp(`^(\S+)\(.*\)$`)
	goRuntime = lazyRegexp(`^(panic\(|runtime[./]|internal/)`)
	// rustPanic matches the line before the message. Until Rust 1.72, this line had the message in quotes.
	rustPanic   = lazyRegexp(`^thread '.*panicked at (?:'(.*)', )?(\S+:\d+):\d+:?$`)
	pythonFrame = lazyRegexp(`^  File ".*", line \d+, in (\S+)`)
	// crashTrailer matches what follows the message of a crash: a stack, a hint, or the comment of a wrapper.
	crashTrailer = lazyRegexp(`^(\s|$|[})\]]+$|note: |stack backtrace:|Node\.js v|exit status \d|Aborted\b)`)
	exitStatus   = lazyRegexp(`^exit status \d+`)
	// abruptEnd matches the status after a signal, also as a shell passes it on: 128 plus the
	// signal, so 129 to 159. abort is the one signal that programs send to themselves, after a
	// message.
	abruptEnd = lazyRegexp(`^signal: |^exit status 1(29|[3-5]\d)$`)
	abort     = lazyRegexp(`^signal: abort|^exit status 134$`)
)

// reportWithin is how many lines other threads may log after the report of a crash.
const reportWithin = 5

// crashKind returns the kind for a process that has exited on its own. The process may be nil.
func (c *Crew) crashKind(p Process) record.FailureKind {
	if p == nil || !isClosed(p.Done()) {
		return streamLost
	}
	return kindOfCrash(p.Status(), c.outputForKind(p), c.Names())
}

// outputForKind returns the last lines of a process, without secrets.
func (c *Crew) outputForKind(p Process) []string {
	return phrase.Each(p.Tail(math.MaxInt), c.opt.Secrets.MaskForKind)
}

// kindOfCrash returns the kind from the message of a crash, or else from its status.
func kindOfCrash(status string, output, peers []string) record.FailureKind {
	status = strings.TrimSuffix(status, " (core dumped)")
	var kind record.FailureKind
	if mayHaveReported(status) {
		output = phrase.Each(output, func(line string) string {
			return colors.ReplaceAllString(strings.TrimSuffix(line, "\r"), "")
		})
		kind = cmp.Or(GoPanic(output, peers), lastMessage(output, peers))
	}
	if exit := exitStatus().FindString(cmp.Or(status, "exit status 0")); exit != "" { // Symptom would drop the number
		return cmp.Or(kind, slug(strings.Fields(exit)))
	}
	return cmp.Or(kind, Symptom(status, peers))
}

// mayHaveReported reports whether an exit status belongs to a process that failed, and had time to
// print why.
func mayHaveReported(status string) bool {
	return status != "" && (!abruptEnd().MatchString(status) || abort().MatchString(status))
}

// GoPanic returns the kind of the last panic or fatal error in the output of a Go program, or "".
func GoPanic(output, peers []string) record.FailureKind {
	for at, line := range slices.Backward(output) {
		if !goCrashHeader.MatchString(line) {
			continue
		}
		kind := Symptom(line, peers)
		if !strings.HasPrefix(line, "panic: ") { // the first stack may be that of any goroutine
			return kind
		}
		for _, frame := range output[at+1:] {
			if call := goFrame().FindStringSubmatch(frame); call != nil && !goRuntime().MatchString(frame) {
				return withLocation(kind, call[1])
			}
		}
		return kind
	}
	return ""
}

// lastMessage derives a kind from the last line of the output that is not part of a stack or a
// similar trailer. If that line is an ordinary log entry below the level "error", it explains no
// crash. Then only a Rust panic or a Python exception in the few lines before it counts.
func lastMessage(output, peers []string) record.FailureKind {
	linesSkipped := 0
	for at, line := range slices.Backward(output) {
		if crashTrailer().MatchString(line) {
			continue
		}
		if kind := reportAt(output, at, peers); kind != "" {
			return kind
		}
		level, _ := event.LevelOf(line)
		ordinary := level != "" && level != "error"
		if !ordinary && linesSkipped == 0 {
			return Symptom(line, peers)
		}
		linesSkipped++
		if linesSkipped > reportWithin {
			break
		}
	}
	return ""
}

// reportAt returns a kind if output[at] is the message of a Rust panic or a Python exception, and
// "" otherwise. It looks at the lines before for the place in the code.
func reportAt(output []string, at int, peers []string) record.FailureKind {
	line := output[at]
	const message, location = 1, 2 // the groups of rustPanic
	// Only the header of an old Rust has the message itself. In a newer one, that group is empty.
	if header := rustPanic().FindStringSubmatch(line); header != nil {
		return withLocation(Symptom("panic "+header[message], peers), header[location])
	}
	for i, before := range slices.Backward(output[:at]) {
		rust := rustPanic().FindStringSubmatch(before)
		messageFollows := len(rust) > message && rust[message] == ""
		if messageFollows && i == at-1 {
			return withLocation(Symptom("panic "+line, peers), rust[location])
		}
		if python := pythonFrame().FindStringSubmatch(before); python != nil {
			function := python[1]
			return withLocation(Symptom(line, peers), function)
		}
		if !strings.HasPrefix(before, " ") {
			break
		}
	}
	return ""
}
