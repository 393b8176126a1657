package labtest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"sync"
	"testing"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/guest"
	"peerlab.example/peerlab/internal/sim/host"
	"peerlab.example/peerlab/internal/sim/wasm"
	"peerlab.example/peerlab/internal/system/gobuild"
)

// warnOnce lets only the first test warn of an unknown version of Go.
var warnOnce sync.Once

// repeatably returns a simulator that runs the peers in a guest: this test, built for wasip1.
func repeatably(t *testing.T, pattern string) simulator {
	t.Helper()
	builder, err := gobuild.UserBuilder(say)
	if err != nil {
		t.Fatalf("labtest: %v", err)
	}
	g, err := guest.Find(t.Context(), guest.Config{Builder: builder, Tests: true})
	if err != nil {
		t.Fatalf("labtest: %v", err)
	}
	t.Cleanup(g.Close)
	if warning := wasm.Warning(g.File); warning != "" {
		warnOnce.Do(func() { say("%s", warning) })
	}
	h, err := host.New(t.Context(), g.File, g.Compiled)
	if err != nil {
		t.Fatalf("labtest: %v", err)
	}
	args := []string{"-test.run=" + onlyTest(t.Name()), "--", pattern}
	return func(ctx context.Context, _ *testing.T, spec *sim.Spec, book *record.Book) error {
		spec.Args = args
		_, err := h.Run(ctx, spec, book)
		return err
	}
}

// inside runs the program that the host of a machine wants, the coordinator or a peer, with these
// applications. It does not return. If the host wants the applications of another call,
// inside does nothing.
func inside(pattern string, apps []func() app.App) {
	if args := flag.Args(); len(args) > 0 && args[0] == pattern {
		os.Exit(peerlab.Run(args[1:], apps...)) //nolint:forbidigo // this process is a program, not a test
	}
}

// say prints progress at once, because go test shows the log of a test only at the end.
func say(format string, args ...any) { _, _ = fmt.Fprintf(os.Stderr, "labtest: "+format+"\n", args...) }
