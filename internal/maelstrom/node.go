package maelstrom

import (
	"bytes"
	"io"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/command"
)

const (
	// maxLine limits the lines that a program writes.
	maxLine = 16 << 20
	// maxWaiting limits the size of the messages that a program has not read yet.
	maxWaiting = 256 << 20
)

// Node is the connection of a program. Write receives the program's standard output.
type Node struct {
	wire *Wire
	name string
	in   io.WriteCloser
	line []byte // the incomplete last line of the output

	changed *sync.Cond // has the lock of the wire; signals a change of the fields below
	since   time.Duration
	waiting [][]byte // guarded by the lock; lines for the program
	size    int      // guarded by the lock; of these lines
	closed  bool     // guarded by the lock
}

// Connect connects a program to the wire, in place of an older one with this name. in is its standard
// input. If it has a method Drained, the node calls it before each line: some programs wait with poll
// or select, but read several lines at once, and then overlook all but the first.
func (w *Wire) Connect(name string, in io.WriteCloser) *Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := &Node{wire: w, name: name, in: in, changed: sync.NewCond(&w.mu), since: w.Now()}
	w.nodes[name] = n
	go n.feed() // until Close
	return n
}

// Started returns when the running program of a node was started.
func (w *Wire) Started(node string) (at time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := w.nodes[node]; n != nil {
		at = n.since
	}
	return at
}

// Unread returns how many messages wait for a node.
func (w *Wire) Unread(node string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := w.nodes[node]; n != nil {
		return len(n.waiting)
	}
	return 0
}

// Close disconnects the program. Messages that it has not read are lost.
func (n *Node) Close() {
	n.wire.mu.Lock()
	defer n.wire.mu.Unlock()
	n.close()
}

// close is Close. The wire's lock is held.
func (n *Node) close() {
	if n.wire.nodes[n.name] == n {
		delete(n.wire.nodes, n.name)
	}
	n.closed, n.waiting = true, nil
	_ = n.in.Close() // feed may be writing to it
	n.changed.Signal()
}

// put adds a message for the program, if there is room. The wire's lock is held.
func (n *Node) put(m Message) bool {
	line := append([]byte(JSON(m)), '\n')
	if n.size+len(line) > maxWaiting {
		n.wire.Tell("%s reads too slowly: it has %d MB of unread messages, and loses further ones", n.name, maxWaiting>>20)
		return false
	}
	n.waiting, n.size = append(n.waiting, line), n.size+len(line)
	n.changed.Signal()
	return true
}

// feed writes the messages to the program's standard input.
func (n *Node) feed() {
	for line := n.next(); line != nil; line = n.next() {
		if d, ok := n.in.(interface{ Drained() }); ok {
			d.Drained()
		}
		if _, err := n.in.Write(line); err != nil { // the program has ended or closed its input
			n.Close()
		}
	}
}

// next waits for the next line for the program. It returns nil after Close.
func (n *Node) next() []byte {
	n.wire.mu.Lock()
	defer n.wire.mu.Unlock()
	for len(n.waiting) == 0 && !n.closed {
		n.changed.Wait()
	}
	if n.closed {
		return nil
	}
	line := n.waiting[0]
	n.waiting, n.size = n.waiting[1:], n.size-len(line)
	return line
}

// Write receives output of the program. Lines may arrive in pieces.
func (n *Node) Write(b []byte) (int, error) {
	for part := range bytes.Lines(b) {
		n.line = append(n.line, part[:min(len(part), maxLine+1-len(n.line))]...)
		whole := bytes.HasSuffix(part, []byte("\n"))
		if len(n.line) > maxLine {
			n.wire.Tell("%s wrote a line of more than %d MB to stdout, which is ignored", n.name, maxLine>>20)
		} else if whole {
			n.receive(bytes.TrimSpace(n.line))
		}
		if whole {
			n.line = n.line[:0]
		}
	}
	return len(b), nil
}

func (n *Node) receive(line []byte) {
	if len(line) == 0 {
		n.wire.Tell("%s writes empty lines to stdout; Maelstrom would ignore this node from then on", n.name)
		return
	}
	m, err := read(line)
	if err != nil {
		const shown = 80 // bytes
		text := command.Clean(string(line[:min(len(line), shown)]))
		n.wire.Tell("%s wrote to stdout what is no message (%v), such as %s", n.name, err, text)
		return
	}
	n.wire.mu.Lock()
	defer n.wire.mu.Unlock()
	if m.Src == "" {
		m.Src = n.name
		n.wire.Tell(`%s sends messages without the field "src"`, n.name)
	}
	m.Body = bytes.Clone(m.Body) // the line will be overwritten
	n.wire.send(m)
}
