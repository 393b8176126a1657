package prompt

import (
	"context"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/console"
)

// This file handles commands whose argument is source code, such as "alice eval CODE".

// applyCodeMode returns the line to run for the typed text, or "" if there is nothing to run. A
// line such as "alice eval", without code, enters code mode. Each further line then gets that
// prefix, until the user leaves the mode.
func (p *Prompt) applyCodeMode(text string) string {
	if p.codeMode != "" && text != "" && text[0] != '#' {
		line, leave := console.InCodeMode(p.codeMode, text)
		text = line
		if leave {
			p.codeMode = ""
			return ""
		}
	}
	syntax := p.suite.Syntax()
	// Enter code mode only if the text is a valid line that ends just where its code would begin,
	// and if that code would take the rest of the line.
	before, start, found := syntax.CodeAtEnd(text + " ")
	awaitsCode := found && start > len(text) && syntax(before) == command.CodeRest
	if !awaitsCode || p.cfg.JSON || !p.suite.Accepts(text) {
		return text
	}
	p.codeMode = text
	p.mu.Lock()
	defer p.mu.Unlock()
	p.print(console.CodeModeHelp)
	return ""
}

// Complete returns the completions of the text before the cursor, and the offset of the text that
// they replace. It implements console.Language.
func (p *Prompt) Complete(ctx context.Context, line string, cursor int) (offers []app.Suggestion, start int) {
	head := line[:cursor]
	if p.codeMode != "" {
		head, _ = console.InCodeMode(p.codeMode, head)
	}
	last := head[strings.LastIndexByte(head, '\n')+1:]
	before, _, _ := p.suite.Syntax().CodeAtEnd(last)
	// If the cursor is in the code of a command, that command completes it.
	for i, w := range before {
		if p.suite.Vocabulary().Commands.CodeFollows(before[i:]) {
			text := last[w.Col-1:]
			offers, start = p.completer(ctx).completeCommand(strings.Fields(last[:w.Col-1]), text)
			return offers, max(0, cursor-len(text)+start)
		}
	}
	offers, start = p.completeWords(ctx, head)
	return offers, max(0, cursor-len(head)+start)
}
