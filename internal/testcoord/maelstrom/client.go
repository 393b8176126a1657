package maelstrom

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// Client sends requests to Maelstrom nodes, one at a time, over a Wire, which carries all messages.
type Client struct {
	wire     *Wire
	name     string
	last     int          // the ID of the latest request
	answers  chan Message // to the latest request, or late ones to requests before
	answered origin       // of the latest answer
	forInit  bool         // it sends "init", which a restarted node gets before other requests
	exchange Exchange     // of the latest request
}

// Exchange has the positions of a request and its answer among all messages of the wire. Answer is 0
// if none has come.
type Exchange struct{ Request, Answer int }

// Exchange returns the positions of the messages of the latest Call.
func (c *Client) Exchange() Exchange { return c.exchange }

// Client returns a new client. Close it after use.
func (w *Wire) Client() *Client {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := &Client{wire: w, answers: make(chan Message, 64)}
	for c.name == "" || slices.Contains(w.Nodes, c.name) {
		c.name = fmt.Sprint("c", w.opened)
		w.opened++
	}
	w.clients[c.name] = c
	return c
}

// Close ends the client. Later answers to it are ignored.
func (c *Client) Close() {
	c.wire.mu.Lock()
	defer c.wire.mu.Unlock()
	delete(c.wire.clients, c.name)
}

// put adds an answer. The wire's lock is held.
func (c *Client) put(m Message) {
	select {
	case c.answers <- m:
	default:
		c.wire.WarnOnce("%s is flooding a client with replies", m.Src)
	}
}

// Call sends a request to a node, and returns the answer. If the node refuses the request, or does not
// answer before ctx ends, the error is an Error.
func (c *Client) Call(ctx context.Context, node string, request Body) (Answer, error) {
	c.last++
	body := maps.Clone(request)
	body["msg_id"] = c.last
	c.wire.mu.Lock()
	// Remember the request, so that it can be sent again if the node restarts.
	if request["type"] == "topology" {
		c.wire.topologies[node] = body
	}
	c.exchange = Exchange{Request: c.wire.sent + 1}
	c.wire.send(Message{Src: c.name, Dest: node, Body: json.RawMessage(JSON(body)), fromInit: c.forInit})
	c.wire.mu.Unlock()
	for {
		select {
		case m := <-c.answers:
			var a Answer
			_ = json.Unmarshal(m.Body, &a) // parseMessage has checked that it is an object
			c.wire.repairAnswer(m.Src, a)
			switch id := a["in_reply_to"]; {
			case string(id) == strconv.Itoa(c.last):
				c.answered, c.exchange.Answer = m.origin, m.ID
				return c.accept(a, request)
			case c.wire.blames() && !c.hasSent(id):
				c.wire.Blame(m.origin.node, m.origin.line, errWrongID)
			case id == nil:
				c.wire.WarnOnce(`%s answered %s without the field "in_reply_to", which must match the "msg_id" of the request`, m.Src, request["type"])
			case !isInteger(id):
				c.wire.WarnOnce("%s answered %s with %v", m.Src, request["type"], SuchAs(`a non-integer "in_reply_to"`, excerpt(id)))
			}
		case <-ctx.Done():
			return nil, &Error{timeout, "no answer in time"}
		}
	}
}

// hasSent reports whether id is that of a request of this client.
func (c *Client) hasSent(id json.RawMessage) bool {
	n, err := strconv.Atoi(string(id))
	return err == nil && n >= 1 && n <= c.last
}

// accept checks the latest answer, and blames its node if it is malformed.
func (c *Client) accept(a Answer, request Body) (Answer, error) {
	a, err := a.check(request)
	if _, refused := errors.AsType[*Error](err); refused || !c.wire.blames() {
		return a, err
	}
	if err == nil && request["type"] == "read" && len(a) == 0 { // it would look like lost data
		err = errEmptyRead
	}
	if err != nil {
		c.wire.Blame(c.answered.node, c.answered.line, err)
	}
	return a, err
}

// check checks the fields that every answer has, and returns the others.
func (a Answer) check(request Body) (Answer, error) {
	kind := unquote(a["type"])
	if kind == "" {
		if err := checkCase(a, "type"); err != nil {
			return nil, fmt.Errorf("the answer %w", err)
		}
		return nil, fmt.Errorf(`the answer needs the field "type" with the text "%s_ok"`, request["type"])
	}
	if kind == "error" {
		return nil, a.refusal()
	}
	if want := fmt.Sprint(request["type"], "_ok"); kind != want {
		return nil, fmt.Errorf("the answer has the type %q, not %q", kind, want)
	}
	if id := a["msg_id"]; id != nil && !isInteger(id) && kind != "init_ok" { // Maelstrom does not check init_ok
		return nil, SuchAs(`the answer has a "msg_id" that is no integer`, excerpt(id))
	}
	for _, field := range []string{"type", "msg_id", "in_reply_to"} {
		delete(a, field)
	}
	return a, nil
}

// refusal returns the error in an answer. As in Maelstrom, only its code must be right.
func (a Answer) refusal() error {
	code, err := strconv.Atoi(string(a["code"]))
	if err != nil || code < 0 {
		return SuchAs("the answer is an error without a valid code and text", JSON(a))
	}
	refused := &Error{Code: code}
	if json.Unmarshal(a["text"], &refused.Text) != nil {
		refused.Text = string(a["text"])
	}
	return refused
}
