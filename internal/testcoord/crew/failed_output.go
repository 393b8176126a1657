package crew

import (
	"cmp"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// OutputError is the error of a program that a command has run, together with what it printed.
// Only a failed step records that output. Checks and workloads see just the text of Err, so a
// command that they repeat does not fill the record.
type OutputError struct {
	Err    error
	Output string
}

func (e *OutputError) Error() string { return e.Err.Error() }
func (e *OutputError) Unwrap() error { return e.Err }

var (
	// terminalCode matches an escape sequence (CSI or OSC), or a control character other than tab and newline.
	terminalCode = lazyRegexp(`\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\a\x1b\n]*(?:\a|\x1b\\)|[^\P{Cc}\t\n]`)

	// These match the line that names a failed test.
	failedGoTest  = lazyRegexp(`^--- FAIL: (\S+)`)
	failedPytest  = lazyRegexp(`^(?:FAILED|ERROR) (\S+\.py::[^\s\[]+)`)
	failedTAPTest = lazyRegexp(`^\s*not ok (\d+)\b[ -]*((?:\\.|[^#])*)`)
	// tapDirective marks a TAP test whose failure does not count.
	tapDirective = lazyRegexp(`(?i)\s#\s*(?:todo|skip)`)
)

// setFailedOutput keeps the output of the command's program as plain text. The caller holds the lock.
func (k *call) setFailedOutput(output string) {
	k.failedOutput = terminalCode().ReplaceAllString(output, "")
	k.failedTest = firstFailedTest(k.failedOutput)
}

// firstFailedTest returns the name of the first failed test in the output of "go test", of pytest
// or in TAP, or "".
func firstFailedTest(output string) string {
	for line := range strings.Lines(output) {
		if m := failedGoTest().FindStringSubmatch(line); m != nil {
			return m[1]
		}
		if m := failedPytest().FindStringSubmatch(line); m != nil {
			return m[1]
		}
		if m := failedTAPTest().FindStringSubmatch(line); m != nil && !tapDirective().MatchString(line) {
			number, name := m[1], strings.TrimSpace(m[2])
			return phrase.Shorten(cmp.Or(name, number))
		}
	}
	return ""
}

// describe returns what a step shows of the command: why it does not have the outcome that mode
// requires (or ""), and its output.
func (k *call) describe(mode Mode) (failure, output string) {
	failure = k.failure(mode)
	if failure == "" || k.failedOutput == "" {
		return failure, k.output.String()
	}
	if k.err == nil && k.failedTest != "" {
		return "failed test: " + k.failedTest, k.failedOutput
	}
	firstLine, _, _ := strings.Cut(terminalCode().ReplaceAllString(failure, ""), "\n")
	if strings.HasSuffix(firstLine, ": "+strings.TrimSpace(k.failedOutput)) { // the error has all of it
		return firstLine, ""
	}
	return firstLine, k.failedOutput
}
