package crew

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/record"
)

// A failure kind is a short slug, such as "timeout" or "error-key-not-found", by which failed runs
// are grouped. The same bug must give the same kind in every run, so a kind leaves out whatever
// varies between runs.

// These failure kinds are fixed. Symptom derives all others from the program's message.
const (
	// Timeout is the kind of a command that did not end in time.
	Timeout     record.FailureKind = "timeout"
	peerDown    record.FailureKind = "peer-down"
	notRun      record.FailureKind = "not-run"
	didNotFail  record.FailureKind = "did-not-fail"
	notAttached record.FailureKind = "not-attached"
	notReady    record.FailureKind = "not-ready"
	didNotEnd   record.FailureKind = "did-not-end"
	streamLost  record.FailureKind = "stream-lost"
	hungUp      record.FailureKind = "connection-lost"

	malformedAnswer record.FailureKind = "malformed-answer"
)

// KindOf returns the kind of the verdict that an error wraps, or "".
func KindOf(err error) record.FailureKind {
	if f, ok := errors.AsType[*record.Verdict](err); ok {
		return f.Kind
	}
	return ""
}

// lazyRegexp compiles an expression when it is first used. Each simulated peer would otherwise do that at its start.
func lazyRegexp(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

var (
	plainWord = lazyRegexp(`[\pL\d]+`)
	// messageField matches a field with a message, in a line of JSON or of keys and values.
	messageField = lazyRegexp(`"?\b(?:msg|message|err|error)(?:=|": ?)"((?:[^"\\]|\\.)*)"`)
	// hangUp matches the errors with which a client notices that its server is gone. Chance picks one of them.
	hangUp = lazyRegexp(`(?i)^.*(connection refused|connection reset by peer|broken pipe|": EOF)(\n|$)`)
	// enclosed matches text in quotes or brackets, which is usually a value.
	enclosed = lazyRegexp(`"(?:[^"\\]|\\.)*"|\B'[^']*'|\[[^\]]*\]`)
	// variablePart matches a number, a path, a field, a long token, the name of a file or a host, and a part of a date.
	variablePart = lazyRegexp(`[\d/\\=]|\pL{40}|\.[a-z]{1,4}\W*$|` +
		`^\W*(Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec|AM|PM)\W*$`)
)

// symptomWords limits the words that a kind takes from a message.
const symptomWords = 12

// Symptom derives a failure kind from a program's message. It keeps the words of the first line
// that are the same in every run, and drops peer names, numbers, paths and quoted values. It
// returns "" if no word remains.
func Symptom(message string, peers []string) record.FailureKind {
	line, _, _ := strings.Cut(message, "\n")
	line = messageField().ReplaceAllStringFunc(line, func(field string) string {
		return " " + strings.ReplaceAll(messageField().FindStringSubmatch(field)[1], `\"`, `"`) + " "
	})
	var words []string
	for word := range strings.FieldsSeq(enclosed().ReplaceAllString(line, " ")) {
		if !variablePart().MatchString(word) && !namesPeer(word, peers) {
			words = append(words, plainWord().FindAllString(word, -1)...)
		}
	}
	return slug(words[:min(len(words), symptomWords)])
}

// namesPeer reports whether a word such as "bob:" or "data-bob" has the name of a peer in it.
func namesPeer(word string, peers []string) bool {
	spaced := func(s string) string { return "-" + string(slug(plainWord().FindAllString(s, -1))) + "-" }
	whole := spaced(word)
	return slices.ContainsFunc(peers, func(name string) bool { return strings.Contains(whole, spaced(name)) })
}

// withLocation returns a kind with the function or the line in which the program has failed. place may be "".
func withLocation(kind record.FailureKind, place string) record.FailureKind {
	if words := plainWord().FindAllString(place[strings.LastIndexAny(place, `/\`)+1:], -1); words != nil {
		return kind + "-in-" + slug(words)
	}
	return kind
}

func slug(words []string) record.FailureKind {
	return record.FailureKind(strings.ToLower(strings.Join(words, "-")))
}

// kind returns the failure kind of a command that failed, or that passed although it should fail.
func (k *call) kind() record.FailureKind {
	message, test := k.secrets.MaskForKind(k.done.GetError()), k.secrets.MaskForKind(k.failedTest)
	switch {
	case errors.Is(k.err, ErrNotRun):
		return notRun
	case KindOf(k.err) == peerDown:
		return peerDown
	case k.err != nil:
		return Timeout
	case message == "":
		return didNotFail
	case k.stack != nil: // it has panicked
		return withLocation(Symptom(message, k.peers), topFunction(k.stack))
	case test != "":
		return slug(plainWord().FindAllString("failed test "+enclosed().ReplaceAllString(test, " "), -1))
	case hangUp().MatchString(k.done.GetError()):
		return hungUp
	}
	return Symptom("error "+message, k.peers)
}
