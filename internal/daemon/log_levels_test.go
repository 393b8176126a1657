package daemon

import (
	"bytes"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/rs/zerolog"
)

func TestComponentLevels(t *testing.T) {
	t.Parallel()
	var out bytes.Buffer
	l, err := NewLogs(&out, "json", "warn", false, false, "peer", "membership", "chat")
	if err != nil {
		t.Fatal(err)
	}
	base := l.Logger()
	loggers := map[string]zerolog.Logger{"": base}
	for _, c := range l.Components() {
		loggers[c] = base.With().Str("component", c).Str("node", `a"component":"chat"`).Logger()
	}
	// written returns the names of the debug lines and warnings that were written.
	written := func() string {
		out.Reset()
		for _, c := range []string{"", "chat", "membership", "peer"} {
			log := loggers[c]
			log.Debug().Str("component", "membership").Msg(c + "/debug")
			log.Warn().Msg(c + "/warn")
		}
		var got []string
		for line := range strings.Lines(out.String()) {
			_, message, _ := strings.Cut(line, `"message":"`)
			message, _, _ = strings.Cut(message, `"`)
			got = append(got, message)
		}
		return strings.Join(got, " ")
	}
	check := func(when, want string) {
		t.Helper()
		if got := written(); got != want {
			t.Errorf("%s: got %q, want %q", when, got, want)
		}
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	check("at first", "/warn chat/warn membership/warn peer/warn")
	must(l.SetComponentLevels(map[string]string{"membership": "debug"}))
	// The logger without a component writes "/debug", because that line names the component
	// membership.
	check("membership has level debug", "/debug /warn chat/warn membership/debug membership/warn peer/warn")
	must(l.SetComponentLevels(map[string]string{"membership": "debug", "chat": "disabled"}))
	check("chat is disabled", "/debug /warn membership/debug membership/warn peer/warn")
	must(l.SetLevel("error"))
	check("the other components have level error", "/debug membership/debug membership/warn")
	if d := cmp.Diff(map[string]string{"membership": "debug", "chat": "disabled"}, l.ComponentLevels()); d != "" {
		t.Error(d)
	}
	if got := l.Tail(100, "peer"); len(got) != 3 || !strings.Contains(got[2], "peer/warn") {
		t.Errorf("tail of the component peer: got %q, want 3 lines, the last with peer/warn", got)
	}
	must(l.SetComponentLevels(nil))
	check("all components have level error", "")
	for _, bad := range [][2]string{{"pear", "debug"}, {"peer", "loud"}, {"peer", "7"}} {
		if err := l.SetComponentLevels(map[string]string{bad[0]: bad[1]}); err == nil {
			t.Errorf("%v was accepted", bad)
		}
	}
	must(l.SetLevel("debug"))
	check("all components have level debug", "/debug /warn chat/debug chat/warn membership/debug membership/warn peer/debug peer/warn")
}

// BenchmarkDroppedLine writes a debug line that is dropped, because its component has the level
// warn. In one case, another component has the level debug.
func BenchmarkDroppedLine(b *testing.B) {
	for name, own := range map[string]map[string]string{"no-own-levels": nil, "another-has-debug": {"membership": "debug"}} {
		b.Run(name, func(b *testing.B) {
			l, err := NewLogs(io.Discard, "json", "warn", false, false, "peer", "membership")
			if err != nil {
				b.Fatal(err)
			}
			if err := l.SetComponentLevels(own); err != nil {
				b.Fatal(err)
			}
			log := l.Logger().With().Str("component", "peer").Str("node", "alice").Logger()
			b.ReportAllocs()
			for b.Loop() {
				log.Debug().Str("peer", "bob").Int("members", 12).Msg("a step of the protocol")
			}
		})
	}
}
