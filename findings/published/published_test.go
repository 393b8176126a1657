package main

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"peerlab.example/driver"
)

func TestPublished(t *testing.T) {
	lab, err := buildPeerlab(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}

	t.Run("all suites are valid with both versions", func(t *testing.T) {
		for _, b := range slices.Concat(bugs, blind) {
			for _, flags := range [][]string{nil, {"--set", b.fix}} {
				args := append([]string{"coordinator", "check", "--fast", b.name + ".lab"}, flags...)
				if out, err := exec.CommandContext(t.Context(), lab.Path, args...).CombinedOutput(); err != nil {
					t.Errorf("peerlab %s: %v\n%s", strings.Join(args, " "), err, out)
				}
			}
		}
	})

	// Many seeds show this bug, so the search ends early with any build of peerlab.
	t.Run("the cheapest bug is found, and its fix passes", func(t *testing.T) {
		b := bugs[0]
		buggy, fixed := b.versions(lab)
		if r, err := buggy.search(t.Context(), 0, 300, time.Hour); err != nil || !r.found {
			t.Errorf("%s: got %+v and error %v, want to find the bug", b.name, r, err)
		}
		r, err := fixed.search(t.Context(), 10, 300, time.Nanosecond)
		if err != nil || r.found || len(r.others) > 0 || r.seeds != 10 || r.seeds-r.empty < 1 {
			t.Errorf("%s with %s: got %+v and error %v, want 10 seeds, with passes and no failure", b.name, b.fix, r, err)
		}
	})
}

func TestEverySuiteIsListed(t *testing.T) {
	t.Parallel()
	suites, _ := filepath.Glob("*.lab")
	for _, suite := range suites {
		if _, err := choose([]string{strings.TrimSuffix(suite, ".lab")}); err != nil && !strings.Contains(suite, ".seed-") {
			t.Errorf("add %s to bugs.go", suite)
		}
	}
}

func TestShows(t *testing.T) {
	t.Parallel()
	v := version{signs: []sign{lost, noStream}}
	for _, tt := range []struct {
		failure driver.Failure
		want    bool
	}{
		{driver.Failure{Result: "broken", Kind: "lost-values"}, true},
		{driver.Failure{Result: "broken", Kind: "no-recovery", Details: []string{"n1 read: stream not found"}}, true},
		{driver.Failure{Result: "broken", Kind: "no-recovery", Details: []string{"n1 read: timeout"}}, false},
		{driver.Failure{Result: "broken", Kind: "unavailable", Error: "stream not found"}, false},
		{driver.Failure{Result: "undecided", Kind: "lost-values"}, false},
	} {
		if got := v.shows(tt.failure); got != tt.want {
			t.Errorf("%+v: got %t, want %t", tt.failure, got, tt.want)
		}
	}
}

func TestCells(t *testing.T) {
	t.Parallel()
	found := result{found: true, seeds: 3, cpu: 2400 * time.Millisecond}
	missed := result{seeds: 20, others: []int{4, 9}, cpu: time.Minute}
	for _, tt := range []struct {
		row  row
		want []string
	}{
		{row{}, []string{"not run", "", "", "", "not run"}},
		{row{found, result{seeds: 9, cpu: time.Second}, "1 of 7"}, []string{"yes", "3", "2 s", "1 of 7", "not in 9 seeds, 1 s"}},
		{row{fixed: result{seeds: 9, empty: 2}}, []string{"not run", "", "", "", "not in 9 seeds, 0 s; 2 inconclusive"}},
		{row{found, found, ""}, []string{"yes", "3", "2 s", "", "**fails with seed 3**"}},
		{row{missed, missed, ""}, []string{
			"no", "20; other failures: 2, first with seed 4", "60 s", "",
			"not in 20 seeds, 60 s; other failures: 2, first with seed 4",
		}},
	} {
		if got := tt.row.cells(); !slices.Equal(got, tt.want) {
			t.Errorf("%+v: got %q, want %q", tt.row, got, tt.want)
		}
	}
}
