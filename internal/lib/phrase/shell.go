package phrase

import (
	"strings"
)

// unquoted lists the characters that need no quotes in a shell, besides ASCII letters and digits.
const unquoted = "_./:=,@%+-"

// ShellWords joins words for a POSIX shell, with quotes where necessary.
func ShellWords(words ...string) string {
	special := func(r rune) bool {
		return !(r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune(unquoted, r))
	}
	out := make([]string, len(words))
	for i, w := range words {
		if out[i] = w; w == "" || strings.ContainsFunc(w, special) {
			out[i] = "'" + strings.ReplaceAll(w, "'", `'\''`) + "'"
		}
	}
	return strings.Join(out, " ")
}

// Operand returns the path of a file in a form that no program takes for a flag.
func Operand(path string) string {
	if strings.HasPrefix(path, "-") {
		return "./" + path
	}
	return path
}
