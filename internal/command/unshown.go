package command

import (
	"context"
	"sync"

	"peerlab.example/peerlab/internal/valuetext"
)

// Unshown holds the information that is lost when a result is shown as JSON.
type Unshown struct {
	// Exact is the result as JSON in its exact text, or "" if that is the same. See package valuetext.
	Exact string
	// Fields is set if the result hides unexported fields, and Struct if that leaves a struct empty.
	Fields, Struct bool
}

// resultRecorder keeps the latest result that app.Func has converted during a command. Spec.Run
// returns only the shown form, so the exact form reaches the executor through the context.
type resultRecorder struct {
	mu     sync.Mutex
	shown  any
	result valuetext.Result
}

// listen returns a context through which app.Func reports its conversions to c.
func (c *resultRecorder) listen(ctx context.Context) context.Context {
	return context.WithValue(ctx, valuetext.ListenerKey{}, func(shown any, result valuetext.Result) {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.shown, c.result = shown, result
	})
}

// unshown describes the result of the command, which is given as JSON. It returns nothing if the
// command has replaced the converted result by another.
func (c *resultRecorder) unshown(result string) (u Unshown) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.result.Ambiguous && !c.result.HidesFields {
		return u
	}
	if shown, _ := JSON(c.shown); shown != result {
		return u
	}
	if c.result.Ambiguous {
		u.Exact = valuetext.ExactJSON(c.result.Tree)
	}
	u.Fields, u.Struct = c.result.HidesFields, c.result.HidesStruct
	return u
}
