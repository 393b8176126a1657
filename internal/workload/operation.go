package workload

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/maelstrom"
	"peerlab.example/peerlab/internal/maelstrom/txn"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// Outcome is what a client knows about its request.
type Outcome = txn.Outcome

// The outcomes.
const (
	OK      = txn.OK
	Failed  = txn.Failed
	Unknown = txn.Unknown
)

// Operation is a request and its answer.
type Operation struct {
	Node    string
	Request maelstrom.Body
	Answer  maelstrom.Answer
	Outcome Outcome
	Err     error
	// Start and End are times of the run.
	Start, End time.Duration

	field    string // the only field of a right answer, or "" if it has none
	value    any    // points to the value of this field; see got
	process  int
	line     string           // the command, if the request is one
	result   string           // what the command returned
	from, to int              // order the starts and ends of all operations
	recorded record.Operation // as the record of the run has it
}

type fields = maelstrom.Body

// ask returns an operation with a request. A right answer has no fields.
func ask(what string, request fields) *Operation {
	o := &Operation{Request: fields{"type": what}}
	maps.Copy(o.Request, request)
	return o
}

// askFor returns an operation whose answer must have one field with a value of type T.
func askFor[T any](field, what string, request fields) *Operation {
	o := ask(what, request)
	o.field, o.value = field, new(T)
	return o
}

// got returns the value in the answer. It returns false if there is no right answer, or if it has no
// value of type T.
func got[T any](o *Operation) (value T, ok bool) {
	v, ok := o.value.(*T)
	if !ok || o.Outcome != OK {
		return value, false
	}
	return *v, true
}

// Type returns the type of the request.
func (o *Operation) Type() string { return o.Request["type"].(string) }

// Record returns the operation as if it were a command of a suite.
func (o *Operation) Record() record.Operation {
	r := record.Operation{Peer: o.Node, Line: maelstrom.JSON(o.Request), Start: o.Start, End: o.End}
	if o.Err != nil {
		r.Err = o.Err.Error()
	} else if len(o.Answer) > 0 {
		answer := maelstrom.JSON(o.Answer)
		r.Result = &answer
	}
	return r
}

// client sends requests to one node.
type client struct {
	*run
	thread  int
	process int // changes after each request with an unknown outcome
	node    string
	conn    *maelstrom.Client
	offsets offsets // of the workload kafka: the next offset of each key
}

// do runs an operation, and adds it to the history.
func (c *client) do(o *Operation) {
	o.Node, o.process = c.node, c.process
	c.add(o, func() { c.load.perform(c, o) })
	o.recorded = o.Record()
	o.recorded.Workload, o.recorded.NoEffect = c.Line, o.Outcome == Failed
	c.done(o.recorded)
	if o.Outcome == Unknown {
		c.renew()
	}
}

// renew replaces the client by a new one, because an answer to the old one may still come.
func (c *client) renew() {
	c.run.mu.Lock()
	c.process = c.processes
	c.processes++
	c.run.mu.Unlock()
	c.conn.Close()
	c.conn, c.offsets = c.wire.Client(), offsets{}
}

// patience is how long clients wait for an answer.
const patience = 5 * time.Second

// call sends the request of an operation to the client's node.
func (c *client) call(o *Operation) {
	limit := patience
	if c.Name == "lin-kv" {
		limit = max(time.Second, 10*c.Latency)
	}
	ctx, stop := context.WithTimeout(context.Background(), limit)
	defer stop()
	o.Answer, o.Err = c.conn.Call(ctx, c.node, o.Request)
	if refused, ok := o.Err.(*maelstrom.Error); ok { //nolint:errorlint // Call does not wrap it
		o.Outcome = c.refused(o, refused)
		return
	}
	o.Outcome = OK
	if o.Err == nil {
		o.Err = o.checkFields()
	}
	if o.Err != nil {
		c.reject(o, o.Err, "%s: %v. Maelstrom refuses this")
	} else if o.value != nil && !c.decode(o) {
		c.reject(o, fmt.Errorf("the field %q of %s_ok has a wrong form: %.60s", o.field, o.Type(), o.Answer[o.field]), "%s: %v")
	}
}

// decode reads the field of the answer, and reports whether it has the right form. As in Maelstrom,
// null can be an empty list, but no number or object.
func (c *client) decode(o *Operation) bool {
	switch o.value.(type) {
	case *json.RawMessage, *[]int:
	default:
		if string(o.Answer[o.field]) == "null" {
			return c.wire.Tolerates(c.node, fmt.Errorf("the field %q of %s_ok is null", o.field, o.Type()))
		}
	}
	return json.Unmarshal(o.Answer[o.field], o.value) == nil
}

// timedOut reports whether an error is Maelstrom's error 0, which a missing answer causes.
func timedOut(err error) bool {
	refused, ok := errors.AsType[*maelstrom.Error](err)
	return ok && refused.Code == 0
}

// refused returns the outcome of a request that a node has refused, or did not answer.
func (r *run) refused(o *Operation, err *maelstrom.Error) Outcome {
	switch r.Name {
	case "g-set", "g-counter", "pn-counter":
		return Unknown
	case "broadcast", "lin-kv":
		if o.Type() == "read" {
			return Failed
		}
	}
	if err.Definite() {
		return Failed
	}
	return Unknown
}

// reject notes that an answer is wrong. The note has the name of the node and the error.
func (c *client) reject(o *Operation, err error, note string) {
	o.Outcome, o.Err = Unknown, err
	c.wire.Tell(note, c.node, err)
}

// checkFields returns an error unless the answer has exactly the right field.
func (o *Operation) checkFields() error {
	if o.field != "" && o.Answer[o.field] == nil {
		return fmt.Errorf("%s_ok needs the field %q", o.Type(), o.field)
	}
	for _, name := range slices.Sorted(maps.Keys(o.Answer)) {
		if name == o.field {
			continue
		}
		hint := ""
		if o.Request[name] != nil {
			hint = ", which belongs to the request. Do not use the request as the answer"
		}
		return fmt.Errorf("%s_ok has an extra field %q%s", o.Type(), name, hint)
	}
	return nil
}
