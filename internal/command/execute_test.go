package command

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
)

// misbehaving returns an executor whose commands misbehave.
func misbehaving(t *testing.T, blocked <-chan struct{}) *Executor {
	t.Helper()
	spec := func(name string, run func(ctx context.Context, env *app.Env) (any, error)) app.Spec {
		return app.Spec{
			Name: name, Summary: "s", Example: name,
			Run: func(ctx context.Context, env *app.Env, _ app.Args) (any, error) { return run(ctx, env) },
		}
	}
	table, err := New(
		spec("flood", func(ctx context.Context, env *app.Env) (any, error) {
			line := strings.Repeat("x", 1<<16) + "\n"
			for ctx.Err() == nil {
				if _, err := io.WriteString(env.Out, line); err != nil {
					return nil, err
				}
			}
			return nil, ctx.Err()
		}),
		spec("hang", func(_ context.Context, env *app.Env) (any, error) {
			_, _ = fmt.Fprintln(env.Out, "hanging")
			<-blocked // ignores its context
			_, _ = fmt.Fprintln(env.Out, "too late")
			return "too late", nil
		}),
		spec("slow", func(ctx context.Context, _ *app.Env) (any, error) {
			<-ctx.Done()
			<-time.After(time.Second) // ends late
			return nil, errors.New("ended late")
		}),
		spec("huge", func(context.Context, *app.Env) (any, error) { return strings.Repeat("é", MaxOutput), nil }),
		spec("wide", func(context.Context, *app.Env) (any, error) {
			rows := slices.Repeat([][]any{{"", 1}}, 1000)
			rows[0] = []any{strings.Repeat("x", 1<<20), 1}
			return app.Table{Columns: []string{"a", "b"}, Rows: rows}, nil
		}),
		spec("trap", func(context.Context, *app.Env) (any, error) { return trap{}, nil }),
		spec("rows", func(context.Context, *app.Env) (any, error) {
			return app.Table{Columns: []string{"a"}, Rows: [][]any{{1, 2}}}, nil // more values than columns
		}),
	)
	if err != nil {
		t.Fatal(err)
	}
	return &Executor{Table: table}
}

type trap struct{}

func (trap) String() string { panic("trapped") }

// TestMisbehavingCommands checks that Execute returns and limits the output, whatever a command
// does.
func TestMisbehavingCommands(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		blocked := make(chan struct{})
		x := misbehaving(t, blocked)
		var out bytes.Buffer
		do := func(line string, f Format) (Outcome, time.Duration) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			out.Reset()
			start := time.Now()
			if line != "flood" {
				time.AfterFunc(time.Second, cancel)
			}
			w := io.Writer(&out)
			if line == "flood" {
				w = writerFunc(func(p []byte) (int, error) {
					if out.Len()+len(p) > MaxOutput { // simulates a user who interrupts the output
						cancel()
					}
					return out.Write(p)
				})
			}
			o := x.ExecuteAs(ctx, line, &app.Env{Out: w}, Rendering{Format: f, To: &out})
			return o, time.Since(start)
		}
		if o, _ := do("flood", ""); !errors.Is(o.Err, context.Canceled) || out.Len() > MaxOutput+200 || !strings.HasSuffix(out.String(), CutNotice(MaxOutput)) {
			t.Errorf("flood: got error %v and %d bytes, want context canceled and output cut at the limit", o.Err, out.Len())
		}
		o, took := do("hang", "")
		if took != time.Second+abandonAfter || !errors.Is(o.Err, ErrAbandoned) || !strings.Contains(o.Err.Error(), "hang did not stop within 3s after it was cancelled") {
			t.Errorf("hang: got error %v after %v, want ErrAbandoned after 4s", o.Err, took)
		}
		close(blocked)
		synctest.Wait()
		if out.String() != "hanging\n" {
			t.Errorf("an abandoned command wrote %q", out.String())
		}
		if o, took := do("slow", ""); took != 2*time.Second || o.Err == nil || o.Err.Error() != "ended late" {
			t.Errorf("slow: got error %v after %v, want \"ended late\" after 2s", o.Err, took)
		}
		for _, line := range []string{"huge", "wide"} {
			if o, _ := do(line, FormatTable); o.Err != nil || out.Len() > MaxOutput+200 || !strings.HasSuffix(out.String(), CutNotice(MaxOutput)) {
				t.Errorf("%s: got error %v and %d bytes, want no error and output cut at the limit", line, o.Err, out.Len())
			}
		}
		if o, _ := do("huge", FormatJSON); o.Err == nil || o.Err.Error() != "the result is larger than 8 MiB" || out.Len() > 0 {
			t.Errorf("huge as JSON: got error %v and %d bytes, want an error and no output", o.Err, out.Len())
		}
		for _, line := range []string{"trap", "rows"} {
			var p *PanicError
			if o, _ := do(line, FormatJSON); !errors.As(o.Err, &p) || out.Len() > 0 {
				t.Errorf("%s: got error %v and output %q, want a PanicError and no output", line, o.Err, out.String())
			}
		}
	})
}

