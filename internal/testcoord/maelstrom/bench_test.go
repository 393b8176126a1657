package maelstrom

import (
	"bufio"
	"io"
	"testing"
)

// BenchmarkCall measures a request and its answer without any work by the node: two messages.
// Compare it with the benchmark of package integration/nodes, where the node is a program.
func BenchmarkCall(b *testing.B) {
	w := New(Config{Nodes: []string{"n0"}})
	defer w.Close()
	in, stdin := io.Pipe()
	n := w.Connect("n0", stdin)
	go func() {
		for lines := bufio.NewScanner(in); lines.Scan(); {
			m := parseHeader(lines.Bytes())
			_, _ = io.WriteString(n, `{"src":"n0","dest":"`+m.Src+`","body":{"type":"echo_ok","in_reply_to":`+JSON(m.Body.MsgID)+`}}`+"\n")
		}
	}()
	c := w.Client()
	defer c.Close()
	for b.Loop() {
		if _, err := c.Call(b.Context(), "n0", Body{"type": "echo", "echo": "hello"}); err != nil {
			b.Fatal(err)
		}
	}
}
