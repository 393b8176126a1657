//go:build !wasip1

package term

import (
	"strings"
	"unicode/utf8"

	prompt "github.com/c-bata/go-prompt"
	runewidth "github.com/mattn/go-runewidth"
)

// editor is the text that the user is typing, with its cursor and its undo history.
type editor struct {
	*prompt.Buffer
	cut     string             // the text that Ctrl-Y inserts
	earlier []*prompt.Document // the texts that undo (Ctrl-_) restores, oldest first
	typing  bool               // whether the last change was typing, which undo removes word by word
}

// set replaces the text with before and after, and puts the cursor between them. It adds no undo
// step.
func (e *editor) set(before, after string) {
	e.Buffer = prompt.NewBuffer()
	e.InsertText(before, false, true)
	e.InsertText(after, false, false)
}

// restore sets an earlier text and cursor.
func (e *editor) restore(d *prompt.Document) { e.set(d.TextBeforeCursor(), d.TextAfterCursor()) }

// replace inserts text at the cursor. It first deletes the string before on the left of the cursor,
// and the string after on its right.
func (e *editor) replace(before, after, text string) {
	if before+after+text == "" {
		return
	}
	typed := before+after == ""
	// Begin a new undo step, unless the user is only typing on within a word.
	if !typed || !e.typing || strings.HasPrefix(text, " ") {
		e.earlier = append(e.earlier, e.Document())
	}
	e.typing = typed
	e.DeleteBeforeCursor(utf8.RuneCountInString(before))
	e.Delete(utf8.RuneCountInString(after))
	e.InsertText(text, false, true)
}

func (e *editor) insert(text string) { e.replace("", "", text) }

func (e *editor) reset(text string) {
	e.replace(e.Document().TextBeforeCursor(), e.Document().TextAfterCursor(), text)
}

func (e *editor) undo() {
	if n := len(e.earlier); n > 0 {
		e.restore(e.earlier[n-1])
		e.earlier, e.typing = e.earlier[:n-1], false
	}
}

// textSelector returns a part of the text that begins or ends at the cursor.
type textSelector func(*prompt.Document) string

// cutLeft returns a key action that cuts the selected text before the cursor. cutRight, goLeft and
// goRight are similar.
func cutLeft(p textSelector) func(*editor)  { return func(e *editor) { e.kill(p(e.Document()), "") } }
func cutRight(p textSelector) func(*editor) { return func(e *editor) { e.kill("", p(e.Document())) } }

func goLeft(over textSelector) func(*editor) {
	return func(e *editor) {
		before := e.Document().TextBeforeCursor()
		text := over(e.Document())
		e.set(strings.TrimSuffix(before, text), text+e.Document().TextAfterCursor())
	}
}

func goRight(over textSelector) func(*editor) {
	return func(e *editor) {
		text := over(e.Document())
		e.set(e.Document().TextBeforeCursor()+text, strings.TrimPrefix(e.Document().TextAfterCursor(), text))
	}
}

// editKeys returns the keys that change the text or move the cursor.
func editKeys() map[prompt.Key]func(*editor) {
	left, right := goLeft(charLeft), goRight(charRight)
	home, end := goLeft((*prompt.Document).CurrentLineBeforeCursor), goRight((*prompt.Document).CurrentLineAfterCursor)
	backspace := func(e *editor) { e.replace(charLeft(e.Document()), "", "") }
	del := func(e *editor) { e.replace("", charRight(e.Document()), "") }
	return map[prompt.Key]func(*editor){
		prompt.Left: left, prompt.ControlB: left,
		prompt.Right: right, prompt.ControlF: right,
		prompt.Home: home, prompt.ControlA: home,
		prompt.End: end, prompt.ControlE: end,
		prompt.Backspace: backspace, prompt.ControlH: backspace,
		prompt.Delete: del, prompt.ControlD: del,
		prompt.ControlLeft: goLeft(wordLeft), prompt.ControlRight: goRight(wordRight),
		prompt.ControlDelete:     cutRight(wordRight),
		altBackspace:             cutLeft(wordLeft),
		prompt.ControlW:          cutLeft(argumentLeft),
		prompt.ControlU:          cutLeft((*prompt.Document).TextBeforeCursor),
		prompt.ControlK:          cutRight((*prompt.Document).TextAfterCursor),
		prompt.ControlY:          func(e *editor) { e.insert(e.cut) },
		prompt.ControlUnderscore: (*editor).undo,
	}
}

// Words end at blanks and punctuation. Arguments end only at blanks.
const (
	blanks = " \n"
	marks  = blanks + "!\"#$%&'()*+,-./:;<=>?@[\\]^_`{|}~"
)

func wordLeft(d *prompt.Document) string {
	return d.GetWordBeforeCursorUntilSeparatorIgnoreNextToCursor(marks)
}

func wordRight(d *prompt.Document) string {
	return d.GetWordAfterCursorUntilSeparatorIgnoreNextToCursor(marks)
}

func argumentLeft(d *prompt.Document) string {
	return d.GetWordBeforeCursorUntilSeparatorIgnoreNextToCursor(blanks)
}

// isCombining reports whether a character, such as an accent, combines with the character before
// it.
func isCombining(r rune) bool { return r != '\n' && runewidth.RuneWidth(r) == 0 }

// charLeft returns the character before the cursor, with its accents.
func charLeft(d *prompt.Document) string {
	text := d.TextBeforeCursor()
	base := strings.TrimRightFunc(text, isCombining)
	_, n := utf8.DecodeLastRuneInString(base)
	return text[len(base)-n:]
}

// charRight returns the character after the cursor, with its accents.
func charRight(d *prompt.Document) string {
	text := d.TextAfterCursor()
	_, n := utf8.DecodeRuneInString(text)
	return text[:len(text)-len(strings.TrimLeftFunc(text[n:], isCombining))]
}

// kill cuts text on one side of the cursor. Ctrl-Y inserts it again.
func (e *editor) kill(before, after string) {
	if before+after != "" {
		e.cut = before + after
		e.replace(before, after, "")
	}
}
