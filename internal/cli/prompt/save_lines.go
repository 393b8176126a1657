package prompt

import (
	"cmp"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/suite"
)

// This file records the history of a prompt for "save", which turns it into a test suite. Each
// typed line becomes a suite line that expects the same outcome. If "alice get k" printed 42, the
// suite checks that answer. If the command failed, the suite gets "! alice get k", which passes
// only if it fails again.

// savedLine is a line in the history of the prompt, with the answers that the user saw.
type savedLine struct {
	typed string // the line as typed, for messages to the user
	text  string // the line in the suite; "" if the line is left out
	kind  lineKind
	note  string // why the suite omits this line or does not check it

	// These fields are set only if the line is a single command, "[variable =] who command". who
	// selects the peers, as typed.
	who, command, variable string
	answers                []peerAnswer
	retry                  retryState

	declares bool // whether it declares a name, such as a group, that later lines may need
	oldBuild bool // whether "reload" has rebuilt the program since the line ran
}

// lineKind says how a typed line has ended.
type lineKind int

const (
	passedLine  lineKind = iota
	failedLine           // it failed, and its text in the suite expects that failure
	cutCodeLine          // the Go code of an "eval" had a mistake; text has the statements before it
)

// peerAnswer is the answer of a list of peers, as a comparison such as `= "red"`.
type peerAnswer struct{ peers, comparison string }

// commandLine matches "[VARIABLE =] WHO [within TIMEOUT] COMMAND", and expectLine matches
// "expect WHO [within TIMEOUT] CONDITION". Each part in capitals is a submatch. In commandLine, the
// submatch of TIMEOUT includes the word "within".
var (
	commandLine = regexp.MustCompile(`^(?:(\w+)\s+=\s+)?([\w$]\S*(?:\s+!\S+)*)\s+(within\s+\S+\s+)?(.+)$`)
	expectLine  = regexp.MustCompile(`^expect\s+(\S+(?:\s+!\S+)*)\s+(?:within\s+(\S+)\s+)?(.+)$`)
)

// The submatches of commandLine.
const commandVariable, commandWho, commandWithin, commandText = 1, 2, 3, 4

// The submatches of expectLine.
const expectWho, expectTimeout, expectCondition = 1, 2, 3

// addToHistory adds lines that need no check.
func (p *Prompt) addToHistory(lines ...string) {
	for _, line := range lines {
		p.history = append(p.history, savedLine{typed: line, text: line})
	}
}

// addResultToHistory adds the line that has just run. before has "expect" lines for what the peers
// had observed until then, which the suite must wait for first.
func (p *Prompt) addResultToHistory(text string, passed bool, before []string) {
	line := savedLine{typed: text, text: text, declares: declaresName(text)}
	lines := []savedLine{line}
	if p.peers != nil && len(p.suite.Current().Steps) > 0 { // it ran as a step on live peers
		p.mu.Lock()
		seen := *p.result
		p.mu.Unlock()
		lines = p.linesFor(line, p.suite.Current().Steps[0], passed, seen)
	}
	if slices.ContainsFunc(lines, func(l savedLine) bool { return l.text != "" }) {
		p.addToHistory(before...)
		p.tracker.mark(p.runner.Record()) // the next line saves only newer observations
	}
	p.history = append(p.history, lines...)
}

// declaresName reports whether a line declares a group, a rule or a peer, or is "NAME = VALUE".
func declaresName(text string) bool {
	words := strings.Fields(command.CutComment(text))
	if len(words) < 3 {
		return false
	}
	first, second := words[0], words[1]
	addsPeer := first == "lab" && second == "add"
	assignsValue := len(words) == 3 && second == "="
	return first == "group" || first == "rule" || addsPeer || assignsValue
}

