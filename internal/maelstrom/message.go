package maelstrom

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"
)

// Message is a message between nodes, clients and services. On the wire, it is a line of JSON.
type Message struct {
	ID   int             `json:"id"`
	Src  string          `json:"src"`
	Dest string          `json:"dest"`
	Body json.RawMessage `json:"body"`
	// Duplicate is set for the further copies that a fault makes.
	Duplicate bool `json:"-"`

	header header    // of the body, if a node has written the message
	due    time.Time // when a delayed message arrives
}

// Body is the content of a request.
type Body map[string]any

// Answer is the body of an answer. The values are JSON.
type Answer map[string]json.RawMessage

// header has the fields that every body may have.
type header struct {
	Type      string `json:"type"`
	MsgID     *int   `json:"msg_id"`
	InReplyTo *int   `json:"in_reply_to"`
}

// Error is the answer of a node or service that refuses a request.
type Error struct {
	Code int    `json:"code"`
	Text string `json:"text"`
}

// The codes of errors that this package uses.
const (
	timeout            = 0
	notSupported       = 10
	KeyDoesNotExist    = 20
	preconditionFailed = 22
)

func (e *Error) Error() string { return fmt.Sprintf("error %d: %s", e.Code, e.Text) }

// Definite reports whether the request certainly had no effect, and never will.
func (e *Error) Definite() bool {
	return slices.Contains([]int{1, 10, 11, 12, 14, 20, 21, 22, 30}, e.Code)
}

// Text returns a value as JSON without spaces. Equal values have equal texts, whatever the order of
// their fields and the form of their numbers.
func Text(value json.RawMessage) string {
	d := json.NewDecoder(bytes.NewReader(value))
	d.UseNumber() // long numbers would lose their last digits
	var v any
	if d.Decode(&v) != nil {
		return string(value)
	}
	if n, ok := v.(json.Number); ok {
		if f, err := n.Float64(); err == nil && f == float64(int32(f)) {
			return strconv.Itoa(int(f)) // 5.0 is 5
		}
	}
	return JSON(v)
}

// JSON returns a value as JSON. It does not change characters such as <.
func JSON(v any) string {
	var out bytes.Buffer
	e := json.NewEncoder(&out)
	e.SetEscapeHTML(false)
	if err := e.Encode(v); err != nil {
		panic(err) // only for values that JSON cannot have
	}
	return string(bytes.TrimSpace(out.Bytes()))
}

// read parses a line that a node has written.
func read(line []byte) (m Message, err error) {
	if err = json.Unmarshal(line, &m); err == nil {
		err = json.Unmarshal(m.Body, &m.header)
	}
	var wrong *json.UnmarshalTypeError
	switch {
	case errors.As(err, &wrong) && wrong.Field != "":
		return m, fmt.Errorf("the field %q must be of type %s, not %s", wrong.Field, wrong.Type, wrong.Value)
	case err != nil:
		return m, errors.New("it is not a line of JSON; write logs to stderr")
	case m.Dest == "":
		return m, errors.New(`it has no field "dest"`)
	case m.header.Type == "":
		return m, errors.New(`its body has no field "type"`)
	}
	return m, nil
}
