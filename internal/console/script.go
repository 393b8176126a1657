package console

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/lib/textfile"
)

// maxScriptLine is the longest line of a script in bytes.
const maxScriptLine = 1 << 20

// nestedError is the error of a command that another command ran, such as a line of a script. It
// hides the cause from errors.As, because a mistake in the inner line is not a mistake in the outer
// one. nestedResult creates it.
type nestedError struct {
	err  error
	quit bool // whether the inner command also asked to quit
}

func (e nestedError) Error() string { return e.err.Error() }
func (e nestedError) Is(target error) bool {
	return e.quit && target == command.ErrQuit || errors.Is(e.err, target)
}

// RunScript runs the lines of r until quit. It stops at the first line that fails, and returns an
// error that begins with the name, the line and the column. With KeepGoing, it reports failed lines
// and continues, and its error says how many failed. A # at the start of a word begins a comment.
// When ctx ends, RunScript returns even if r blocks. The goroutine that reads r ends after the next
// read.
func (s *Session) RunScript(ctx context.Context, name string, r io.Reader, out io.Writer) error {
	_, err := s.script(name, out).run(ctx, r)
	return err
}

// RunLines runs the commands given with -e. Unlike in a script, every ; outside quotes separates
// commands, even in the text of a message.
func (s *Session) RunLines(ctx context.Context, name, commands string, out io.Writer) error {
	p := s.script(name, out)
	p.alwaysSplit = true
	_, err := p.run(ctx, strings.NewReader(commands))
	return err
}

// scriptRunner runs the lines of one script, and counts those that fail.
type scriptRunner struct {
	session     *Session
	name        string
	out         io.Writer
	alwaysSplit bool // whether a ; separates commands even in free text
	keepGoing   bool // whether to continue after a failed line
	failed      int
	// before is called before each line, if it is not nil.
	before func(ctx context.Context, line string) error
}

func (s *Session) script(name string, out io.Writer) *scriptRunner {
	return &scriptRunner{session: s, name: name, out: out, keepGoing: s.KeepGoing}
}

// run runs the lines of r, until quit or an error.
func (p *scriptRunner) run(ctx context.Context, r io.Reader) (quit bool, err error) {
	done := make(chan struct{})
	defer close(done)
	// The script begins outside the mode in which lines are Go code, and the prompt gets its mode
	// back afterwards.
	restoreMode := p.session.suspendCodeMode()
	defer restoreMode()
	lines := readLines(r, done)
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return false, fmt.Errorf("%s: %w", p.name, context.Cause(ctx))
		case next, more := <-lines:
			if !more {
				return false, p.failures()
			}
			if next.err != nil {
				return false, p.errorAt(n, 1, next.err)
			}
			if quit, err := p.line(ctx, n, next.line); quit || err != nil {
				return quit, errors.Join(err, p.failures())
			}
		}
	}
}

// line runs the commands of line number n.
func (p *scriptRunner) line(ctx context.Context, n int, line string) (quit bool, err error) {
	if p.before != nil {
		if err := p.before(ctx, line); err != nil {
			return false, err
		}
	}
	parts := []commandSpan{{text: line}}
	if p.session.CodeMode() == "" {
		parts = p.session.split(p.session.syntax().CutComment(line), p.alwaysSplit)
	}
	for _, c := range parts {
		if strings.TrimSpace(c.text) == "" {
			continue
		}
		if isComment(c.text) { // right after a ;
			break
		}
		if ctx.Err() != nil {
			return false, fmt.Errorf("%s: %w", p.name, context.Cause(ctx))
		}
		o := p.execute(ctx, c.text)
		flush(p.out)
		if o.Err != nil {
			err := p.errorAt(n, c.at+column(c.text, o.Err), o.Err)
			if !p.keepGoing || ctx.Err() != nil {
				return o.Quit, err
			}
			p.failed++
			fmt.Fprintln(p.session.Output.Notes(), err)
		}
		if o.Quit {
			return true, nil
		}
	}
	return false, nil
}

func (p *scriptRunner) execute(ctx context.Context, text string) command.Outcome {
	if codeCommand := p.session.CodeMode(); codeCommand != "" {
		return p.session.executeCode(ctx, codeCommand, text, p.out)
	}
	return p.session.executeOne(ctx, text, p.out)
}

