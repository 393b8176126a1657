package inside

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// Read measures a gauge of the process, such as its memory or its open sockets. If the process has
// been started but has not run yet, Read waits for it. It implements crew.Gauged.
func (p *process) Read(ctx context.Context, g crew.Gauge) (uint64, error) {
	for {
		switch got := p.gauge(g); {
		case got.Err != "":
			return 0, errors.New(got.Err)
		case !got.Early:
			return got.Value, nil
		}
		if err := sleep.For(ctx, time.Millisecond); err != nil {
			return 0, err
		}
	}
}

// gauge asks the host of the simulation once. All answers arrive in the same file, hence the lock.
func (p *process) gauge(g crew.Gauge) (got sim.Gauged) {
	p.all.gauging.Lock()
	defer p.all.gauging.Unlock()
	ask(sim.Gauge, p.id, string(g))
	text, _ := os.ReadFile(sim.GaugeFile) // the host has just written it
	_ = json.Unmarshal(text, &got)
	return got
}
