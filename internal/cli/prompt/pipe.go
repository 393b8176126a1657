package prompt

import (
	"context"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
)

// pipe sends the output of a line to a shell command, as in "logs | grep error".
type pipe struct {
	from, shell string   // the text before and after the |
	lines       []string // the output of the line's step; guarded by Prompt.mu
}

// cutPipe splits a line at its pipe. The pipe is nil if there is none. A | in "lab partition" or in
// a message is part of the line, and not a pipe.
func (p *Prompt) cutPipe(text string) (line string, to *pipe) {
	typed, _ := p.suite.Syntax().SplitScript(text, nil) // the line reports its mistakes when it runs
	i := slices.IndexFunc(typed, func(w command.Word) bool { return w.Raw == "|" })
	if i < 1 || i == len(typed)-1 || strings.Contains(text, "\n") {
		return text, nil
	}
	line = strings.TrimSpace(text[:typed[i].Col-1])
	cmd, _, isBuiltin := p.lookupBuiltin(line)
	// "save" and the builtins that close the prompt take no pipe. For other lines, the suite
	// language decides.
	takesPipe := cmd.run != nil && typed[0].Raw != "save"
	if !isBuiltin {
		takesPipe = p.suite.TakesPipe(line)
	}
	if !takesPipe {
		return text, nil
	}
	return line, &pipe{from: line, shell: strings.TrimSpace(text[typed[i].Col:])}
}

// piped reports whether the running line has a pipe.
func (p *Prompt) piped() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.result != nil && p.result.pipe != nil
}

// captureOutput stores the output of a step if it is the piped step and has passed, and reports
// whether it did. The pipe may be nil.
func (to *pipe) captureOutput(s record.Step) bool {
	if to == nil || s.Status != record.Passed || s.Text != phrase.Clean(to.from) {
		return false
	}
	to.lines = append(to.lines, s.Lines()...)
	return true
}

// runPipe runs the shell command. Its input is the captured output of the step, or builtinOutput if
// the line was a command of the prompt itself. It returns the shell command's output, unless that
// went straight to the terminal.
func (p *Prompt) runPipe(ctx context.Context, to *pipe, builtinOutput string) (string, error) {
	p.mu.Lock()
	lines := slices.AppendSeq(to.lines, strings.Lines(builtinOutput))
	p.notices.suspended = true
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.notices.suspended = false
	}()
	var input []byte
	for _, line := range lines {
		input = append(input, phrase.Clean(strings.TrimSuffix(line, "\n"))+"\n"...)
	}
	if p.hasEditor() {
		s := console.NewSession(console.SessionConfig{Output: p.out, Interactive: true})
		return "", s.Pipe(ctx, to.shell, input, p.out.Command())
	}
	var out strings.Builder
	s := console.NewSession(console.SessionConfig{Output: console.NewOutput(p.cfg.Out, p.cfg.Err)})
	err := s.Pipe(ctx, to.shell, input, &out)
	return out.String(), err
}
