package console

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
)

// FuzzStatement reads a line while the variable x has any value, and runs nothing. An error must
// point into the line. The value must reach the command as it is: it never adds a word or changes
// where the result goes.
func FuzzStatement(f *testing.F) {
	for _, line := range []string{
		"", "echo $x", `echo a${x}b "$x" '$x'`, "member info --format=$x bob", "echo -$x", "y = $x", "y = member list", "y =",
		"member list | grep $x", "member list >> $x", "member list > a b", "ml > $x", "loop", "time echo $x", "echo $y", "echo “$x",
	} {
		f.Add(line, `a "b" > c`)
		f.Add(line, "--d='; $e\n")
	}
	s, _ := newTestBackend(f)
	s.aliases = map[string]string{"ml": "member list", "loop": "loop"}
	f.Fuzz(func(t *testing.T, line, value string) {
		if !utf8.ValidString(value) || strings.ContainsFunc(value, unquotable) {
			t.Skip("Quote removes such characters")
		}
		s.vars["x"] = command.Variable{Text: "plain"}
		usual, usualErr := s.parseAliased(line)
		s.vars["x"] = command.Variable{Text: value}
		st, err := s.parseAliased(line)
		if (err == nil) != (usualErr == nil) {
			t.Fatalf("got error %v, but %v with another value", err, usualErr)
		}
		typed, _ := s.expandAlias(line)
		if usage, ok := errors.AsType[*command.UsageError](err); ok && typed == line && (usage.Col < 1 || usage.Col > len(line)+1) {
			t.Fatalf("column %d is not in the line: %v", usage.Col, err)
		}
		if err != nil || st == nil {
			return
		}
		if st.target.kind != usual.target.kind || st.target.kind != toFile && st.target != usual.target {
			t.Fatalf("got target %+v, but %+v with another value", st.target, usual.target)
		}
		if st.line != "" {
			checkWords(t, s, typed, st.line)
		}
	})
}

func unquotable(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }

// checkWords checks that the line for the engine has the typed words, with the values of variables.
func checkWords(t *testing.T, s *Session, typed, line string) {
	t.Helper()
	got, err := command.Split(line)
	if err != nil {
		t.Fatalf("the engine cannot read %q: %v", line, err)
	}
	words, _ := command.Split(typed) // the session has accepted it
	p := s.splitStatement(words)
	want := p.words
	for i, w := range want {
		if p.textKind == app.Raw && i >= p.textStart {
			break
		}
		expanded, err := s.splitVars(w.Raw)
		if err != nil || len(expanded) != 1 {
			t.Fatalf("%q becomes %v, %v; want one word", w.Raw, expanded, err)
		}
		want[i] = expanded[0]
	}
	if !slices.EqualFunc(got, want, func(a, b command.Word) bool { return a.Text == b.Text }) {
		t.Fatalf("the engine gets %q with the words %+v, want %+v", line, got, want)
	}
}

func TestVariablesKeepTheExactValue(t *testing.T) {
	t.Parallel()
	table, err := command.New(
		app.Func("hash", "test", func() []byte { return []byte{0xff, 1} }),
		app.Func("size [BYTES]", "test", func(b []byte) int { return len(b) }),
		app.Func("sizes TEXT BYTES", "test", func(s string, b ...[]byte) string { return fmt.Sprint(len(s), len(b[0]), len(b[1])) }),
	)
	if err != nil {
		t.Fatal(err)
	}
	exec := &command.Executor{Table: table}
	client, _ := dialTable(t, exec)
	for _, engine := range []Engine{exec, remoteOf(t, client)} {
		var out strings.Builder
		o := newTestSession(t, engine).Execute(t.Context(), `h = hash; copy = $h; size $copy; size x$h; sizes $h ff01 "$h"`, &out)
		if want := "2\n5\n4 4 2\n"; o.Err != nil || out.String() != want {
			t.Errorf("%T: got %q, %v, want %q", engine, &out, o.Err, want)
		}
	}
}
