package term

import (
	"slices"
	"strings"
	"testing"

	prompt "github.com/c-bata/go-prompt"
	"pgregory.net/rapid"

	"peerlab.example/peerlab/internal/testkit/property"
)

// at returns an editor for text with its cursor at the |.
func at(text string) *editor {
	head, tail, _ := strings.Cut(text, "|")
	e := new(editor)
	e.set(head, tail)
	return e
}

// marked returns the text with a | at the cursor.
func (e *editor) marked() string {
	return e.Document().TextBeforeCursor() + "|" + e.Document().TextAfterCursor()
}

// press handles an editing key.
func (e *editor) press(key string) {
	if do := editKeys()[keyOf(key)]; do != nil {
		do(e)
	}
}

func TestEdits(t *testing.T) {
	t.Parallel()
	const altB, altF, altD, altBackspace = "\x1bb", "\x1bf", "\x1bd", "\x1b\x7f"
	const ctrlA, ctrlE, ctrlW, ctrlU, ctrlK = "\x01", "\x05", "\x17", "\x15", "\x0b"
	const left, right, backspace, del = "\x1b[D", "\x1b[C", "\x7f", "\x1b[3~"
	for _, tc := range []struct{ text, key, want, cut string }{
		{"member info --all|", altB, "member info --|all", ""},
		{"member info| --all", altB, "member |info --all", ""},
		{"|member", altB, "|member", ""},
		{"grüße 世界|", "\x1b[1;5D", "grüße |世界", ""},
		{"grü|ße 世界 x", altF, "grüße| 世界 x", ""},
		{"grüße| 世界 x", "\x1b[1;5C", "grüße 世界| x", ""},
		{"x|", altF, "x|", ""},
		{"member |info --all", altD, "member | --all", "info"},
		{"member| info --all", "\x1b[3;5~", "member| --all", " info"},
		{"say --grüße|!", altBackspace, "say --|!", "grüße"},
		{"say --grüße  |!", ctrlW, "say |!", "--grüße  "},
		{"|say", ctrlW, "|say", ""},
		{"say grü|ße", ctrlU, "|ße", "say grü"},
		{"say grü|ße 世", ctrlK, "say grü|", "ße 世"},
		{"a|b", "\x13", "a|b", ""},
		{"ae\u0301|b", left, "a|e\u0301b", ""}, // an accent belongs to its letter
		{"a|e\u0301b", right, "ae\u0301|b", ""},
		{"ae\u0301|b", backspace, "a|b", ""},
		{"a|e\u0301b", del, "a|b", ""},
		{"one\ntwo|\nthree", ctrlA, "one\n|two\nthree", ""},
		{"one\nt|wo\nthree", ctrlE, "one\ntwo|\nthree", ""},
		{"one\n|two", left, "one|\ntwo", ""},
		{"one\n|two", backspace, "one|two", ""},
	} {
		e := at(tc.text)
		e.press(tc.key)
		if got := e.marked(); got != tc.want || e.cut != tc.cut {
			t.Errorf("%q in %q: got %q with %q cut, want %q with %q cut", tc.key, tc.text, got, e.cut, tc.want, tc.cut)
		}
	}
	e := at("say grüße|")
	e.press(ctrlW)
	e.press("\x19")
	if got := e.marked(); got != "say grüße|" {
		t.Errorf("after a word was cut and pasted: got %q, want the same text", got)
	}
}

// TestUndo checks that each undo removes one typed word, or reverts one other edit.
func TestUndo(t *testing.T) {
	t.Parallel()
	const undo = "\x1f"
	e := at("|")
	for _, r := range "say one two" {
		e.insert(string(r))
	}
	e.press("\x17")
	for _, want := range []string{"say one two|", "say one|", "say|", "|", "|"} {
		e.press(undo)
		if e.marked() != want {
			t.Errorf("%q, want %q", e.marked(), want)
		}
	}
}

// TestEditsKeepTheText presses random editing keys at random places, and checks that undo restores
// the text.
func TestEditsKeepTheText(t *testing.T) {
	t.Parallel()
	var keys []prompt.Key
	for key := range editKeys() {
		keys = append(keys, key)
	}
	slices.Sort(keys) // for reproducible failures
	property.Check(t, func(t *rapid.T) {
		text := rapid.StringOf(rapid.SampledFrom([]rune("ab üß世界👍-. \n\u0301"))).Draw(t, "text")
		e := at(text)
		e.cut = "yanked"
		for range rapid.IntRange(1, 8).Draw(t, "keys") {
			now := []rune(e.Text())
			cursor := rapid.IntRange(0, len(now)).Draw(t, "cursor")
			e.set(string(now[:cursor]), string(now[cursor:]))
			editKeys()[rapid.SampledFrom(keys).Draw(t, "key")](e)
		}
		for len(e.earlier) > 0 {
			e.undo()
		}
		if e.Text() != text {
			t.Fatalf("%q, want %q", e.Text(), text)
		}
	})
}
