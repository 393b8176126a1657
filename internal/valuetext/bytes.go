package valuetext

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A value has two texts. People see the "shown" text, which can be ambiguous: ff01 is a word, and
// also two binary bytes. The "exact" text can be parsed back, because it escapes bytes:
//
//   - bytes(hex:ff01) is for binary data.
//   - bytes(blue) is for the four bytes of "blue" inside JSON. That word happens to be valid base64,
//     so a []byte field would otherwise decode it.
//
// Input is read as an escape only if its content needs one, so bytes(hex:41) and bytes(a b) are
// plain text: 41 is printable, and "a b" is not base64. A string that happens to look like a valid
// escape is itself escaped.

var escape = regexp.MustCompile(`bytes\([^()]+\)`)

// WithoutEscapes replaces each escape in an exact text with the shown text of its bytes. If text is
// JSON, so is the result.
func WithoutEscapes(text string) string {
	if !strings.Contains(text, "bytes(") {
		return text
	}
	isJSON := json.Valid([]byte(text))
	return escape.ReplaceAllStringFunc(text, func(word string) string {
		if !isJSON {
			return showBytes(Unescape(word))
		}
		// The word is a part of a JSON string. Decode it, and encode its replacement without the
		// outer quotes.
		inner, _ := unquote([]byte(`"` + word + `"`))
		if plain := showBytes(Unescape(inner)); plain != inner {
			quoted := ExactJSON(plain)
			return quoted[1 : len(quoted)-1]
		}
		return word
	})
}

// showBytes returns the shown text of bytes.
func showBytes(content string) string {
	if utf8.ValidString(content) {
		return content
	}
	return hex.EncodeToString([]byte(content))
}

// hasBytes reports whether the elements of a slice or an array are bytes.
func hasBytes(t reflect.Type) bool { return t.Elem() == reflect.TypeFor[byte]() }

// convertString returns s, or its shown and exact texts if they differ.
func (c *converter) convertString(s string) any {
	if !utf8.ValidString(s) || isEscape(s) {
		return c.either(s, fmt.Sprintf("bytes(hex:%x)", s))
	}
	return s
}

// convertBytes is like convertString, for a slice of bytes. at says whether it appears inside JSON.
func (c *converter) convertBytes(s string, at textPosition) any {
	switch {
	case NeedsEscape(s):
		return c.either(showBytes(s), fmt.Sprintf("bytes(hex:%x)", s))
	case at == inJSON && isBase64(s):
		return c.either(s, "bytes("+s+")")
	}
	return s
}

// Unescape returns the bytes that an escape stands for. Any other word stands for itself.
func Unescape(word string) string {
	inner, opened := strings.CutPrefix(word, "bytes(")
	inner, closed := strings.CutSuffix(inner, ")")
	if !opened || !closed {
		return word
	}
	digits, isHex := strings.CutPrefix(inner, "hex:")
	if b, err := hex.DecodeString(digits); isHex && err == nil && NeedsEscape(string(b)) {
		return string(b)
	}
	if isBase64(inner) {
		return inner
	}
	return word
}

// NeedsEscape reports whether a command line cannot carry a string as it is.
func NeedsEscape(s string) bool {
	invisible := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\n\r", r) }
	return !utf8.ValidString(s) || strings.ContainsFunc(s, invisible) || isEscape(s)
}

// isEscape reports whether s is a valid escape. Unescape and NeedsEscape call each other through
// it, each time with a shorter string.
func isEscape(s string) bool { return Unescape(s) != s }

func isBase64(s string) bool {
	_, err := base64.StdEncoding.DecodeString(s)
	return s != "" && err == nil
}
