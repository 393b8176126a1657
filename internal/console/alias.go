package console

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
)

// This file implements the aliases of a console. After "alias lost = member list --state lost", a
// user can type "lost" in place of that command.

// maxAliases limits how many aliases are expanded in one command.
const maxAliases = 8

// validAlias matches names that cannot be confused with numbers, or with signs such as > and |.
var validAlias = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_-]*$`)

// expandAlias replaces an alias at the start of a line. After "time" or "watch", it also replaces
// an alias at the start of the inner command.
func (s *Session) expandAlias(line string) (string, error) {
	s.mu.Lock()
	aliases := s.aliases
	s.mu.Unlock()
	return s.expandWith(aliases, line)
}

// expandWith is expandAlias with the given aliases. It repeats, because an alias may begin with
// another.
func (s *Session) expandWith(aliases map[string]string, line string) (string, error) {
	table := s.Engine.Commands()
	from := 0 // where the innermost command begins
	for range maxAliases {
		for {
			// Skip commands such as watch, whose argument is another command. The second argument
			// is a cursor, here at the end of the line.
			inner := table.Inner(line[from:], len(line)-from)
			if inner == 0 {
				break
			}
			from += inner
		}
		words, err := s.syntax().Split(line[from:])
		if err != nil || len(words) == 0 {
			return line, nil // the caller finds the mistake
		}
		text, ok := aliases[words[0].Raw]
		// "NAME = …" assigns to a variable, even if NAME is also an alias.
		if !ok || len(words) > 1 && words[1].Raw == "=" {
			return line, nil
		}
		if _, _, known := table.FindFreeText(words); known { // "member list" stays a command even if "member" is an alias
			return line, nil
		}
		end := from + words[0].Col - 1 + len(words[0].Raw)
		line = line[:from] + text + line[end:]
	}
	return "", fmt.Errorf("the alias leads to itself, or through more than %d others", maxAliases)
}

func runAlias(_ context.Context, f *commandFrame, args app.Args) (any, error) {
	s, name := f.session, args.String("name")
	line := strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(args.String("line")), "="))
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case name == "":
		t := app.Table{Columns: []string{"name", "line"}}
		for _, n := range slices.Sorted(maps.Keys(s.aliases)) {
			t.Add(n, s.aliases[n])
		}
		return t, nil
	case !args.Has("line"):
		return s.alias(name)
	case line == "":
		return nil, errors.New("a value is missing")
	case !validAlias.MatchString(name):
		return nil, fmt.Errorf("%q cannot be an alias; use letters, digits, - and _, and no digit first", name)
	case s.Engine.Commands().Lookup(name) != nil:
		return nil, fmt.Errorf("%q is already a command", name)
	}
	aliases := maps.Clone(s.aliases)
	aliases[name] = line
	// Reject an alias that would expand forever.
	if _, err := s.expandWith(aliases, name); err != nil {
		return nil, err
	}
	s.aliases = aliases
	return nil, nil
}

// alias returns the line of an alias. The caller holds mu.
func (s *Session) alias(name string) (string, error) {
	if line, ok := s.aliases[name]; ok {
		return line, nil
	}
	return "", fmt.Errorf("there is no alias %q%s", name, phrase.DidYouMean(name, slices.Sorted(maps.Keys(s.aliases))))
}

func runUnalias(_ context.Context, f *commandFrame, args app.Args) (any, error) {
	s, name := f.session, args.String("name")
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, err := s.alias(name); err != nil {
		return nil, err
	}
	s.aliases = maps.Clone(s.aliases)
	delete(s.aliases, name)
	return nil, nil
}
