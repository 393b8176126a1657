package console

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

// This file splits the text that a user has typed into commands, and runs them. Two modes change
// how text is read. In a conversation, each line is sent as a chat message. In code mode, each line
// is Go code. In both, a line that begins with / is a command. A mode is stored as the name of the
// command that gets each line, such as eval. If Session.Language is set, that handles all text
// instead.

// Unfinished reports whether a command continues in the next line: a quote is open, or the text
// ends with a \.
func (s *Session) Unfinished(text string) bool {
	if s.Language != nil {
		return s.Language.Unfinished(text)
	}
	if codeCommand := s.CodeMode(); codeCommand != "" {
		line, _ := InCodeMode(codeCommand, text)
		return s.syntax().Unfinished(line)
	}
	return !s.isMessage(text) && !isComment(text) && s.syntax().Unfinished(text)
}

// Lacks reports whether an argument is missing at the end of a command.
func (s *Session) Lacks(text string) bool {
	if s.Language != nil {
		return s.Language.Lacks(text)
	}
	_, err := s.Engine.Commands().Parse(text)
	usage, wrong := errors.AsType[*command.UsageError](err)
	// The parser reports a missing argument at a column after the end of the text. An error with a
	// Cause is about a value that is wrong, not missing.
	return wrong && usage.Cause == nil && s.CodeMode() == "" && usage.Col > len(text)
}

// isComment reports whether a typed text is a comment, such as a line pasted from a script. After a
// command, # is text, as in "msg see #general".
func isComment(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), "#") }

// Execute runs typed text and writes the output to out. In a conversation, text without a leading /
// is a message. Other text is one or more commands, separated by a ; or a line end. Execute stops
// at the first command that fails. If a command has a mistake, it does not run, and the error is a
// *command.UsageError. Execute returns soon after ctx has ended.
func (s *Session) Execute(ctx context.Context, text string, out io.Writer) command.Outcome {
	if s.Language != nil {
		return s.Language.Execute(ctx, text, out)
	}
	if frameOf(ctx) == nil { // typed at the prompt, and not part of a script
		if to := s.CodeMode(); to != "" {
			return s.executeCode(ctx, to, text, out)
		}
		if to := s.talkingTo(); to != "" {
			return s.executeChatLine(ctx, to, text, out)
		}
	}
	return s.executeCommands(ctx, text, out)
}

func (s *Session) executeCommands(ctx context.Context, text string, out io.Writer) (o command.Outcome) {
	for isComment(text) {
		_, text, _ = strings.Cut(text, "\n")
	}
	text = strings.ReplaceAll(text, "\\\n", "") // a \ joins two lines
	for _, c := range s.split(text, false) {
		if o = s.executeOne(ctx, c.text, out); o.Err != nil || o.Quit || ctx.Err() != nil {
			break
		}
	}
	return o
}

// commandSpan is one command of a line, and the byte where it begins.
type commandSpan struct {
	text string
	at   int
}

// split splits a text into commands at each ; and line end outside quotes. Unless everySemicolon is
// set, there are two exceptions. A ; in the text of a message separates only at the end of the line
// or before another command, so "msg see you ;)" is one message. And text for a shell and Go code
// are kept whole.
func (s *Session) split(line string, everySemicolon bool) []commandSpan {
	var out []commandSpan
	at := 0
	for _, text := range s.syntax().SplitCommands(line) {
		if n := len(out); n > 0 && line[at-1] == ';' && !everySemicolon && !s.separates(out[n-1].text, text) {
			out[n-1].text += ";" + text
		} else {
			out = append(out, commandSpan{text, at})
		}
		at += len(text) + 1
	}
	return out
}

// separates reports whether a ; between two texts separates commands.
func (s *Session) separates(before, after string) bool {
	// p.textKind is the kind of the argument that takes the rest of the command before the ;, or
	// "".
	switch p := s.partsOf(before); {
	case p.textKind == app.Raw, len(p.redirect) > 0 && p.redirect[0].Raw == "|":
		return false // the text is for a shell
	// Code is split here only if the lexer missed it, because its command is an alias. With e for
	// eval, "e a := 1; a" is one command, but "e 1; e 2" is two.
	case p.textKind == app.Code:
		return s.partsOf(after).textKind == app.Code
	case p.textKind == app.Text:
		return strings.TrimSpace(after) == "" || s.isCommandLine(after)
	}
	return true
}

// isCommandLine reports whether a line begins with a command, or is an assignment.
func (s *Session) isCommandLine(line string) bool {
	p := s.partsOf(line)
	return p.known || p.variable != ""
}

// partsOf expands the alias in a line and splits the line into words. It returns no words if the
// line has a mistake.
func (s *Session) partsOf(line string) statementParts {
	line, err := s.expandAlias(line)
	if err != nil {
		return statementParts{}
	}
	words, err := s.syntax().Split(line)
	if err != nil {
		return statementParts{}
	}
	return s.splitStatement(words)
}

// Talking reports whether the prompt is in a conversation. Typed lines are then messages, unless
// they begin with a /.
func (s *Session) Talking() bool { return s.talkingTo() != "" }

func (s *Session) isMessage(text string) bool {
	return s.Talking() && !strings.HasPrefix(strings.TrimSpace(text), "/")
}

// talkingTo returns the command that sends typed lines as messages, or "" outside a conversation.
func (s *Session) talkingTo() string {
	to, _ := s.talk.Load().(string)
	return to
}

// talk starts a conversation or code mode, in which each typed line goes to command. It is the Talk
// function of a command's app.Env.
func (f *commandFrame) talk(command string) {
	f.session.talk.Store(command)
	if f.session.takesCode(command) {
		if f.session.Interactive {
			fmt.Fprintln(f.out, CodeModeHelp)
		}
		return
	}
	fmt.Fprintln(f.out, "Each line is now sent as a message. Commands begin with /, such as /help.\n/quit or Ctrl-D ends the conversation.")
}

// executeChatLine runs a line of a conversation. to is the command that sends a message. /quit ends
// only the conversation, not the console.
func (s *Session) executeChatLine(ctx context.Context, to, line string, out io.Writer) command.Outcome {
	text := strings.TrimSpace(line)
	switch {
	case !s.isMessage(line):
		line = strings.Replace(line, "/", " ", 1) // a blank, so that errors point to the right column
	case text != "":
		line = ""
		for message := range strings.SplitSeq(text, "\n") { // pasted lines are separate messages
			line += to + " " + command.Quote(message) + "\n"
		}
	}
	o := s.executeCommands(ctx, line, out)
	if text == "quit" || text == "exit" {
		fmt.Fprintf(out, "That was sent as a message. To end the conversation, type /%s.\n", text)
	}
	if o.Quit {
		s.talk.Store("")
		fmt.Fprintln(out, "The conversation has ended. Commands need no / now.")
		o.Quit = false
	}
	return o
}
