package record

import (
	"slices"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/chaos"
	"peerlab.example/peerlab/internal/event"
)

func TestEveryKindOfFaultHasASeverity(t *testing.T) {
	t.Parallel()
	kinds := event.FaultKinds()
	// The first two are recorded as event.Disk. An outage of the bootstrap service is no episode.
	withoutOwnEpisodes := []chaos.Kind{chaos.Failing, chaos.Slow, chaos.Bootstrap}
	for _, k := range slices.Concat(chaos.All, chaos.DiskKinds) {
		if !slices.Contains(withoutOwnEpisodes, k) {
			kinds = append(kinds, string(k))
		}
	}
	for _, kind := range kinds {
		if severities[kind] == nil {
			t.Errorf("say when %q is severe: add it to severities, and to \"Strict checks\" in the manual", kind)
		}
	}
}

func TestSeverityDependsOnSize(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]severity{
		"hangup 9%": mild, "hangup 99%": hindering, "hangup 100%": blocking,
		"truncate 9%": mild, "truncate 10%": hindering, "fragment 100%": mild, "dns fail": blocking,
		"disk p slow 249ms": mild, "disk p slow 1m0s": blocking, "disk p failing": blocking,
		"clock p +249ms": mild, "clock p -250ms": refusing,
		"kill p": hindering,
	} {
		if got := bookWith(text).ActiveFaults(time.Minute)[0].severity(); got != want {
			t.Errorf("%s: got the severity %d, want %d", text, got, want)
		}
	}
}
