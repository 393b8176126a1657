package crew

import (
	"slices"
	"testing"
)

func TestStackInLogIsReadable(t *testing.T) {
	t.Parallel()
	const stack = `"goroutine 1 [select]:\nmain.stop(0x1)\n\t/my/app.go:9 +0x25\n"`
	for line, title := range map[string]string{
		`ERR late stack=` + stack + ` node=alice`:                             `ERR late node=alice`,
		`{"level":"error","stack":` + stack + `}`:                             `{"level":"error"}`,
		`ERR late stack="1 goroutine [select] at\n  /my/app.go:9  main.stop"`: `ERR late`,
	} {
		want := []string{title, "  1 goroutine [select] at", "    /my/app.go:9  main.stop"}
		if got := expandLoggedStack(line); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
