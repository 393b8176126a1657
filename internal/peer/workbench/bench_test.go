package workbench

import (
	"testing"

	"peerlab.example/peerlab/internal/command"
)

// BenchmarkCompleteSetting measures the suggestions after "config set ": the settings with their
// current values.
func BenchmarkCompleteSetting(b *testing.B) {
	table, err := Table(nil)
	if err != nil {
		b.Fatal(err)
	}
	const line = "config set "
	b.ReportAllocs()
	for b.Loop() {
		if offers, _ := table.Complete(line, len(line), command.Live{}); len(offers) < 20 {
			b.Fatalf("got %d suggestions, want at least 20", len(offers))
		}
	}
}
