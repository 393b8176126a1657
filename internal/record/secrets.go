package record

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// minSecretLength keeps values such as "true" and "5432" from garbling every log.
const minSecretLength = 6

// Secrets masks secrets where a text has them as whole tokens. A nil *Secrets masks nothing.
//
// Checks must see the real text, or they could pass by mistake. Their messages then quote and
// shorten it. So Secrets also knows the escaped forms of a secret, and its parts next to a "…".
type Secrets struct {
	labels map[string]string   // such as "$TOKEN", by each form of a secret
	forms  map[string][]string // by their first minSecretLength bytes
	escape *regexp.Regexp      // matches what ends with a letter or digit, and yet precedes a token
}

// NewSecrets takes the names of secrets by their values, and returns nil if there are none. It skips
// a value that the suite's sources spell out, such as the name of a peer.
func NewSecrets(names map[string]string, sources [][]byte) *Secrets {
	if len(names) == 0 {
		return nil
	}
	s := &Secrets{
		labels: map[string]string{}, forms: map[string][]string{},
		escape: regexp.MustCompile(`(\\[a-z]|(\\x|\\u\w\w|%)\w\w|[\[;]\d*m|\B-[a-zA-Z])$`), // also a colour or a flag
	}
	suite := bytes.Join(slices.DeleteFunc(slices.Clone(sources), json.Valid), []byte("\n")) // files of secrets are JSON
	for _, value := range slices.Sorted(maps.Keys(names)) {
		label := "$" + names[value]
		s.add(label, label) // so that masking twice changes nothing
		// Output is recorded line by line, so each line of a value is a secret too.
		for _, line := range append(strings.FieldsFunc(value, func(r rune) bool { return r == '\n' || r == '\r' }), value) {
			if line = strings.TrimSpace(line); len(line) >= minSecretLength && !hasToken(string(suite), line) {
				s.add(label, slices.Concat(phrase.Each(escapedForms(line), escapedForms)...)...)
			}
		}
	}
	return s
}

func (s *Secrets) add(label string, forms ...string) {
	for _, form := range forms {
		if len(form) >= minSecretLength && s.labels[form] == "" {
			start := form[:minSecretLength]
			s.labels[form], s.forms[start] = label, append(s.forms[start], form)
		}
	}
}

// escapedForms returns a text as it is, and as it appears in Go, JSON, a command, a terminal and a URL.
func escapedForms(text string) []string {
	inGo := strconv.Quote(text)
	inGo = inGo[1 : len(inGo)-1]
	inJSON, _ := json.Marshal(text) // cannot fail for a string
	return []string{
		text, inGo, string(inJSON[1 : len(inJSON)-1]), strings.ReplaceAll(inGo, "$", `\$`),
		phrase.Clean(text), url.PathEscape(text), url.QueryEscape(text),
	}
}

// Mask replaces each secret by its variable.
func (s *Secrets) Mask(text string) string { return s.replace(text, "") }

// MaskForKind replaces each secret by a number, because the kind of a failure leaves numbers out.
func (s *Secrets) MaskForKind(text string) string { return s.replace(text, "0") }

func (s *Secrets) replace(text, with string) string {
	if s == nil {
		return text
	}
	var out strings.Builder
	copied := 0
	for at := 0; at+minSecretLength <= len(text); at = max(at+1, copied) {
		if length, label := s.longestAt(text, at); length >= minSecretLength {
			out.WriteString(text[copied:at] + cmp.Or(with, label))
			copied = at + length
		}
	}
	return out.String() + text[copied:]
}

// longestAt returns the length and the label of the longest secret that begins at text[at].
func (s *Secrets) longestAt(text string, at int) (length int, label string) {
	const longestEscape = len(`\u001b`)
	start := text[at : at+minSecretLength]
	forms := s.forms[start]
	if strings.HasSuffix(text[:at], "…") {
		forms = slices.Sorted(maps.Keys(s.labels))
	}
	if len(forms) == 0 || insideToken(text, at) && !s.escape.MatchString(text[max(0, at-longestEscape):at]) {
		return 0, ""
	}
	for _, form := range forms {
		rest := form[max(0, strings.Index(form, start)):] // all of it, except after a "…"
		n := 0
		for n < len(rest) && at+n < len(text) && rest[n] == text[at+n] {
			n++
		}
		n = len(strings.ToValidUTF8(rest[:n], ""))
		isCut := strings.HasPrefix(strings.TrimPrefix(text[at+n:], "\n"), "…")
		if n > length && (isCut || n == len(rest) && !insideToken(text, at+n)) {
			length, label = n, s.labels[form]
		}
	}
	return length, label
}

// insideToken reports whether there are letters or digits on both sides of a position.
func insideToken(text string, at int) bool {
	isPlain := func(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' }
	return 0 < at && at < len(text) && isPlain(text[at-1]) && isPlain(text[at])
}

func hasToken(text, token string) bool {
	for at := range text {
		if strings.HasPrefix(text[at:], token) && !insideToken(text, at) && !insideToken(text, at+len(token)) {
			return true
		}
	}
	return false
}
