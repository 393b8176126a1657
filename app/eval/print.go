package eval

import (
	"cmp"
	"fmt"
	"go/ast"
	"io"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/valuetext"
)

// This file prints for interpreted code. Output goes to the command that runs the code, or to the
// peer's console if that command has ended. A "line" (type execution) is one run of typed code.
//
// Formatting a value calls its methods, so it happens without the interpreter's lock mu. Other
// interpreted code could then write to a map that is being read. To prevent that, the counter
// printing says how many goroutines are formatting, and writes to maps wait until it is 0.

// print implements the builtin print. It writes the values on one row, separated by spaces.
func (f *frame) print(call ast.Node, values []value) {
	f.withPlainValues(call, values, func(plain []any) error {
		options := valuetext.Options{Shared: true, Unexported: true, KeyText: valuetext.ExactText}
		words := make([]string, len(plain))
		for i, v := range plain {
			converted, err := valuetext.Convert([]value{valueOf(v)}, options)
			if err != nil {
				return err
			}
			words[i] = valuetext.ExactText(converted.Tree)
		}
		f.printText(f.line, strings.Join(words, " ")+"\n")
		return nil
	})
}

// printText writes to the command that waits for the line l, or else to the peer's console. The
// output of a callback belongs to the line that passed it to a library. l may be nil. The caller
// does not hold mu.
func (in *interpreter) printText(l *execution, text string) {
	if text == "" {
		return
	}
	var out io.Writer
	in.mu.Lock()
	if l != nil {
		if owner := cmp.Or(l.passedBy, l); owner.userWaiting() {
			out = owner.out
			owner.needsNewline = !strings.HasSuffix(text, "\n")
		}
	}
	in.mu.Unlock()
	if out != nil {
		cleanRows := phrase.Each(strings.Split(text, "\n"), phrase.Clean)
		fmt.Fprint(out, strings.Join(cleanRows, "\n"))
		return
	}
	for row := range strings.SplitSeq(strings.TrimSuffix(text, "\n"), "\n") {
		in.show(row)
	}
}

// finishOutput adds a newline if the output of l does not end with one, as after fmt.Print.
func (in *interpreter) finishOutput(l *execution) {
	in.mu.Lock()
	needsNewline := l.needsNewline
	in.mu.Unlock()
	if needsNewline {
		fmt.Fprintln(l.out)
	}
}

// withPlainValues converts operands, which may be constants or function literals, to ordinary Go
// values, and passes them to do, which prints them. do runs without mu, because it calls their
// methods.
func (f *frame) withPlainValues(at ast.Node, values []value, do func([]any) error) {
	defer f.locatePanic(at)
	plain := make([]any, len(values))
	for i, v := range values {
		if c, ok := as[*closure](v); ok { // a function literal prints as its source text
			v = valueOf(c.definedIn.text(c.literal))
		}
		plain[i] = f.convert(at, v, anyType).Interface()
	}
	f.printing++
	defer func() { f.printing-- }()
	var err error
	f.unlocked(func() { err = do(plain) })
	if err != nil {
		panic(failure{err})
	}
}

// blockMapWrites keeps interpreted code from writing to maps until end. The caller does not hold
// mu.
func (in *interpreter) blockMapWrites() (end func()) {
	add := func(n int) {
		in.mu.Lock()
		defer in.mu.Unlock()
		in.printing += n
	}
	add(1)
	return func() { add(-1) }
}

// awaitMapWritable waits until no goroutine is printing, because a write to a map that is being
// read would crash the process. It times out, because a String method or an iterator may be waiting
// for this very code.
func (f *frame) awaitMapWritable(at ast.Node) {
	for deadline := time.Now().Add(5 * time.Second); f.printing > 0; {
		if time.Now().After(deadline) {
			panic(f.runtimeErrorf(at, "cannot write to a map while a value is being printed"))
		}
		f.unlocked(func() { time.Sleep(time.Millisecond) })
		f.checkAborted()
	}
}
