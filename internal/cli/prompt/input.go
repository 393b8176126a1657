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

// longestInput limits the memory for a line. The parser refuses much shorter ones.
const longestInput = 1 << 20

// ReadLines sends the lines of a file, for Config.Lines and Config.ReadError. It cuts a line a little
// after longestInput bytes. Its goroutine runs until the end of the file or of the process, because
// reading a terminal cannot be interrupted.
func ReadLines(file io.Reader) (<-chan string, func() error) {
	lines := make(chan string)
	var failed error // set before lines is closed
	go func() {
		defer close(lines)
		var line []byte
		for in := bufio.NewReader(file); ; {
			part, more, err := in.ReadLine()
			if len(line) <= longestInput {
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

// read runs Config.Lines until one of them ends the prompt, or the input ends.
func (p *Prompt) read(ctx context.Context) error {
	var block []string // the lines of an unfinished block
	for {
		lead, _ := p.lead()
		if p.cfg.Typed {
			_, _ = fmt.Fprint(p.cfg.Out, lead)
		}
		var line string
		var more bool
		select {
		case line, more = <-p.cfg.Lines:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		huge := len(line) > longestInput
		if huge {
			line = phrase.Shorten(line)
		}
		if more && !p.cfg.JSON && !p.cfg.Typed {
			_, _ = fmt.Fprintln(p.cfg.Out, lead+phrase.Clean(line))
		}
		if huge {
			p.refuse(line, fmt.Errorf("the line is longer than %d bytes", longestInput))
			continue
		}
		block = append(block, line)
		mayEnd := len(block) == 1 || strings.Contains(line, "end")
		if more && (!mayEnd || p.Unfinished(strings.Join(block, "\n"))) {
			continue
		}
		quit := p.Execute(ctx, strings.Join(block, "\n"), nil).Quit
		if block = nil; !more && p.cfg.ReadError != nil {
			return errors.Join(context.Cause(ctx), p.cfg.ReadError())
		}
		if quit || !more {
			return context.Cause(ctx)
		}
	}
}

// refuse answers a line that cannot run.
func (p *Prompt) refuse(line string, err error) {
	p.bad.Store(true)
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.cfg.JSON {
		p.write(answer{Line: line, Error: err.Error()})
	} else {
		p.print("error: " + err.Error())
	}
}
