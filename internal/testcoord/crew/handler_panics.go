package crew

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// Go's net/http recovers a panic of a handler, and only logs it. This file finds such entries in
// the output of a program. It sees each line before any limit applies, so a flood hides none.

var (
	// handlerPanicHeader matches the first line of the entry. Its group is the value of the panic.
	handlerPanicHeader = lazyRegexp(`\bhttp2?: panic serving \S*: (.*)`)
	quotedString       = lazyRegexp(`"(?:[^"\\]|\\.)*"`)
)

// handlerPanicApp marks the event that carries an entry to the crew, which does not store it.
const handlerPanicApp = "net/http"

// IsHandlerPanic reports whether LogLines has made an event for a panic that net/http has logged.
func IsHandlerPanic(e *eventv1.Event) bool {
	return e.GetSeq() == 0 && e.GetCustom().GetApp() == handlerPanicApp
}

// panicScanner collects the lines of an entry. A copy of it is independent.
type panicScanner struct {
	entry string // begins with the value of the panic; empty between entries
}

// scan takes a line of output, and returns the events of the entries that it completes.
func (s *panicScanner) scan(output []byte) (events []*eventv1.Event) {
	const linesKept = 80 // enough for the top of the stack
	if s.entry == "" && !bytes.Contains(output, []byte(": panic serving ")) {
		return nil
	}
	for line := range strings.SplitSeq(unquotedEntry(colors.ReplaceAllString(string(output), "")), "\n") {
		line = cutLine(strings.TrimSuffix(line, "\r")) + "\n"
		if header := handlerPanicHeader().FindStringSubmatch(line); header != nil {
			events = append(events, s.end()...)
			s.entry = header[1] + "\n"
		} else if s.entry != "" {
			s.entry += line
		}
		if strings.Contains(line, "created by ") || strings.Count(s.entry, "\n") >= linesKept {
			events = append(events, s.end()...)
		}
	}
	return events
}

// end returns the event of the current entry, if there is one.
func (s *panicScanner) end() []*eventv1.Event {
	if s.entry == "" {
		return nil
	}
	fields := map[string]string{"entry": strings.ToValidUTF8(s.entry, "")}
	custom := &eventv1.Custom{App: handlerPanicApp, Kind: "panic", Fields: fields}
	s.entry = ""
	return []*eventv1.Event{{What: &eventv1.Event_Custom{Custom: custom}}}
}

// unquotedEntry returns the entry that a structured logger has put into a string of a line. It
// returns other lines unchanged.
func unquotedEntry(line string) string {
	for _, quoted := range quotedString().FindAllString(line, -1) {
		if text, err := strconv.Unquote(quoted); err == nil && handlerPanicHeader().MatchString(text) {
			return text
		}
	}
	return line
}

// ForbidHandlerPanics says whether such a panic fails the run, or only gets a warning.
func (c *Crew) ForbidHandlerPanics(forbid bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.handlerPanicsFail = forbid
}

// recordHandlerPanic keeps the first panic of each kind for reportPanics. The caller holds Crew.mu.
func (c *Crew) recordHandlerPanic(p *peer, e *eventv1.Event) {
	const callsShown = 8
	lines := strings.Split(e.GetCustom().GetFields()["entry"], "\n")
	value, stack := lines[0], lines[1:]
	// Middleware may recover and panic again. The original panic is the lowest in the stack.
	for at, line := range slices.Backward(stack) {
		if strings.HasPrefix(line, "panic(") {
			stack = stack[min(at+2, len(stack)):] // a call has two lines
			break
		}
	}
	kind := GoPanic(append([]string{"panic: " + c.opt.Secrets.MaskForKind(value)}, stack...), c.names)
	if slices.Contains(p.handlerPanicKinds, kind) || len(p.handlerPanicKinds) == FailuresShown {
		return
	}
	p.handlerPanicKinds = append(p.handlerPanicKinds, kind)
	v := kind.Verdict("%s panicked in an HTTP handler: %s", p.Name, phrase.Clean(value))
	if calls := command.CallLines(strings.Join(stack, "\n")); len(calls) > 0 {
		v.Details = stackDetails(strings.Join(phrase.Each(calls[:min(len(calls), callsShown)], phrase.Clean), "\n"))
	}
	c.panics = append(c.panics, recoveredPanic{verdict: v, peer: p.Name, at: c.Now(), inHandler: true})
}

// warning returns the warning for a panic in a handler that does not fail the run.
func (p recoveredPanic) warning() record.Warning {
	w := record.Tolerated.At([]string{p.peer}, "%s; its log has the stack, at %s", p.verdict.Summary, record.Seconds(p.at))
	return w.About(string(p.verdict.Kind))
}
