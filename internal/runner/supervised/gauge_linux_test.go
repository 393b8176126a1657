package supervised

import (
	"testing"

	"peerlab.example/peerlab/internal/testcoord/crew"
)

func TestGauges(t *testing.T) {
	t.Parallel()
	m := supervise(t.Context(), t, newLab(t, ""), false)
	p := start(t, m, crew.Command{File: "sleep", Args: []string{"600"}})
	read := p.(crew.Gauged).Read
	if n, err := read(t.Context(), crew.Sockets); err != nil || n != 0 {
		t.Errorf("got %d sockets and the error %v, want 0", n, err)
	}
	if _, err := read(t.Context(), crew.Memory); err != nil { // the kernel may round a few pages down to 0
		t.Error(err)
	}
	if n, err := read(t.Context(), crew.Goroutines); err == nil {
		t.Errorf("got %d goroutines, want an error", n)
	}
	if err := p.Signal(crew.Kill); err != nil {
		t.Fatal(err)
	}
	<-p.Done()
	if n, err := read(t.Context(), crew.Sockets); err == nil {
		t.Errorf("got %d sockets after the end, want an error", n)
	}
}
