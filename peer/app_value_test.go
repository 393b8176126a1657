package peer_test

import (
	"context"
	"errors"
	"fmt"
	"log"
	"strings"
	"testing"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/peer"
)

type greeter struct{ peer app.Peer }

func (g *greeter) Greet() string { return "hello from " + g.peer.Self().Name }

var newGreeter = app.New("greeter", func(_ context.Context, p app.Peer) (*greeter, error) { return &greeter{p}, nil })

// A service calls the methods of its application.
func ExampleAppValue() {
	myApp := newGreeter() // newGreeter is the result of app.New
	p, err := peer.Start(context.Background(), peer.Config{Name: "alice"}, myApp)
	if err != nil {
		log.Fatal(err)
	}
	g, err := peer.AppValue[*greeter](myApp)
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(g.Greet())
	_ = p.Close()
	// Output: hello from alice
}

func TestAppValueErrors(t *testing.T) {
	myApp := newGreeter()
	if _, err := peer.AppValue[*greeter](myApp); !errors.Is(err, app.ErrNotStarted) {
		t.Errorf("before Start: got %v, want ErrNotStarted", err)
	}
	p, err := peer.Start(t.Context(), peer.Config{Name: "alice"}, myApp)
	if err != nil {
		t.Fatal(err)
	}
	const want = "application greeter: wrong type peer_test.greeter: its start function returned *peer_test.greeter"
	if _, err := peer.AppValue[greeter](myApp); fmt.Sprint(err) != want {
		t.Errorf("wrong type: got %v, want %s", err, want)
	}
	if err := p.Close(); err != nil {
		t.Error(err)
	}
	if _, err := peer.AppValue[*greeter](myApp); !errors.Is(err, app.ErrNotStarted) {
		t.Errorf("after Close: got %v, want ErrNotStarted", err)
	}
	if _, err := peer.AppValue[watcher](newWatcher()); !strings.Contains(fmt.Sprint(err), "not from app.New") {
		t.Errorf("another App: got %v, want an error that names app.New", err)
	}
}
