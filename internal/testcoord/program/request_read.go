package program

import (
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// These are the methods of requests that usually have no body, and of those with one.
var (
	withoutBody = []string{http.MethodGet, http.MethodHead, http.MethodDelete, http.MethodOptions}
	withBody    = []string{http.MethodPut, http.MethodPost, http.MethodPatch}
)

var (
	option = regexp.MustCompile(`^--?[A-Za-z]`)
	// usualHeader matches the start of a header that people often send.
	usualHeader = regexp.MustCompile(`(?i)^(accept|authorization|content-type|cookie|x-[-\w]+):`)
	header      = regexp.MustCompile("^[-\\w!#%&'*+.^`|~]+:")
)

// IsRequest reports whether the line is an HTTP request: METHOD URL [BODY…].
func (l Line) IsRequest() bool {
	return len(l) > 0 && (slices.Contains(withoutBody, l[0]) || slices.Contains(withBody, l[0]))
}

// ReadRequest parses METHOD URL [-H "Name: value"]… [BODY]. Headers may also follow the body.
func ReadRequest(l words.Line) (a Action, err error) {
	method, target := l.First(), l.After(1).First()
	if u, err := url.Parse(withSampleValues(target)); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return a, words.ErrorAt(l.Col(1), "", "missing URL after %s; example: %[1]s http://localhost:8080/health", method)
	}
	var body []command.Word
	for i := 2; i < len(l.Words); i++ {
		if !l.Is(i, "-H") && !l.Is(i, "--header") {
			body = append(body, l.Words[i])
			continue
		}
		i++
		text := l.After(i).First()
		if !header.MatchString(text) || strings.HasSuffix(text, ":") && !l.Words[i].Quoted {
			return a, words.ErrorAt(l.Col(i), "", `invalid header; quote it and use a literal name, as in -H "Name: value"`)
		}
		a.Headers = append(a.Headers, text)
	}
	a.Line = append(Line{method, target}, phrase.Each(body, func(w command.Word) string { return w.Text })...)
	return a, checkBody(method+" "+l.Words[1].Raw, body)
}

// checkBody returns an error for an unquoted word that was probably not meant as part of the body,
// such as a header without -H, or a flag of curl. start has the method and the URL, for the
// message.
func checkBody(start string, body []command.Word) error {
	if len(body) == 0 {
		return nil
	}
	method, _, _ := strings.Cut(start, " ")
	looksLikeJSON := strings.HasPrefix(body[0].Raw, "{") || strings.HasPrefix(body[0].Raw, "[")
	takesText := looksLikeJSON || method == http.MethodDelete || slices.Contains(withBody, method)
	for i, w := range body {
		switch {
		case w.Quoted:
		case usualHeader.MatchString(w.Text) && (i == 0 || body[i-1].Quoted):
			name, _, _ := strings.Cut(w.Text, ":")
			return words.ErrorAt(w.Col, "", `this argument would be sent as the body; for a header, write: %s -H "%s: value"`, start, name)
		case option.MatchString(w.Text) && (i == 0 || body[i-1].Quoted || looksLikeJSON):
			return words.ErrorAt(w.Col, "", `unknown request option %s; write: %s -H "Name: value" "BODY"`, w.Raw, start)
		case slices.Contains([]string{"|", "&&", "||"}, w.Text) && (i == 0 || body[i-1].Quoted):
			return words.ErrorAt(w.Col, "", "unexpected %s in an HTTP request; to check the response, write: expect alice output ~ /ok/", w.Text)
		case !takesText && !w.Open:
			return words.ErrorAt(w.Col, "", `%q would be sent as the body of a %s request; remove it, or write: %s "%[1]s"`,
				w.Text, method, start)
		}
	}
	return nil
}
