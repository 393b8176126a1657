package phrase

import (
	"strings"
	"unicode"
)

// Clean makes text safe for a terminal. It removes control characters (C0, C1, DEL), line
// separators, and the invisible characters that change the direction of text (Unicode "bidi"
// controls, see CVE-2021-42574). Tabs and line ends become blanks, and invalid UTF-8 becomes
// U+FFFD.
func Clean(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\t' || r == '\n':
			return ' '
		case r == '\ufffe' || r == '\uffff': // XML forbids them
			return unicode.ReplacementChar
		case unicode.IsControl(r), r == '\u2028', r == '\u2029',
			r >= '\u202a' && r <= '\u202e', r >= '\u2066' && r <= '\u2069', r == '\u200e', r == '\u200f', r == '\u061c':
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, "\ufffd"))
}

// Shorten cuts a text that is too long for a terminal.
func Shorten(s string) string { return Cut(s, 200) }

// Cut returns at most limit characters of a text, and "…" if it has more.
func Cut(s string, limit int) string {
	if r := []rune(s); len(r) > limit {
		return string(r[:limit]) + "…"
	}
	return s
}

// CutBytes is like Cut, with a limit in bytes. It leaves no part of a character.
func CutBytes(s string, limit int) string {
	if len(s) > limit {
		return strings.ToValidUTF8(s[:limit], "") + "…"
	}
	return s
}

// FirstLines returns the first n lines, and counts the rest.
func FirstLines(lines []string, n int) []string {
	if more := len(lines) - n; more > 0 {
		return append(lines[:n:n], "… and "+Counted(more, "more line"))
	}
	return lines
}