func (p *scriptRunner) errorAt(line, col int, err error) error {
	return fmt.Errorf("%s:%d:%d: %w", p.name, line, col, err)
}

// failures returns an error if any line of the script failed.
func (p *scriptRunner) failures() error {
	if p.failed == 0 {
		return nil
	}
	return fmt.Errorf("%s: %s failed", p.name, phrase.Counted(p.failed, "line"))
}

// maxDepth limits how deep scripts can execute other scripts. Without it, a script that executes
// itself would never end.
const maxDepth = 8

// OpenScript opens the file of a script.
func OpenScript(path string) (*os.File, error) {
	file, err := os.Open(filepath.Clean(path))
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err == nil && info.IsDir() {
		return nil, errors.Join(fmt.Errorf("open %s: this is a folder, not a script", path), file.Close())
	}
	return file, nil
}

func executeCommand() app.Spec {
	return app.Spec{
		Name: "execute", Group: "script", Local: true,
		Summary: "run the commands in a file until one fails",
		Detail: "Each line has one command. A # at the start of a word begins a comment.\n" +
			"The file shares the variables of the console. \"quit\" in the file exits the console.",
		Example: "execute chat.txt",
		Params:  []app.Param{{Name: "file", Kind: app.File}},
		Run: inSession(func(ctx context.Context, f *commandFrame, args app.Args) (any, error) {
			return nil, f.session.script(args.String("file"), f.results).runFile(ctx)
		}),
	}
}

func (p *scriptRunner) runFile(ctx context.Context) error {
	if frameOf(ctx).scripts > maxDepth {
		return fmt.Errorf("scripts can execute scripts only %d levels deep", maxDepth)
	}
	file, err := OpenScript(p.name)
	if err != nil {
		return err
	}
	defer file.Close()
	return nestedResult(p.run(ctx, file))
}

// column returns the column of the wrong word in a line, or of the first word if err does not say
// which word is wrong.
func column(line string, err error) int {
	if usage, ok := errors.AsType[*command.UsageError](err); ok && usage.Col > 0 {
		return usage.Col
	}
	return len(line) - len(strings.TrimLeft(line, " \t")) + 1
}

type scannedLine struct {
	line string
	err  error
}

// readLines reads in a goroutine, because standard input may block forever. The goroutine ends
// after the last line, after an error, or at the next line after done is closed.
func readLines(r io.Reader, done <-chan struct{}) <-chan scannedLine {
	lines := make(chan scannedLine)
	send := func(line []byte, err error) (ok bool) {
		select {
		case lines <- scannedLine{string(line), err}:
			return err == nil
		case <-done:
			return false
		}
	}
	go func() {
		defer close(lines)
		s := bufio.NewScanner(r)
		s.Buffer(nil, maxScriptLine+len("\r\n"))
		s.Split(splitLines())
		for s.Scan() {
			if !send(textfile.Decode(s.Bytes())) {
				return
			}
		}
		switch err := s.Err(); {
		case errors.Is(err, bufio.ErrTooLong):
			send(nil, fmt.Errorf("the line is longer than %d bytes", maxScriptLine))
		case err != nil:
			send(nil, fmt.Errorf("read: %w", err))
		}
	}()
	return lines
}

// splitLines is like bufio.ScanLines, but also accepts input whose lines end with a bare CR. Once
// it has seen an LF, a CR alone no longer ends a line.
func splitLines() bufio.SplitFunc {
	afterCR, seenLF := false, false
	return func(data []byte, atEOF bool) (advance int, line []byte, err error) {
		skip := 0
		if afterCR && bytes.HasPrefix(data, []byte("\n")) { // the rest of a CRLF
			skip, seenLF = 1, true
		}
		if i := bytes.IndexAny(data, "\r\n"); !seenLF && i >= 0 {
			afterCR = data[i] == '\r' // an LF may still follow
			seenLF = data[i] == '\n'
			return i + 1, data[:i], nil
		}
		afterCR = afterCR && len(data) == 0 // keep it only until the next byte arrives
		advance, line, err = bufio.ScanLines(data[skip:], atEOF)
		return skip + advance, line, err
	}
}
