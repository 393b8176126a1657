package fast

import (
	"fmt"
	"io"
	"os"
	"strings"
	"sync"

	"peerlab.example/peerlab/internal/sim/seeded"
)

// outputPrinter processes what the goroutines of a peer write to standard output and standard
// error. It puts a prefix before each line, and passes the lines on as events for the suite to
// check.
type outputPrinter struct {
	mu      sync.Mutex
	events  io.Writer // guarded by mu; turns lines into events of the current process; may be nil
	midLine bool      // guarded by mu; the latest text did not end with a newline
}

// reset is called when the peer starts again.
func (p *outputPrinter) reset(events io.Writer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.events = events
}

// take passes text on to events, and returns it with a prefix before each line.
func (p *outputPrinter) take(prefix, text string) (prefixed []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.events != nil {
		_, _ = io.WriteString(p.events, text)
	}
	for line := range strings.Lines(text) {
		if !p.midLine {
			prefixed = append(prefixed, prefix...)
		}
		prefixed, p.midLine = append(prefixed, line...), !strings.HasSuffix(line, "\n")
	}
	return prefixed
}

// Print adds output to the peer's log. It also goes to the standard error of this process, which a
// debugger shows, and which survives a panic.
func (p *process) Print(text string) { p.print(&p.printer, text) }

// appLog is the writer behind app.Peer.Logger. It prints log lines like other output, but its
// printer makes no events of them, because the peer has done that already.
type appLog struct {
	process *process
	printer outputPrinter
}

func (l *appLog) Write(line []byte) (int, error) {
	l.process.print(&l.printer, string(line))
	return len(line), nil
}

// print writes text to the peer's log and to standard error, with the virtual time and the peer's
// name before each line. It drops the output of a killed peer.
func (p *process) print(through *outputPrinter, text string) {
	if p.Dead() {
		return
	}
	p.sim.coordinatorGroup.Do(func() {
		lines := through.take(fmt.Sprintf("%.4fs %s: ", p.sim.crew.Now().Seconds(), p.name), text)
		_, _ = p.peerMachine.Write(lines)
		seeded.Outside(func() { _, _ = os.Stderr.Write(lines) })
	})
}
