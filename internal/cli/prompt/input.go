package prompt

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// maxLineBytes limits the memory for a line. The parser rejects much shorter ones.
const maxLineBytes = 1 << 20

// ReadLines sends the lines of a file, for Config.Lines and Config.ReadError. It cuts a line a little
// after maxLineBytes bytes. Its goroutine runs until the end of the file or of the process, because
// reading a terminal cannot be interrupted.
func ReadLines(file io.Reader) (<-chan string, func() error) {
	lines := make(chan string)
	var failed error // set before lines is closed
	go func() {
		defer close(lines)
		var line []byte
		for in := bufio.NewReader(file); ; {
			part, more, err := in.ReadLine()
			if len(line) <= maxLineBytes {
				line = append(line, part...)
			}
			if !more && (err == nil || len(line) > 0) {
				lines <- string(line)
				line = line[:0]
			}
			if err != nil {
				if !errors.Is(err, io.EOF) {
					failed = fmt.Errorf("read the input: %w", err)
				}
				return
			}
		}
	}()
	return lines, func() error { return failed }
}

// readPlainInput runs the lines of Config.Lines until one of them closes the prompt, or the input
// ends.
func (p *Prompt) readPlainInput(ctx context.Context) error {
	var block []string // the lines of an unfinished block
	for {
		promptText, _ := p.promptText()
		if p.cfg.Typed {
			_, _ = fmt.Fprint(p.cfg.Out, promptText)
		}
		var line string
		var more bool // false once the input has ended
		select {
		case line, more = <-p.cfg.Lines:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		tooLong := len(line) > maxLineBytes
		if tooLong {
			line = phrase.Shorten(line)
		}
		// Echo input that no terminal has shown, so that the output reads like a session.
		if more && !p.cfg.JSON && !p.cfg.Typed {
			_, _ = fmt.Fprintln(p.cfg.Out, promptText+phrase.Clean(line))
		}
		if tooLong {
			p.rejectLine(line, fmt.Errorf("the line is longer than %d bytes", maxLineBytes))
			continue
		}
		block = append(block, line)
		// A block of several lines runs as a whole once its "end" has arrived. Parse it only when
		// the latest line could complete it.
		mayEnd := len(block) == 1 || strings.Contains(line, "end")
		if more && (!mayEnd || p.Unfinished(strings.Join(block, "\n"))) {
			continue
		}
		quit := p.Execute(ctx, strings.Join(block, "\n"), nil).Quit
		block = nil
		if !more && p.cfg.ReadError != nil {
			return errors.Join(context.Cause(ctx), p.cfg.ReadError())
		}
		if quit || !more {
			return context.Cause(ctx)
		}
	}
}

// rejectLine answers a line that cannot run.
func (p *Prompt) rejectLine(line string, err error) {
	p.anyFailed.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cfg.JSON {
		p.writeJSON(lineResult{Line: line, Error: err.Error()})
	} else {
		p.print("error: " + err.Error())
	}
}