// linesFor returns the suite lines that reproduce the outcome of a typed line. step is its parsed
// form, and seen is its result.
func (p *Prompt) linesFor(line savedLine, step *suite.Step, passed bool, seen lineResult) []savedLine {
	savable := passed
	switch action := step.Action.(type) {
	case *suite.Command, *suite.Capture:
		m := commandLine.FindStringSubmatch(step.Text)
		if c, ok := action.(*suite.Capture); ok && (c.Path.V.Text != "" || !c.Path.Known()) {
			line.variable, line.note = c.Variable, "not checked: the line selects a field"
		} else if m != nil && !step.Background && m[commandWho] != "any" {
			line.variable, line.who, line.command = m[commandVariable], m[commandWho], m[commandText]
			if !passed {
				return p.failedCommand(line, m[commandWithin], seen)
			}
			p.recordAnswers(&line, seen)
		} else if len(seen.step.Outputs) > 0 && !strings.HasPrefix(step.Text, "!") || step.Background {
			// commandLine does not match a line that begins with "?" or "!".
			line.note = `not checked: the line has "any", "?", "&" or a condition`
		}
	case *suite.Retry:
		line.variable = action.Variable
	case *suite.Expect:
		m := expectLine.FindStringSubmatch(step.Text)
		// An expectation that has timed out is saved with "never".
		if !passed && m != nil && action.When == expect.Within && seen.step.Result == record.CheckViolated {
			timeout := cmp.Or(m[expectTimeout], "5s")
			line.kind = failedLine
			line.text = "expect " + m[expectWho] + " never " + timeout + " " + m[expectCondition]
			savable = p.suite.Accepts(line.text)
		}
	}
	if !savable {
		line.text, line.note = "", unsavableFailure
	} else if len(step.Body) > 0 {
		line.note = "not checked: the answers in a block"
	}
	return []savedLine{line}
}

const unsavableFailure = "left out: a suite cannot expect this failure"

// failedCommand returns a line for the peers at which a command passed, and one for those where it
// failed.
func (p *Prompt) failedCommand(line savedLine, within string, seen lineResult) (lines []savedLine) {
	var passed, failed []string
	limit := within // the timeout of the line that must fail
	for _, o := range seen.operations {
		switch {
		case o.Mistake:
			line.kind, line.note = cutCodeLine, "saved only up to its mistake"
			if line.text = p.withoutLastStatement(line.who + " " + line.command); line.text == "" {
				return nil // nothing ran, so the line was only a typo
			}
			return []savedLine{line}
		case o.TimedOut:
			failed = append(failed, o.Peer)
			typedTimeout := strings.TrimSpace(strings.TrimPrefix(within, "within"))
			// A timeout is saved as "for 5s": the command must not succeed during that time.
			limit = "for " + cmp.Or(typedTimeout, p.job.StepTimeout.String()) + " "
		case o.Passed():
			passed = append(passed, o.Peer)
		case o.Err != "":
			failed = append(failed, o.Peer)
		}
	}
	if len(passed) > 0 {
		passing := savedLine{typed: line.typed, who: peerList(passed), command: line.command}
		passing.text = passing.who + " " + within + line.command
		p.recordAnswers(&passing, seen)
		lines = append(lines, passing)
	}
	line.kind, line.text = failedLine, "! "+peerList(failed)+" "+limit+line.command
	if len(failed) == 0 {
		line.text, line.note = "", unsavableFailure
	}
	return append(lines, line)
}

func peerList(names []string) string {
	return strings.Join(slices.Compact(slices.Sorted(slices.Values(names))), ",")
}

// withoutLastStatement returns a line without the last statement of its code, or "". The statements
// before a mistake keep their effects, but no suite may expect the mistake itself.
func (p *Prompt) withoutLastStatement(text string) string {
	for end := strings.LastIndexByte(text, ';'); end > 0; end = strings.LastIndexByte(text, ';') {
		if text = text[:end]; p.suite.Syntax().HasCode(text) && p.suite.Accepts(text) {
			return text
		}
	}
	return ""
}

