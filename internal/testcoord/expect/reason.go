package expect

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// reason is one statement in the explanation of a failure, such as "alice had considered carol lost
// since 2.93 s". It may have a further reason behind it. The zero value means that the cause is
// unknown.
//
// root identifies the cause at the end of that chain. If several reasons have the same root, such
// as a partition that two peers noticed, only the first is shown.
type reason struct {
	text, root string
	at         *time.Duration // the first time that the text mentions, or nil
	why        *reason        // explains the text, or is nil
}

// runTime is a time of the run in a reason.
type runTime time.Duration

func (t runTime) String() string { return record.Seconds(time.Duration(t)) }

// fact formats a reason that has no further cause. Its time is the first one among the arguments.
func fact(format string, args ...any) reason {
	text := fmt.Sprintf(format, args...)
	r := reason{text: text, root: text}
	for _, arg := range args {
		switch arg := arg.(type) {
		case runTime:
			r.at = cmp.Or(r.at, new(time.Duration(arg)))
		case reason:
			r.at = cmp.Or(r.at, arg.at)
		}
	}
	return r
}

// withCause returns the statement what, with why as its cause. It returns an empty reason if why is
// empty.
func withCause(what, why reason) reason {
	if why.text == "" {
		return reason{}
	}
	what.why, what.root = &why, why.root
	return what
}

// withOptionalCause also gives what a cause, but returns what alone if why is empty.
func withOptionalCause(what, why reason) reason { return cmp.Or(withCause(what, why), what) }

func addCause(e *record.Explanation, r reason) {
	e.Causes, e.Parts = append(e.Causes, r.String()), append(e.Parts, r.parts()...)
}

func (r reason) parts() (out []record.Part) {
	for next := &r; next != nil; next = next.why {
		out = append(out, record.Part{Text: next.text, At: next.at})
	}
	return out
}

func (r reason) String() string {
	return strings.Join(phrase.Each(r.parts(), func(p record.Part) string { return p.Text }), "; ")
}
