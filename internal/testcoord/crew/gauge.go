package crew

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"peerlab.example/peerlab/internal/command"
)

// Gauge is a number that peerlab samples from outside a peer's program. To read one, pass its name
// to Query. The parentheses keep it apart from all commands.
type Gauge string

// The gauges.
const (
	Sockets    Gauge = "(sockets)"
	Memory     Gauge = "(memory)" // in bytes
	Goroutines Gauge = "(goroutines)"
)

// Gauged is a Process whose gauges can be read.
type Gauged interface {
	// Read returns the value of a gauge, for the process and all that it has started.
	Read(ctx context.Context, g Gauge) (uint64, error)
}

func isGauge(line string) bool {
	return slices.Contains([]Gauge{Sockets, Memory, Goroutines}, Gauge(line))
}

func readGauge(ctx context.Context, p Process, g Gauge) (uint64, error) {
	if gauged, ok := p.(Gauged); ok {
		return gauged.Read(ctx, g)
	}
	return 0, errors.ErrUnsupported
}

// answerGauge answers the question for a gauge in place of a peer.
func (c *Crew) answerGauge(ctx context.Context, i *instance, g Gauge) command.Outcome {
	c.mu.Lock()
	p := i.process
	c.mu.Unlock()
	n, err := readGauge(ctx, p, g)
	if err != nil {
		return command.Outcome{Err: fmt.Errorf("cannot read process statistics: %w", err)}
	}
	return command.Outcome{JSON: strconv.FormatUint(n, 10)}
}

// Read implements Gauged for a program that is restarted after each exit. It reads the latest
// process.
func (r *respawningProcess) Read(ctx context.Context, g Gauge) (uint64, error) {
	p, _ := r.state()
	return readGauge(ctx, p, g)
}
