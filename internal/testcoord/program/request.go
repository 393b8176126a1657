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
	"sync"
	"unicode"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/testcoord/crew"
	"peerlab.example/peerlab/internal/testcoord/words"
)

// This file sends the HTTP requests of a suite, such as "command get key = GET
// http://localhost:8080/kv/$key". To bind a template is to fill in its variables. In this file,
// rest is the list of arguments for which the template has no placeholder.

// escapedVars returns the variables of a command, with escape applied to the command's arguments.
type escapedVars func(escape func(string) string) words.Vars

// newRequest returns the request for an action. rest follows at the end of its line: in the body, or in
// the URL if the request has no body.
func newRequest(ctx context.Context, a Action, vars escapedVars, rest []string) (*http.Request, error) {
	method, urlTemplate, bodyTemplate := a.Line[0], a.Line[1], a.Line[2:]
	var inURL []string
	if len(bodyTemplate) == 0 && !slices.Contains(withBody, method) {
		inURL, rest = rest, nil
	}
	target, errURL := bindURL(urlTemplate, vars, inURL)
	body, errBody := bindBody(bodyTemplate, vars, rest)
	if err := cmp.Or(errURL, errBody); err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	for _, header := range a.Headers {
		if err := addHeader(r, header, vars(verbatim)); err != nil {
			return nil, err
		}
	}
	if isJSON(body) && r.Header.Values("Content-Type") == nil {
		r.Header.Set("Content-Type", "application/json")
	}
	return r, nil
}

// bindURL returns a URL with its variables, and with further arguments at its end.
func bindURL(text string, vars escapedVars, rest []string) (string, error) {
	_, fragment, _ := strings.Cut(text, "#")
	fragmentHasVariable := words.BeforeVariables(fragment) != fragment
	if len(rest) > 0 || fragmentHasVariable {
		text = strings.ReplaceAll(text, "#", "%23") // otherwise nothing after it would be sent
	}
	path, query, hasQuery := strings.Cut(text, "?")
	target, errPath := words.Expand(path, vars(url.PathEscape))
	query, errQuery := words.Expand(query, vars(url.QueryEscape))
	segments := strings.Join(phrase.Each(rest, url.PathEscape), "/")
	switch {
	case hasQuery:
		target += "?" + query + url.QueryEscape(strings.Join(rest, " "))
	case len(rest) == 0, strings.HasSuffix(path, "%23"):
		target += segments
	default:
		target = strings.TrimSuffix(target, "/") + "/" + segments
	}
	return target, cmp.Or(errPath, errQuery)
}

// addHeader adds "Name: value" to a request.
func addHeader(r *http.Request, header string, vars words.Vars) error {
	name, value, _ := strings.Cut(header, ":") // ReadRequest has checked the name
	value, err := words.Expand(strings.TrimSpace(value), vars)
	switch {
	case err != nil:
		return err
	case strings.ContainsFunc(value, func(r rune) bool { return r != '\t' && unicode.IsControl(r) }):
		return fmt.Errorf("the header %s cannot have a line end or a control character", name)
	case strings.EqualFold(name, "Host"):
		r.Host = value
	default:
		r.Header.Add(name, value)
	}
	return nil
}

// isJSON reports whether a text is an object or a list.
func isJSON(text string) bool {
	text = strings.TrimSpace(text)
	return (strings.HasPrefix(text, "{") || strings.HasPrefix(text, "[")) && json.Valid([]byte(text))
}

// request sends a request from a machine, and returns the body of the answer.
func request(ctx context.Context, m crew.Machine, a Action, vars escapedVars, rest []string) (any, error) {
	r, err := newRequest(ctx, a, vars, rest)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", crew.ErrNotRun, err)
	}
	var conns connections
	result, err := send(r, func(ctx context.Context, _, addr string) (net.Conn, error) {
		return conns.add(m.Dial(ctx, addr))
	})
	// A body without a length ends with its connection, so a part of it looks like the whole.
	if cut := conns.cutError(); cut != nil {
		return nil, cut
	}
	return result, err
}

// connections has the connections of one request: the first one, and one for each redirect.
type connections struct {
	mu  sync.Mutex
	all []net.Conn // guarded by mu
}

// add notes the result of a dial, and returns it.
func (c *connections) add(conn net.Conn, err error) (net.Conn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil {
		c.all = append(c.all, conn)
	}
	return conn, err
}

// cutError returns an error if a fault has cut one of the connections.
func (c *connections) cutError() (err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.all {
		err = cmp.Or(err, crew.CutError(conn))
	}
	return err
}

// send sends a request over new connections, and returns the body of the answer.
func send(r *http.Request, dial func(ctx context.Context, network, addr string) (net.Conn, error)) (any, error) {
	redirected := false
	client := &http.Client{
		// Each request has its own connection, so that none has seen an earlier fault.
		Transport: &http.Transport{DisableKeepAlives: true, DialContext: dial},
		CheckRedirect: func(_ *http.Request, before []*http.Request) error {
			redirected = true
			if len(before) >= 10 {
				return errors.New("stopped after 10 redirects")
			}
			return nil
		},
	}
	answer, err := client.Do(r)
	// If the first connection failed, the server has seen nothing, so the request certainly had no
	// effect.
	if failed, ok := errors.AsType[*net.OpError](err); ok && failed.Op == "dial" && !redirected {
		return nil, app.NoEffect(err)
	}
	if err != nil {
		return nil, err
	}
	defer func() { _ = answer.Body.Close() }()
	body := &limitedOutput{maxBytes: maxOutput}
	_, err = io.Copy(body, answer.Body)
	switch text := body.String(); {
	case answer.StatusCode >= http.StatusBadRequest:
		text = strings.TrimSuffix(phrase.Clean(answer.Status)+": "+body.shortened(), ": ")
		return nil, &crew.StatusError{Status: answer.StatusCode, Text: text}
	case err != nil:
		return nil, fmt.Errorf("read the answer: %w", err)
	case isJSON(text):
		return json.RawMessage(text), nil
	default:
		return body.result(), nil
	}
}
