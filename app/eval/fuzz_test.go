package eval

import (
	"context"
	"errors"
	"fmt"
	"go/constant"
	"go/token"
	"go/types"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/testkit/property"
)

// FuzzRun checks that no code ends the process, or breaks the lines after it.
func FuzzRun(f *testing.F) {
	for _, row := range slices.Concat(answers, mistakes) {
		f.Add(strings.Replace(row[0], "‸", "", 1))
	}
	f.Fuzz(func(t *testing.T, code string) {
		variables := pureVariables()
		delete(variables, "sprint") // package fmt overflows the stack on a cyclic slice
		s := session{interpreter: newInterpreter(t.Context(), variables, func(string) {})}
		delete(s.standard, "time.Sleep") // its goroutine would outlive the test
		if _, start := s.Complete(code); start > len(code) {
			t.Errorf("completion starts at %d", start)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond) // code may block
		defer cancel()
		_, err := s.Run(ctx, &app.Env{Out: io.Discard}, code)
		if e, ok := errors.AsType[*codeError](err); ok && !strings.HasSuffix(e.Excerpt(), " ^") {
			t.Errorf("no caret in %q", e.Excerpt())
		}
		s.check(t, "1 + 1", "2")
	})
}

// TestConstantsAsInGo compares random expressions with Go's type checker.
func TestConstantsAsInGo(t *testing.T) {
	t.Parallel()
	s := newSession(t)
	property.Check(t, func(r *rapid.T) {
		for range 20 {
			code := "int64(" + drawExpression(r, 2) + ")"
			want, err := types.Eval(token.NewFileSet(), nil, token.NoPos, code)
			got := s.answer(t.Context(), code)
			if (err != nil) != strings.HasPrefix(got, "error") || err == nil && got != constant.ToInt(want.Value).ExactString() {
				r.Fatalf("%s: got %s, want %v, %v", code, got, want.Value, err)
			}
		}
	})
}

func drawExpression(t *rapid.T, depth int) string {
	pick := func(words string) string { return rapid.SampledFrom(strings.Fields(words)).Draw(t, "word") }
	if depth == 0 {
		return pick("1 2 7 0 100 'a' 2.0 0.5 -3")
	}
	x, y := drawExpression(t, depth-1), drawExpression(t, depth-1)
	return fmt.Sprintf("%s(%s %s %s)", pick("+ - ^ int8 uint8 uint64 float32"), x, pick("+ - * / % & | ^ &^"), y)
}
