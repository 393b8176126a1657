package console

import (
	"context"
	"io"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
)

// This file implements code mode. A user enters it by typing a command that takes Go code, such as
// eval, without any code. Each following line is then passed to that command, unless it begins with
// a /. Session.talk holds the name of the command, or "" outside the mode. A chat conversation uses
// the same field, with a command that takes text.

func (s *Session) syntax() command.Syntax { return s.Engine.Commands().Syntax() }

func (s *Session) takesCode(name string) bool {
	return name != "" && command.TakesCode(s.Engine.Commands().Lookup(name))
}

// CodeMode returns the command that gets each typed line as code, or "" outside code mode.
func (s *Session) CodeMode() string {
	if to := s.talkingTo(); s.takesCode(to) {
		return to
	}
	return ""
}

// CodeModeHelp is what a prompt says when the mode begins.
const CodeModeHelp = "Input is now Go code. Commands begin with /, such as /help. quit or Ctrl-D ends this mode."

// InCodeMode converts text that was typed in code mode to a command line. to is the command that
// takes the code, such as eval. Only the start of the line changes, so offsets from its end stay
// valid. leave is set if the text ends the mode.
func InCodeMode(to, text string) (line string, leave bool) {
	trimmed := strings.TrimSpace(text)
	leave = slices.Contains([]string{"quit", "exit"}, strings.TrimPrefix(trimmed, "/"))
	if strings.HasPrefix(trimmed, "/") && !strings.HasPrefix(trimmed, "//") && !strings.HasPrefix(trimmed, "/*") {
		_, line, _ = strings.Cut(text, "/")
		return line, leave
	}
	return to + " " + text, leave
}

// executeCode runs text that was typed in code mode. to is the command that takes the code.
func (s *Session) executeCode(ctx context.Context, to, text string, out io.Writer) (o command.Outcome) {
	switch line, leave := InCodeMode(to, text); {
	case leave:
		s.talk.Store("")
	case strings.TrimSpace(text) != "" && !isComment(text):
		o = s.executeOne(ctx, s.syntax().CutComment(line), out)
	}
	return o
}

// suspendCodeMode switches code mode off before a script runs. restore returns the prompt to its
// earlier mode, whatever mode the script has entered.
func (s *Session) suspendCodeMode() (restore func()) {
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
