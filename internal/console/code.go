package console

import (
	"context"
	"io"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
)

// This file has what a session does for commands that take Go code, such as eval.

func (s *Session) syntax() command.Syntax { return s.Engine.Commands().Syntax() }

func (s *Session) takesCode(name string) bool {
	return name != "" && command.TakesCode(s.Engine.Commands().Lookup(name))
}

// CodeMode returns the command that gets each line as code, or "".
func (s *Session) CodeMode() string {
	if to := s.talkingTo(); s.takesCode(to) {
		return to
	}
	return ""
}

// CodeModeHelp is what a prompt says when the mode begins.
const CodeModeHelp = "Input is now Go code. Commands begin with /, such as /help. quit or Ctrl-D ends this mode."

// InCodeMode returns the command for a text that was typed in the mode of the command to. The text
// keeps its distance from the end. leave is set if the text ends the mode.
func InCodeMode(to, text string) (line string, leave bool) {
	trimmed := strings.TrimSpace(text)
	leave = slices.Contains([]string{"quit", "exit"}, strings.TrimPrefix(trimmed, "/"))
	if strings.HasPrefix(trimmed, "/") && !strings.HasPrefix(trimmed, "//") && !strings.HasPrefix(trimmed, "/*") {
		_, line, _ = strings.Cut(text, "/")
		return line, leave
	}
	return to + " " + text, leave
}

// executeCode runs a text in the mode of the command to.
func (s *Session) executeCode(ctx context.Context, to, text string, out io.Writer) (o command.Outcome) {
	switch line, leave := InCodeMode(to, text); {
	case leave:
		s.talk.Store("")
	case strings.TrimSpace(text) != "" && !isComment(text):
		o = s.executeOne(ctx, s.syntax().CutComment(line), out)
	}
	return o
}

// ownCodeMode gives a script a mode of its own, until restore is called.
func (s *Session) ownCodeMode() (restore func()) {
	before, inMode := s.talkingTo(), s.CodeMode() != ""
	if inMode {
		s.talk.Store("")
	}
	return func() {
		if inMode || s.CodeMode() != "" {
			s.talk.Store(before)
		}
	}
}
