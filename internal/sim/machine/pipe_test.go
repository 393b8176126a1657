package machine

import "testing"

func TestCopiesOfAPipeAreIndependent(t *testing.T) {
	l := newLab(t, 1)
	original := l.start(alice, "sleep")
	r, w := original.Pipe()
	original.Write(original.File(w), []byte("to "), nil)
	c := l.Fork()
	defer c.Close()
	writers := map[string]*Process{"one": original, "two": c.Process(original.ID)}
	for text, p := range writers {
		p.Write(p.File(w), []byte(text), nil)
	}
	for text, p := range writers {
		b := make([]byte, 10)
		if n, _ := p.Read(p.File(r), b, nil); string(b[:n]) != "to "+text {
			t.Errorf("got %q, want %q", b[:n], "to "+text)
		}
	}
}
