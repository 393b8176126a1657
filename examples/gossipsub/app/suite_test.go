package main

import (
	"encoding/csv"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"peerlab.example/peerlab"
)

// TestMain lets a simulation start this program as its worker.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		main()
	}
	m.Run()
}

// spread has the mean seconds until half of the peers have a message, and until the last one has it.
type spread struct{ half, last float64 }

func coordinator(tb testing.TB, args ...string) {
	tb.Helper()
	if code := peerlab.Run(append([]string{"coordinator"}, args...), newGossipsub); code != 0 {
		tb.Fatalf("coordinator %q: got exit code %d, want 0", args, code)
	}
}

// onPeerlab runs spread.lab once.
func onPeerlab(tb testing.TB, peers, mbit int) spread {
	tb.Helper()
	dir := tb.TempDir()
	args := fmt.Sprintf("study spread.lab --runs 1 --set n=%d --vary mbit=%d --report", peers, mbit)
	coordinator(tb, append(strings.Fields(args), dir)...)
	text := must(os.ReadFile(filepath.Join(dir, "study.csv")))
	rows := must(csv.NewReader(strings.NewReader(string(text))).ReadAll())
	means := map[string]float64{}
	for _, row := range rows[1:] {
		means[row[slices.Index(rows[0], "measure")]] = must(strconv.ParseFloat(row[slices.Index(rows[0], "mean")], 64))
	}
	return spread{means["spread.half"], means["spread.last"]}
}

// TestLikeSimnet allows a factor of two, because five messages in a small random graph vary much.
// BenchmarkSpread compares larger groups.
func TestLikeSimnet(t *testing.T) {
	const peers = 10
	got, want := onPeerlab(t, peers, up/1e6), onSimnet(t, peers)
	if got.half < want.half/2 || got.half > want.half*2 || got.last < want.last/2 || got.last > want.last*2 {
		t.Errorf("got %+v, want about %+v", got, want)
	}
}

func TestHost(t *testing.T) {
	coordinator(t, "run", "testdata/host.lab")
}
