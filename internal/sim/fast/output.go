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
// error.
type outputPrinter struct {
	mu      sync.Mutex
	events  io.Writer // guarded by mu; turns the lines of the current life into events; may be nil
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

// appLog prints the lines of app.Peer.Logger. Its printer makes no events, because the peer does that.
type appLog struct {
	process *process
	printer outputPrinter
}

func (l *appLog) Write(line []byte) (int, error) {
	l.process.print(&l.printer, string(line))
	return len(line), nil
}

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
