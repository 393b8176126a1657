package console

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// Complete offers words to insert at cursor, a byte offset in line. It also returns the offset of
// the word that an offer replaces. It never blocks for long, and may return no offers instead.
func (s *Session) Complete(ctx context.Context, line string, cursor int) (offers []app.Suggestion, start int) {
	cursor = max(0, min(cursor, len(line)))
	if s.Language != nil {
		return s.Language.Complete(ctx, line, cursor)
	}
	if codeCommand := s.CodeMode(); codeCommand != "" {
		// Complete the code as if it followed its command, such as eval. That changes only the
		// start of the line, so count the offset back from the cursor.
		head, _ := InCodeMode(codeCommand, line[:cursor])
		offers, start = s.complete(ctx, head, len(head))
		return offers, max(0, cursor-len(head)+start)
	}
	if s.isMessage(line) {
		return nil, cursor
	}
	return s.complete(ctx, line, cursor)
}

// complete completes a line of commands. It handles what only the session knows: several commands
// in a line, aliases, variables and redirections. The engine completes the command itself.
func (s *Session) complete(ctx context.Context, line string, cursor int) (offers []app.Suggestion, start int) {
	head := line[:cursor]
	start = strings.LastIndexByte(head, ' ') + 1
	words, err := s.syntax().Split(head[:start])
	if err != nil {
		return nil, cursor
	}
	if from := s.innerCommand(head, start, words); from > 0 {
		offers, start = s.complete(ctx, line[from:], cursor-from)
		start += from
		// After the text of a message, a ; separates only if a command follows, as in "msg hi;
		// member list". Drop the offers that would become a part of that text.
		if head[from-1] == ';' {
			commands := len(s.split(head, false))
			joinsText := func(o app.Suggestion) bool { return len(s.split(head[:start]+o.Text, false)) < commands }
			offers = slices.DeleteFunc(offers, joinsText)
		}
		return offers, start
	}
	if aliased, err := s.expandAlias(head[:start]); err == nil && aliased != head[:start] {
		grown := len(aliased) - start
		offers, start = s.complete(ctx, aliased+line[start:], cursor+grown)
		return offers, max(0, start-grown)
	}
	redirects := len(s.splitStatement(words).redirect) > 0
	if redirects && strings.Trim(words[len(words)-1].Raw, ">") == "" { // a file follows > or >>
		offers = CompleteFiles(head[start:])
		for i := range offers {
			offers[i].Text = command.Quote(offers[i].Text)
		}
		return filterAndSort("", offers), start
	}
	own := s.offerNames(words, head[start:])
	offers, at := s.Engine.Complete(ctx, line, cursor)
	if len(own) == 0 {
		return offers, at
	}
	if at != start { // the two lists replace different text, so they cannot be merged
		return own, start
	}
	return command.Distinct(append(own, offers...)), start
}

// offerNames offers the names that the table of commands does not know: variables, aliases, and the
// next kind of event in a list. last is the word at the cursor, and words are the words before it.
func (s *Session) offerNames(words []command.Word, last string) []app.Suggestion {
	s.mu.Lock()
	defer s.mu.Unlock()
	dollar := strings.LastIndexByte(last, '$')
	if dollar >= 0 && !strings.ContainsAny(last, `'"`) && phrase.Clean(last) == last {
		throughDollar, name := last[:dollar+1], last[dollar+1:]
		if strings.HasPrefix(name, "{") {
			return filterAndSort(last, withValues(throughDollar+"{", s.vars, "}"))
		}
		return filterAndSort(last, withValues(throughDollar, s.vars, ""))
	}
	switch before := command.Join(words); {
	case before == "", before == "unalias":
		return filterAndSort(last, withValues("", s.aliases, ""))
	case before == "unset":
		return filterAndSort(last, withValues("", s.vars, ""))
	case strings.HasPrefix(before, "events on") && strings.Contains(last, ","):
		at := strings.LastIndexByte(last, ',') + 1
		kinds := event.Kinds()
		for kind := range strings.SplitSeq(strings.TrimPrefix(last[:at], "kind="), ",") {
			delete(kinds, kind)
		}
		return filterAndSort(last, suggestWithDetails(last[:at], kinds))
	}
	return nil
}

// withValues suggests before+name+after for each name. The description is the name's value.
func withValues[V any](before string, names map[string]V, after string) []app.Suggestion {
	var out []app.Suggestion
	for name, value := range names {
		out = append(out, app.Suggestion{Text: before + name + after, Description: fmt.Sprint(value)})
	}
	return out
}

// filterAndSort returns the offers that begin with text, sorted.
func filterAndSort(text string, offers []app.Suggestion) []app.Suggestion {
	offers = slices.DeleteFunc(offers, func(o app.Suggestion) bool { return !strings.HasPrefix(o.Text, text) })
	slices.SortFunc(offers, func(a, b app.Suggestion) int { return strings.Compare(a.Text, b.Text) })
	return offers
}

// innerCommand returns the offset of the command at the cursor, or 0 if it is the first command of
// the line. Later commands follow a ; or NAME =, or are the argument of a command such as watch.
// The word at the cursor begins at start, and words are the words before it.
func (s *Session) innerCommand(head string, start int, words []command.Word) int {
	if parts := s.split(head, false); len(parts) > 1 {
		return parts[len(parts)-1].at
	}
	if p := s.splitStatement(words); p.variable != "" {
		if len(p.words) > 0 {
			return p.words[0].Col - 1
		}
		return start
	}
	return s.Engine.Commands().Inner(head, len(head))
}

// maxFiles limits how many entries of a directory are read for completion.
const maxFiles = 1000

// CompleteFiles offers the paths that begin with prefix. Hidden files are offered only after a dot.
func CompleteFiles(prefix string) []app.Suggestion {
	dir, base := filepath.Split(prefix)
	f, err := os.Open(filepath.Clean(dir))
	if err != nil {
		return nil
	}
	defer f.Close()
	entries, _ := f.ReadDir(maxFiles) // a part of the directory is better than nothing
	var out []app.Suggestion
	for _, e := range entries {
		name := e.Name()
		hidden := base == "" && strings.HasPrefix(name, ".")
		switch {
		case !strings.HasPrefix(name, base), hidden, phrase.Clean(name) != name: // not offered
		case e.IsDir():
			out = append(out, app.Suggestion{Text: dir + name + "/", Description: "directory"})
		default:
			out = append(out, app.Suggestion{Text: dir + name, Description: "file"})
		}
	}
	return out
}
