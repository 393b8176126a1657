package nodes

import (
	"bufio"
	"io"
	"os/exec"
	"testing"

	"peerlab.example/peerlab/internal/testcoord/maelstrom"
)

// BenchmarkEcho measures a request to a node in Python and its answer: once over the node's pipes
// alone, and once through peerlab. The difference is peerlab's cost for two messages.
func BenchmarkEcho(b *testing.B) {
	b.Run("pipes", func(b *testing.B) {
		in, out := startEcho(b)
		answers := bufio.NewScanner(out)
		for b.Loop() {
			_, err := io.WriteString(in, `{"id":1,"src":"c0","dest":"n0","body":{"type":"echo","msg_id":1,"echo":"hello"}}`+"\n")
			if err != nil || !answers.Scan() {
				b.Fatal("no answer: ", err)
			}
		}
	})
	b.Run("peerlab", func(b *testing.B) {
		in, out := startEcho(b)
		wire := maelstrom.New(maelstrom.Config{Nodes: []string{"n0"}})
		defer wire.Close()
		node, client := wire.Connect("n0", in), wire.Client()
		go func() { _, _ = io.Copy(node, out) }() // until the node ends
		if err := wire.Init(b.Context(), "n0"); err != nil {
			b.Fatal(err)
		}
		for b.Loop() {
			if _, err := client.Call(b.Context(), "n0", maelstrom.Body{"type": "echo", "echo": "hello"}); err != nil {
				b.Fatal(err)
			}
		}
	})
}

// startEcho starts a node that ends with the benchmark, and returns its standard input and output.
func startEcho(b *testing.B) (io.WriteCloser, io.Reader) {
	b.Helper()
	cmd := exec.CommandContext(b.Context(), "testdata/echo.py")
	in, err := cmd.StdinPipe()
	if err != nil {
		b.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		b.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		b.Skip(err)
	}
	b.Cleanup(func() { _ = cmd.Wait() }) // the context has killed it
	return in, out
}
