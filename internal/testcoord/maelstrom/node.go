package maelstrom

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

const (
	// maxLine limits the lines that a program writes.
	maxLine = 16 << 20
	// maxWaiting limits the size of the messages that a program has not read yet.
	maxWaiting = 256 << 20
)

// Node connects one running program to the Wire, which carries all messages. Write receives the
// program's standard output, and the goroutine feed writes to its standard input.
//
// A restarted program must read the request "init" before anything else, so other messages are held
// back until Wire.Init has sent it.
type Node struct {
	wire *Wire
	name string
	in   io.WriteCloser
	// topology is the last request of this type to an older program with this name, or nil.
	topology Body
	// unread and size count the lines that feed has not begun to write, and their bytes.
	unread, size atomic.Int64

	writing sync.Mutex // held by Write, which then takes the lock of the wire
	line    []byte     // guarded by writing; the incomplete last line of the output

	changed     *sync.Cond    // has the lock of the wire; signals a change of the fields below
	since       time.Duration // when the program was connected
	waiting     [][]byte      // guarded by the lock; lines for the program
	starting    bool          // guarded by the lock; the program was restarted, and Init has not ended
	hasInit     bool          // guarded by the lock; "init" is on its way to the program
	heldForInit []Message     // guarded by the lock; the messages that wait for Init
	closed      bool          // guarded by the lock
}

// Connect connects a program to the wire, in place of an older one with this name. in is its standard
// input. If Init was called for an older one, messages wait until it is called again.
func (w *Wire) Connect(name string, in io.WriteCloser) *Node {
	w.mu.Lock()
	defer w.mu.Unlock()
	n := &Node{wire: w, name: name, in: in, changed: sync.NewCond(&w.mu), since: w.Now()}
	n.topology, n.starting = w.topologies[name], w.initialized[name]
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

// Unread returns how many messages wait for a node because its standard input is full.
func (w *Wire) Unread(node string) int {
	w.mu.Lock()
	defer w.mu.Unlock()
	if n := w.nodes[node]; n != nil {
		return int(n.unread.Load())
	}
	return 0
}

// UnfinishedLine describes what a node has written since its last newline, or returns "".
func (w *Wire) UnfinishedLine(node string) string {
	w.mu.Lock()
	n := w.nodes[node]
	w.mu.Unlock()
	if n == nil {
		return ""
	}
	n.writing.Lock()
	defer n.writing.Unlock()
	line := bytes.TrimSpace(n.line)
	if len(line) == 0 {
		return ""
	}
	return fmt.Sprintf("%s must end each message with a newline; its unfinished line begins with: %s", node, excerpt(line))
}

// Close disconnects the program. Messages that it has not read are lost, and so are those that it
// has sent but that still queue for its outgoing link.
func (n *Node) Close() {
	n.wire.mu.Lock()
	defer n.wire.mu.Unlock()
	n.close()
}

// close is Close. The wire's lock is held.
func (n *Node) close() {
	if n.wire.nodes[n.name] == n {
		delete(n.wire.nodes, n.name)
		n.wire.carrier.EmptyUplink(n.name)
	}
	n.closed, n.waiting = true, nil
	_ = n.in.Close() // feed may be writing to it
	n.changed.Signal()
}

// put adds a message for the program, if there is room. The wire's lock is held.
func (n *Node) put(m Message) bool {
	// After a restart, hold all messages until "init" is queued, and those of clients until Init
	// ends.
	if n.starting && !m.fromInit && (!n.hasInit || n.wire.isClient(m.Src)) {
		n.heldForInit = append(n.heldForInit, m)
		return true
	}
	line := append([]byte(JSON(m)), '\n')
	if int(n.size.Load())+len(line) > maxWaiting {
		n.wire.WarnOnce("%s reads too slowly: %d MB of messages are unread, and further ones are dropped", n.name, maxWaiting>>20)
		return false
	}
	n.waiting = append(n.waiting, line)
	n.unread.Add(1)
	n.size.Add(int64(len(line)))
	n.changed.Signal()
	if m.fromInit && !n.hasInit {
		n.hasInit = true
		n.releaseHeld()
	}
	return true
}

// feed writes the messages to the program's standard input.
func (n *Node) feed() {
	for lines := n.next(); lines != nil; lines = n.next() {
		for _, line := range lines {
			n.unread.Add(-1)
			n.size.Add(-int64(len(line)))
			if _, err := n.in.Write(line); err != nil { // the program has ended or closed its input
				n.Close()
				return
			}
		}
	}
}

// next waits for lines for the program. It takes all of them, so that feed keeps up with many senders
// that compete for the lock. It returns nil after Close.
func (n *Node) next() [][]byte {
	n.wire.mu.Lock()
	defer n.wire.mu.Unlock()
	for len(n.waiting) == 0 && !n.closed {
		n.changed.Wait()
	}
	if n.closed {
		return nil
	}
	lines := n.waiting
	n.waiting = nil
	return lines
}

// Write receives output of the program. Lines may arrive in pieces.
func (n *Node) Write(b []byte) (int, error) {
	n.writing.Lock()
	defer n.writing.Unlock()
	for part := range bytes.Lines(b) {
		room := maxLine + 1 - len(n.line) // one byte more shows that the line is too long
		n.line = append(n.line, part[:min(len(part), room)]...)
		whole := bytes.HasSuffix(part, []byte("\n"))
		if len(n.line) > maxLine {
			n.wire.WarnOnce("%s wrote a line of more than %d MB to stdout, which is ignored", n.name, maxLine>>20)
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
		if !n.wire.blames() {
			n.wire.WarnOnce("%s writes empty lines to stdout; Maelstrom would ignore this node from then on", n.name)
		}
		return
	}
	var from origin
	if n.wire.blames() {
		from = origin{n.name, string(line)}
	}
	m, err := parseMessage(line)
	if err == nil && !n.maySendAs(m.Src) {
		err = errors.New(`its "src" is not a node or client`)
	}
	if err != nil {
		var repaired bool
		m, repaired = n.repair(line)
		describe := func(what string) error { return SuchAs(fmt.Sprintf("%s (%v)", what, err), excerpt(line)) }
		if !repaired || !n.wire.Tolerates(n.name, describe("an invalid message")) {
			n.wire.reject(from, err, "%s wrote to stdout %v", n.name, describe("a line that is not a valid message"))
			return
		}
	}
	if n.wire.blames() && !n.wire.isClient(m.Dest) { // the node may only answer requests
		n.wire.Blame(from.node, from.line, errWrongDest)
		return
	}
	m.origin = from
	n.wire.mu.Lock()
	defer n.wire.mu.Unlock()
	n.wire.send(m)
}

// maySendAs reports whether Maelstrom carries the node's messages with this sender.
func (n *Node) maySendAs(src string) bool {
	return src == n.name || slices.Contains(n.wire.Nodes, src) || n.wire.isClient(src)
}

// excerpt returns the start of a program's output, for a note.
func excerpt(output []byte) string {
	const shown = 80 // bytes
	return phrase.Clean(string(output[:min(len(output), shown)]))
}
