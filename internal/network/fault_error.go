package network

import (
	"cmp"
	"fmt"
)

// RuleError is a mistake in the text of a rule.
type RuleError struct {
	// Col is the column of the wrong word, in bytes from 1. If the text ends too early, Col is the
	// column after the text.
	Col int
	// Msg describes the mistake. MsgHasExample is set if it also shows a correct word.
	Msg           string
	MsgHasExample bool
	// Example is a correct rule of the same kind.
	Example string
	// Word is the wrong word if it should have been one of Choices, and empty otherwise.
	Word    string
	Choices []string
	// Zero is set if the only mistake is an amount or a length of 0. The rule is then complete.
	Zero bool
}

// Error returns the column, the message and the example.
func (e *RuleError) Error() string {
	return fmt.Sprintf("column %d: %s; such as: %s", e.Col, e.Msg, e.Example)
}

// ruleExamples has a correct rule of each kind.
var ruleExamples = map[FaultKind]string{
	Partition: "partition alice bob | carol",
	Latency:   "latency 100ms±20ms alice -> bob on packets for 10s",
	Loss:      "loss 10% alice <-> bob",
	Duplicate: "duplicate 1%",
	Reorder:   "reorder 5% on packets",
	Bandwidth: "bandwidth 1MB/s alice <-> bob",

	Unreachable: "unreachable alice | *",
	Reset:       "reset alice <-> bob",
}

// wrong reports a mistake at a byte of the text.
func (p *ruleParser) wrong(at int, format string, args ...any) {
	if p.err == nil {
		example := cmp.Or(ruleExamples[p.rule.Kind], ruleExamples[Partition])
		p.err = &RuleError{Col: at + 1, Msg: fmt.Sprintf(format, args...), Example: example}
	}
	p.words = nil
}

// wrongAmount reports the amount that was read last, with examples.
func (p *ruleParser) wrongAmount(text, what, examples string) {
	if p.err == nil {
		p.wrong(p.last.at, "%q is not %s such as %s", text, what, examples)
		p.err.MsgHasExample = true
	}
}

// unlike reports that the last word should have been one of the choices.
func (p *ruleParser) unlike(choices []string, format string, args ...any) {
	if p.err == nil {
		p.wrong(p.last.at, format, args...)
		p.err.Word, p.err.Choices = p.last.text, choices
	}
}
