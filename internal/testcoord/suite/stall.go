package suite

import (
	"context"
	"strings"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/testcoord/chaos"
	"peerlab.example/peerlab/internal/testcoord/words"
)

func init() {
	labKinds["stall"] = &kind{
		needs: CanStall, background: true, traits: usesPeers, args: 1, example: "lab stall alice for 500ms",
		parse: (*parser).stall, table: "lab", rows: []row{
			{"lab stall WHO for D", "[pauses one goroutine](simulation.md#stalls) before a lock or a sync that the seed picks"},
		},
	}
}

// stall parses "stall WHO for D". In a block "faults", the length is cut off already.
func (p *parser) stall(l words.Line) (any, error) {
	l, length, err := cutFor(l)
	if err != nil {
		return nil, err
	}
	if length.Known() && length.V == 0 && !p.inside("faults") {
		return nil, words.Wrong(l.Col(len(l.Words)), "", "a stall must end: lab stall alice for 500ms")
	}
	return &Fault{words.Known(chaos.Fault{Kind: chaos.Stall}), length}, p.changed(l.After(1))
}

// stallNeeds explains why a stall may pause nothing.
const stallNeeds = "a peer must keep taking locks or syncing files during a stall"

// stall runs "lab stall". It ends when each peer has paused a goroutine.
func (f *flow) stall(ctx context.Context, stall chaos.Fault) error {
	sites, err := f.coord.faults.Stall(ctx, stall, f.begun)
	if err != nil {
		return err
	}
	var idle []string
	for _, name := range stall.Peers {
		if site, ok := sites[name]; ok {
			f.trace.Detail("%s pauses in %s", name, site)
		} else {
			idle = append(idle, name)
		}
	}
	if len(idle) > 0 {
		return f.decide(record.Empty.Verdict("it paused no goroutine of %s; %s", phrase.List(idle), stallNeeds))
	}
	return nil
}

func isStall(f record.TimedFault) bool { return strings.HasPrefix(f.What, string(chaos.Stall)+" ") }
