package program

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// These are the methods of requests without a body, and with one.
var (
	withoutBody = []string{http.MethodGet, http.MethodHead, http.MethodDelete, http.MethodOptions}
	withBody    = []string{http.MethodPut, http.MethodPost, http.MethodPatch}
)

// IsRequest reports whether the line is an HTTP request: METHOD URL [BODY…].
func (l Line) IsRequest() bool {
	return len(l) > 0 && (slices.Contains(withoutBody, l[0]) || slices.Contains(withBody, l[0]))
}

// CheckRequest returns an error if a request has no valid URL.
func (l Line) CheckRequest() error {
	text := ""
	if len(l) > 1 {
		text, _ = words.Expand(l[1], func(string) (string, error) { return "1", nil })
	}
	if u, err := url.Parse(text); err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("%s needs a URL such as http://localhost:8080/health", l[0])
	}
	return nil
}

// escaping returns the variables of a command. Its arguments pass through escape.
type escaping func(escape func(string) string) words.Vars

// newRequest returns the request for a line. rest follows at the end of the line: in the body, or in
// the URL if the request has no body.
func newRequest(ctx context.Context, l Line, vars escaping, rest []string) (*http.Request, error) {
	path, query, hasQuery := strings.Cut(l[1], "?")
	target, wrongPath := words.Expand(path, vars(url.PathEscape))
	query, wrongQuery := words.Expand(query, vars(url.QueryEscape))
	body, wrongBody := l[2:].bind(vars(verbatim))
	if err := cmp.Or(wrongPath, wrongQuery, wrongBody); err != nil {
		return nil, err
	}
	switch {
	case len(rest) == 0:
	case len(body) > 0 || slices.Contains(withBody, l[0]):
		body = append(body, rest...)
	case hasQuery:
		query += url.QueryEscape(strings.Join(rest, " "))
	default:
		target = strings.TrimSuffix(target, "/") + "/" + strings.Join(command.Each(rest, url.PathEscape), "/")
	}
	if hasQuery {
		target += "?" + query
	}
	text := strings.Join(body, " ")
	r, err := http.NewRequestWithContext(ctx, l[0], target, strings.NewReader(text))
	if err == nil && isJSON(text) {
		r.Header.Set("Content-Type", "application/json")
	}
	return r, err
}

// isJSON reports whether a text is an object or a list.
func isJSON(text string) bool {
	text = strings.TrimSpace(text)
	return (strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[")) && json.Valid([]byte(text))
}

// request sends a request from a machine, and returns the body of the answer.
func request(ctx context.Context, m crew.Machine, l Line, vars escaping, rest []string) (any, error) {
	r, err := newRequest(ctx, l, vars, rest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", crew.ErrNotRun, err)
	}
	redirected := false
	client := &http.Client{
		// Each request has its own connection, so that none has seen an earlier fault.
		Transport: &http.Transport{DisableKeepAlives: true, DialContext: func(ctx context.Context, _, addr string) (net.Conn, error) {
			return m.Dial(ctx, addr)
		}},
		CheckRedirect: func(_ *http.Request, before []*http.Request) error {
			if redirected = true; len(before) >= 10 {
				return errors.New("stopped after 10 redirects")
			}
			return nil
		},
	}
	answer, err := client.Do(r)
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" && !redirected {
		return nil, app.NoEffect(err)
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Body.Close() }()
	body := &limited{most: maxOutput}
	_, err = io.Copy(body, answer.Body)
	switch text := body.String(); {
	case answer.StatusCode >= http.StatusBadRequest:
		return nil, errors.New(strings.TrimSuffix(command.Clean(answer.Status)+": "+body.shortened(), ": "))
	case err != nil:
		return nil, fmt.Errorf("read the answer: %w", err)
	case isJSON(text):
		return json.RawMessage(text), nil
	default:
		return text, nil
	}
}
