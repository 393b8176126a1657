package console

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testkit/property"
)

// anyLine generates lines that users and other programs may type. Use a new generator for each
// test, because generators keep state.
func anyLine() *rapid.Generator[string] { return rapid.Custom(drawLine) }

func drawLine(t *rapid.T) string {
	part := rapid.OneOf(
		rapid.SampledFrom([]string{
			"member", "info", "list", "memberlist", "/", "echo", "alice", "two words", "log", "level", "help", "--format", "--format=", "=",
			"'", `"`, `\`, "#", ";", "\t", "\u00a0", "\u3000", "\u2028", "\x00", "\x1b[A", "\xff", "é", "!", "x", "1", "-", "--", " ", "  ",
		}),
		rapid.String(),
	)
	return strings.Join(rapid.SliceOfN(part, 0, 8).Draw(t, "parts"), rapid.SampledFrom([]string{"", " "}).Draw(t, "between"))
}

// TestAnyLine checks that no line makes the parser panic, at any cursor position, and that the
// parser never rejects an inserted completion.
func TestAnyLine(t *testing.T) {
	t.Parallel()
	_, exec := newTestBackend(t)
	lines := anyLine()
	property.Check(t, func(t *rapid.T) {
		line := lines.Draw(t, "line")
		cursor := rapid.IntRange(-1, len(line)+1).Draw(t, "cursor")
		_, _ = exec.Table.Parse(line)
		if strings.HasPrefix(strings.TrimSpace(line), "trap") {
			return
		}
		offers, start := exec.Table.Complete(line, cursor, testLive())
		at := max(0, min(cursor, len(line)))
		if start < 0 || start > at || start < at && utf8.ValidString(line) && !utf8.RuneStart(line[start]) {
			t.Fatalf("the word begins at %d of %q, the cursor is at %d", start, line, at)
		}
		for _, o := range offers {
			if _, err := command.Split(line[:start] + o.Text); err != nil {
				t.Fatalf("%q completed with %q: %v", line, o.Text, err)
			}
			_, err := exec.Table.Parse(line[:start] + o.Text)
			if usage, ok := errors.AsType[*command.UsageError](err); ok {
				// The offer may be the first of two words, or a flag without its value.
				missing := strings.Contains(usage.Msg, "missing") || strings.Contains(usage.Msg, "needs")
				if !missing && usage.Col == start+1 {
					t.Fatalf("%q completed with %q: %v", line, o.Text, err)
				}
			}
		}
	})
}

// TestAnySessionLine checks that no line makes a session panic, even with variables, aliases and
// redirection. It also checks that a completion is still offered after it was inserted.
func TestAnySessionLine(t *testing.T) {
	t.Parallel()
	_, exec := newTestBackend(t)
	s := newTestSession(t, onlyParse{exec})
	for _, line := range []string{"x = 5", "name = 'two words'"} {
		if o := s.Execute(context.Background(), line, io.Discard); o.Err != nil {
			t.Fatal(o.Err)
		}
	}
	s.aliases = map[string]string{"ml": "member list", "loop": "loop"}
	part := rapid.OneOf(anyLine(), rapid.SampledFrom([]string{
		"$x", "${x}", "$na", "${", "x = ", "= ", "| cat", "> ", ">> ", "ml ", "loop ", "watch -n 1s ", "time ", "execute ", "set output ", "shell ", "member info ",
	}))
	property.Check(t, func(t *rapid.T) {
		line := strings.Join(rapid.SliceOfN(part, 0, 4).Draw(t, "parts"), "")
		_, _ = s.parseAliased(line)
		cursor := rapid.IntRange(-1, len(line)+1).Draw(t, "cursor")
		if strings.Contains(line, "trap") {
			return
		}
		offers, start := s.Complete(context.Background(), line, cursor)
		again, at := s.Complete(context.Background(), line, cursor)
		if !slices.Equal(offers, again) || start != at || start < 0 || start > max(0, min(cursor, len(line))) {
			t.Fatalf("%q with the cursor at %d: the first call offers %v from %d, the second %v from %d", line, cursor, offers, start, again, at)
		}
		for _, o := range offers {
			filled := line[:start] + o.Text
			if _, err := command.Split(filled); err != nil {
				t.Fatalf("%q completed with %q: %v", line, o.Text, err)
			}
			if strings.ContainsAny(o.Text, " '\"") || strings.HasSuffix(o.Text, "/") {
				continue // after a closing quote or a directory, other words are offered
			}
			if more, at := s.Complete(context.Background(), filled, len(filled)); at != start || !slices.ContainsFunc(more, func(m app.Suggestion) bool { return m.Text == o.Text }) {
				t.Fatalf("%q completed with %q now offers %v from %d, want the same completion from %d", line, o.Text, more, at, start)
			}
		}
	})
}

// TestAnyScript checks that no line makes a script or the history panic, and that the history
// removes control characters.
func TestAnyScript(t *testing.T) {
	t.Parallel()
	b, exec := newTestBackend(t)
	only := newTestSession(t, onlyParse{exec})
	h := NewHistory("")
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // so that commands such as sleep return at once
	lines := anyLine()
	property.Check(t, func(t *rapid.T) {
		line := lines.Draw(t, "line")
		_ = h.Add(line)
		_, _ = h.Expand(line)
		_ = only.RunScript(context.Background(), "script", strings.NewReader(line), io.Discard)
		_ = only.RunLines(context.Background(), "-e", line, io.Discard)
		_ = b.Execute(ctx, "echo "+line, io.Discard)
		for _, l := range h.Lines() {
			if l != cleanLines(l, 0) {
				t.Fatalf("the history has a line with control characters: %q", l)
			}
		}
	})
}

// onlyParse is an Engine that checks lines without running them.
type onlyParse struct{ *command.Executor }

func (b onlyParse) ExecuteAs(_ context.Context, line string, _ *app.Env, _ command.Rendering) command.Outcome {
	_, err := b.Table.Parse(line)
	return command.Outcome{Err: err}
}
