package command

import (
	"context"
	"sync"

	"peerlab.example/peerlab/internal/valuetext"
)

// Unshown holds the information that is lost when a result is shown as JSON. For example, the bytes
// 0xff 0x01 and the string "ff01" look the same.
type Unshown struct {
	// Exact is the result as JSON in which such values are unambiguous, as in bytes(hex:ff01). It
	// is "" if the shown JSON is already unambiguous.
	Exact string
	// Fields is set if the result omits unexported fields. Struct is set if a struct looks empty
	// for that reason.
	Fields, Struct bool
}

// resultRecorder keeps the latest result that app.Func has converted during a command. Spec.Run
// returns only the shown form, so the exact form reaches the executor through the context.
type resultRecorder struct {
	mu     sync.Mutex
	shown  any
	result valuetext.Result
}

// listen returns a context through which app.Func reports its conversions to r.
func (r *resultRecorder) listen(ctx context.Context) context.Context {
	return context.WithValue(ctx, valuetext.ListenerKey{}, func(shown any, result valuetext.Result) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.shown, r.result = shown, result
	})
}

// unshown returns what the command's result loses. result is the JSON that is shown. If that is not
// the recorded result, the command has returned something else, and unshown returns the zero value.
func (r *resultRecorder) unshown(result string) (u Unshown) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.result.Ambiguous && !r.result.HidesFields {
		return u
	}
	if shown, _ := JSON(r.shown); shown != result {
		return u
	}
	if r.result.Ambiguous {
		u.Exact = valuetext.ExactJSON(r.result.Tree)
	}
	u.Fields, u.Struct = r.result.HidesFields, r.result.HidesStruct
	return u
}
