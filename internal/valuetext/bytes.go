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

// Bytes and strings stand for themselves, with two escapes: bytes(hex:ff01) for binary data, and
// bytes(blue) for bytes that JSON would read as base64. An escape counts only around content that
// needs it, so that all other input stays literal. Content that looks like an escape needs one.

var escape = regexp.MustCompile(`bytes\([^()]+\)`)

// WithoutEscapes spells the bytes in a text as people write them in checks: as text, or else in
// hexadecimal. JSON stays valid.
func WithoutEscapes(text string) string {
	if !strings.Contains(text, "bytes(") {
		return text
	}
	isJSON := json.Valid([]byte(text))
	return escape.ReplaceAllStringFunc(text, func(word string) string {
		if !isJSON {
			return plainBytes(word)
		}
		inner, _ := unquote([]byte(`"` + word + `"`))
		if plain := plainBytes(inner); plain != inner {
			quoted := jsonOf(plain)
			return quoted[1 : len(quoted)-1]
		}
		return word
	})
}

func plainBytes(word string) string {
	content := parseBytes(word)
	if content == word || utf8.ValidString(content) {
		return content
	}
	return hex.EncodeToString([]byte(content))
}

// SameSpelling prepares a result and an expected text for a comparison. An escape in want means exactly its bytes.
func SameSpelling(got, want string) (string, string) {
	if WithoutEscapes(want) == want {
		return WithoutEscapes(got), want
	}
	return parseBytes(got), parseBytes(want)
}

func hasBytes(t reflect.Type) bool { return t.Elem() == reflect.TypeFor[byte]() }

func formatString(s string) string {
	if !utf8.ValidString(s) || parseBytes(s) != s {
		return hexEscape(s)
	}
	return s
}

func formatBytes(s string, at position) string {
	switch {
	case bytesNeedHex(s):
		return hexEscape(s)
	case at == inJSON && isBase64(s):
		return "bytes(" + s + ")"
	}
	return s
}

func parseBytes(word string) string {
	if s, ok := cutHexEscape(word); ok && bytesNeedHex(s) {
		return s
	}
	if s, ok := cutEscape(word, "bytes("); ok && isBase64(s) {
		return s
	}
	return word
}

func bytesNeedHex(s string) bool {
	invisible := func(r rune) bool { return unicode.IsControl(r) && !strings.ContainsRune("\t\n\r", r) }
	return !utf8.ValidString(s) || strings.ContainsFunc(s, invisible) || parseBytes(s) != s
}

func isBase64(s string) bool {
	_, err := base64.StdEncoding.DecodeString(s)
	return s != "" && err == nil
}

func hexEscape(s string) string { return fmt.Sprintf("bytes(hex:%x)", s) }

func cutHexEscape(word string) (string, bool) {
	digits, ok := cutEscape(word, "bytes(hex:")
	if !ok {
		return "", false
	}
	b, err := hex.DecodeString(digits)
	return string(b), err == nil
}

func cutEscape(word, prefix string) (string, bool) {
	rest, opened := strings.CutPrefix(word, prefix)
	content, closed := strings.CutSuffix(rest, ")")
	return content, opened && closed
}