// recordAnswers stores the peers' answers in a line, so that the suite can check them. If one of
// them is not fit to be saved, it stores a note instead.
func (p *Prompt) recordAnswers(line *savedLine, seen lineResult) {
	hasResult := func(o record.Operation) bool { return o.Result != nil }
	if len(seen.step.Outputs) == 0 && !slices.ContainsFunc(seen.operations, hasResult) {
		return
	}
	if seen.pipe != nil {
		line.note = "not checked: a pipe has changed the answer"
		return
	}
	peers := map[string][]string{} // by their comparison
	for _, o := range seen.operations {
		if !o.Passed() || o.TimedOut {
			continue
		}
		text := "" // an empty answer counts, too
		if i := slices.IndexFunc(seen.step.Outputs, func(out record.Output) bool { return out.Peer == o.Peer }); i >= 0 {
			text = strings.Join(seen.step.Outputs[i].Lines, "\n")
		}
		result := text
		if o.Result != nil {
			result = *o.Result
		}
		// The result of evaluated code may be a whole struct, whose unexported fields may be
		// secret.
		privateFields := seen.hasCode && (strings.Contains(result, `{"`) || structField.MatchString(text))
		if line.variable != "" { // the suite then checks the variable, not the output
			text = result
		}
		comparison, compared := comparisonWith(text)
		if why := p.whyNotSavable(compared, line.typed, privateFields); why != "" {
			line.note = "not checked: " + why
			return
		}
		peers[comparison] = append(peers[comparison], o.Peer)
	}
	for _, comparison := range slices.Sorted(maps.Keys(peers)) {
		line.answers = append(line.answers, peerAnswer{peerList(peers[comparison]), comparison})
	}
	// If all peers agree, keep the selector as typed: "$leader" may be another peer in the next
	// run.
	if len(line.answers) == 1 {
		line.answers[0].peers = line.who
	}
}

// comparisonWith returns a comparison that matches an answer, and the part of the answer that it
// checks. In a table of plain words, times of day become wildcards, so that the other columns can
// still be checked.
func comparisonWith(answer string) (comparison, compared string) {
	isTable := plainWords.MatchString(answer) && strings.Contains(answer, "\n")
	if !isTable || !timeOfDay.MatchString(answer) {
		// Quoted text is compared exactly. A leading space forces the quotes, and is then removed.
		quoted := `"` + command.Quote(" " + answer)[len(`" `):]
		return "= " + quoted, answer
	}
	const timeMark = "@" // plain words never contain it
	pattern := regexp.QuoteMeta(timeOfDay.ReplaceAllString(answer, timeMark))
	pattern = strings.Join(strings.Fields(pattern), `\s+`)
	pattern = strings.ReplaceAll(pattern, timeMark, `\S+`)
	return `~ /^` + pattern + `\z/`, timeOfDay.ReplaceAllString(answer, "")
}

const (
	// maxAnswerBytes keeps a suite readable.
	maxAnswerBytes = 1000
	// minSecretLength is the shortest value of an environment variable that counts as leaked if an
	// answer contains it. Shorter values can match by accident.
	minSecretLength = 8
)

var (
	structField = regexp.MustCompile(`\w=`)
	plainWords  = regexp.MustCompile(`^\w[\w\s.:-]*\w$`)
	timeOfDay   = regexp.MustCompile(`\b\d\d:\d\d:\d\d(\.\d+)?\b`)
	// localValue matches what may be stable here, but differs on another computer or in a simulation.
	localValue = regexp.MustCompile(strings.Join([]string{
		`\d+(\.\d+){3}(:\d+)?`, `\S*:\d{4,5}\b`, `\[::1?\]`, // addresses
		`\B/[\w.-]+/[\w./-]+`, `\b[A-Z]:\\\S+`, // paths
		`\d{4}-\d\d-\d\d`, `\d\d:\d\d:\d\d`, `\b[\d.]+(ns|µs|ms)\b`, `\b\d+\.\d+s\b`, // times
	}, "|"))
)

// whyNotSavable returns why an answer must not be saved, or "" if it may. An answer could be too
// long, be specific to this machine, or leak a secret. Text that the user typed is allowed, because
// it is in the suite anyway.
func (p *Prompt) whyNotSavable(answer, line string, privateFields bool) string {
	untyped := func(text string) bool {
		has := func(l savedLine) bool { return strings.Contains(l.text, text) }
		return !strings.Contains(line, text) && !slices.ContainsFunc(p.history, has)
	}
	reveals := func(variable string) bool {
		_, value, _ := strings.Cut(variable, "=")
		return len(value) >= minSecretLength && strings.Contains(answer, value) && untyped(value)
	}
	switch {
	case len(answer) > maxAnswerBytes:
		return "the answer is too long"
	case slices.ContainsFunc(localValue.FindAllString(answer, -1), untyped):
		return "the answer has an address, a path or a time"
	case privateFields:
		return "the answer may show unexported fields; ask for one field"
	case slices.ContainsFunc(os.Environ(), reveals):
		return "the answer has the value of an environment variable"
	}
	return ""
}
