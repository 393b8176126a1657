package fast

import (
	"context"
	"io"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/record"
)

// waiter connects alice to bob, and emits an event when that connection ends. It has no deadline.
type waiter struct{}

func (waiter) Name() string               { return "waiter" }
func (waiter) Commands() []app.Spec       { return nil }
func (waiter) Stop(context.Context) error { return nil }

func (waiter) Start(ctx context.Context, p app.Peer) error {
	if p.Self().Name == "bob" {
		l, err := p.Listen("wait")
		if err == nil {
			go func() { _, _ = l.Accept() }()
		}
		return err
	}
	conn, err := p.Connect(ctx, "bob", "wait")
	if err == nil {
		go func() {
			_, _ = io.Copy(io.Discard, conn)
			app.Emit(p, "ended")
		}()
	}
	return err
}

// TestSilentKill runs a suite that passes only if the kill closes a connection.
func TestSilentKill(t *testing.T) {
	t.Parallel()
	for kill, want := range map[string]int{"lab kill bob": 0, "lab kill bob silent": 1} {
		text := "peers alice bob\nprofile lan\nbob init\nalice init\n" + kill + "\nexpect alice within 1s event ended\n"
		spec, book := specOfText(t, "x.lab", text, nil), record.New(record.Run{})
		runInBubble(t, func() {
			if _, err := runSpec(spec, []func() app.App{func() app.App { return waiter{} }}, book.Write); err != nil {
				t.Error(err)
			}
		})
		if got := book.Run().Failures(); len(got) != want || want > 0 && got[0].Line != 6 {
			t.Errorf("%s: got the failures %+v, want %d in the last line", kill, got, want)
		}
	}
}