// TestNoEffect checks which errors say that a command changed nothing.
func TestNoEffect(t *testing.T) {
	t.Parallel()
	refused, timeout := app.NoEffect(io.ErrClosedPipe), context.DeadlineExceeded
	for _, tt := range []struct {
		err  error
		want bool
	}{
		{nil, false},
		{app.NoEffect(nil), false},
		{timeout, false},
		{refused, true},
		{fmt.Errorf("set a key: %w", refused), true},
		{errors.Join(refused, refused), true},
		{errors.Join(refused, timeout), false},
	} {
		if got := NoEffect(tt.err); got != tt.want {
			t.Errorf("%v: got %t, want %t", tt.err, got, tt.want)
		}
	}
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func TestRender(t *testing.T) {
	t.Parallel()
	table := &app.Table{Columns: []string{"name", "on", "rtt", "n"}, Rows: [][]any{
		{"yes", true, time.Millisecond, 1}, {"a: \"b\"\x1b", false, nil, 2.5},
	}}
	for _, tt := range []struct {
		result any
		format Format
		width  int
		want   string
	}{
		{nil, FormatJSON, 0, ""},
		{table, FormatJSON, 80, `[
  {
    "name": "yes",
    "on": true,
    "rtt": "1ms",
    "n": 1
  },
  {
    "name": "a: \"b\"\u001b",
    "on": false,
    "rtt": null,
    "n": 2.5
  }
]
`},
		{"x", FormatJSONL, 80, "\"x\"\n"},
		{table, FormatJSON, 0, `[{"name":"yes","on":true,"rtt":"1ms","n":1},{"name":"a: \"b\"\u001b","on":false,"rtt":null,"n":2.5}]` + "\n"},
		{table, FormatJSONL, 0, `{"name":"yes","on":true,"rtt":"1ms","n":1}` + "\n" + `{"name":"a: \"b\"\u001b","on":false,"rtt":null,"n":2.5}` + "\n"},
		{table, FormatYAML, 0, "---\n- name: \"yes\"\n  \"on\": true\n  rtt: 1ms\n  \"n\": 1\n- name: \"a: \\\"b\\\"\\e\"\n  \"on\": false\n  rtt: null\n  \"n\": 2.5\n"},
		{app.Record{{Name: "b", Value: []string{"x", "1"}}, {Name: "a", Value: app.Record{}}}, FormatYAML, 0, "---\nb:\n  - x\n  - \"1\"\na: {}\n"},
		{"\x7f\u0085\ufffe", FormatYAML, 0, "---\n\"\\x7F\\N\\uFFFE\"\n"},
		{"two\nlines", FormatYAML, 0, "---\n|-\n  two\n  lines\n"},
		{app.Table{}, FormatJSONL, 0, ""},
		{"x", FormatJSONL, 0, "\"x\"\n"},
	} {
		if got, err := Render(tt.result, tt.format, tt.width); err != nil || got != tt.want {
			t.Errorf("%v as %s: error %v, got\n%s\nwant\n%s", tt.result, tt.format, err, got, tt.want)
		}
	}
}
