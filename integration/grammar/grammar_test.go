// Package grammar tests the TextMate grammar in editor/ with the tokenizer of VS Code.
package grammar

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/suite"
	"peerlab.example/peerlab/internal/testcoord/words"
	"peerlab.example/peerlab/internal/testkit/need"
	"peerlab.example/peerlab/internal/testkit/testfile"
)

// npmPackages have no dependencies, so they need no lock file.
var npmPackages = []string{"vscode-textmate@9.3.2", "vscode-oniguruma@2.0.1"}

// rareLines have syntax that the examples may lack.
var rareLines = []string{
	`alice echo it's a#b "a # \"b\" \$c ${d}e\\" '$f "' x="y z" $1 # "comment" $g`,
	`[sim] [!root] ready = alice echo lab kill`,
	`waiter init`,
}

func TestGrammar(t *testing.T) {
	need.Programs(t, "git", "node", "npm")
	dir := t.TempDir()
	install := []string{"install", "--prefix", dir, "--ignore-scripts", "--no-audit", "--no-fund"}
	output(t, exec.CommandContext(t.Context(), "npm", append(install, npmPackages...)...))
	t.Setenv("NODE_PATH", filepath.Join(dir, "node_modules"))
	lines := append(exampleLines(t), rareLines...)

	t.Run("agrees with the lexer", func(t *testing.T) {
		for _, difference := range compareWithLexer(t, readGrammar(t), lines) {
			t.Error(difference)
		}
	})
	for _, rule := range []string{"assignment", "keywordLine", "comment", "doubleQuotes", "singleQuotes", "variable"} {
		t.Run("disagrees without "+rule, func(t *testing.T) {
			broken := readGrammar(t)
			delete(broken["repository"].(map[string]any), rule)
			if len(compareWithLexer(t, broken, lines)) == 0 {
				t.Error("the broken grammar passes")
			}
		})
	}
	t.Run("other scopes", testOtherScopes)
}

// testOtherScopes checks what the lexer does not tell apart.
func testOtherScopes(t *testing.T) {
	for _, want := range []struct{ line, text, scope string }{
		{`[sim] alice init`, "[sim] ", "entity.name.tag"},
		{`expect all within 1.5s members alive = 3`, "within", "support.function"},
		{`expect all within 1.5s members alive = 3`, "members", "support.function"},
		{`expect all within 1.5s members alive = 3`, "1.5s", "constant.numeric"},
		{`! alice init`, "!", "keyword.operator"},
		{`alice eval f("a # b", $c) # d`, `"a # b"`, "string"},
		{`alice eval f("a # b", $c) # d`, "$c", "variable"},
		{`alice eval f("a # b", $c) # d`, "# d", "comment"},
	} {
		got := tokenize(t, readGrammar(t), []string{`alice echo "never closed`, want.line})[1]
		if !slices.ContainsFunc(got, func(k token) bool { return k.Text == want.text && k.is(want.scope) }) {
			t.Errorf("got %q, want %q as %s", got, want.text, want.scope)
		}
	}
}

func exampleLines(t *testing.T) (lines []string) {
	t.Helper()
	files := strings.Fields(string(output(t, exec.CommandContext(t.Context(), "git", "ls-files", "../../examples/*.lab", "../../findings/*.lab"))))
	if len(files) == 0 {
		t.Fatal("found no suites")
	}
	for _, file := range files {
		lines = append(lines, strings.Split(testfile.Read(t, file), "\n")...)
	}
	t.Logf("%d suites have %d lines", len(files), len(lines))
	return lines
}

// readGrammar finds the grammar as an editor does, through the extension's manifest.
func readGrammar(t *testing.T) (grammar map[string]any) {
	t.Helper()
	var manifest struct {
		Contributes struct{ Grammars []struct{ Path string } }
	}
	decode(t, []byte(testfile.Read(t, "../../editor/package.json")), &manifest)
	decode(t, []byte(testfile.Read(t, "../../editor/"+manifest.Contributes.Grammars[0].Path)), &grammar)
	return grammar
}

type token struct {
	Text   string
	Scopes []string
}

func (k token) is(scope string) bool {
	return slices.ContainsFunc(k.Scopes, func(s string) bool { return strings.HasPrefix(s, scope+".") })
}

func tokenize(t *testing.T, grammar map[string]any, lines []string) (tokens [][]token) {
	t.Helper()
	input, err := json.Marshal(map[string]any{"grammar": grammar, "lines": lines})
	if err != nil {
		t.Fatal(err)
	}
	node := exec.CommandContext(t.Context(), "node", "testdata/tokenize.js")
	node.Stdin = bytes.NewReader(input)
	decode(t, output(t, node), &tokens)
	return tokens
}

// lineParts is what both the grammar and the lexer find in a line.
type lineParts struct {
	keyword string   // such as "expect" or "lab kill"
	words   []string // without quotes and the comment; a variable is <NAME>
}

// compareWithLexer describes each line in which the grammar finds other parts than the lexer.
func compareWithLexer(t *testing.T, grammar map[string]any, lines []string) (differences []string) {
	t.Helper()
	tokens := tokenize(t, grammar, lines)
	for i, line := range lines {
		got, want := partsByGrammar(tokens[i]), partsByLexer(t, line)
		if at := slices.Index(want.words, "eval"); at >= 0 { // Go code follows
			got.words, want.words = got.words[:min(at, len(got.words))], want.words[:at]
		}
		if got.keyword != want.keyword || !slices.Equal(got.words, want.words) {
			differences = append(differences, fmt.Sprintf("%s\ngrammar: %q\nlexer:   %q", line, got, want))
		}
	}
	return differences
}

func partsByGrammar(tokens []token) (parts lineParts) {
	const gap = "\x00" // between words
	var text strings.Builder
	for _, k := range tokens {
		if k.is("keyword.control") {
			parts.keyword = strings.Join(strings.Fields(k.Text), " ")
		}
		switch {
		case k.is("comment"), k.is("punctuation"):
		case k.is("variable") && !k.is("variable.other.assignment"):
			text.WriteString("<" + strings.Trim(k.Text, "${}") + ">")
		case k.is("constant.character.escape"):
			text.WriteString(strings.NewReplacer("n", "\n", "t", "\t").Replace(k.Text[1:]))
		case k.is("string"):
			text.WriteString(k.Text)
		default:
			text.WriteString(strings.NewReplacer(" ", gap, "\t", gap).Replace(k.Text))
		}
	}
	parts.words = slices.DeleteFunc(strings.Split(text.String(), gap), func(word string) bool { return word == "" })
	return parts
}

func partsByLexer(t *testing.T, src string) (parts lineParts) {
	t.Helper()
	line := words.Line{Src: src}
	if err := line.Split(func(name string) (string, error) { return "<" + name + ">", nil }); err != nil {
		t.Fatalf("%s: %v", src, err)
	}
	for _, w := range line.Words {
		if w.Text != "" {
			parts.words = append(parts.words, w.Text)
		}
	}
	for strings.HasPrefix(line.First(), "[") { // a condition
		line = line.After(1)
	}
	if _, known := suite.Keywords()[line.First()]; known && !line.Is(1, "=") {
		parts.keyword = line.First()
	}
	if parts.keyword == "lab" {
		parts.keyword = line.Part(0, 2).Text()
	}
	return parts
}

func output(t *testing.T, cmd *exec.Cmd) []byte {
	t.Helper()
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
	return out
}

func decode(t *testing.T, text []byte, into any) {
	t.Helper()
	if err := json.Unmarshal(text, into); err != nil {
		t.Fatal(err)
	}
}
