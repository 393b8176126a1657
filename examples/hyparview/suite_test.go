package main

import (
	"bytes"
	"encoding/csv"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// study runs a study, and returns a function that looks up a mean. point has the values of the varied params.
func study(t *testing.T, args string) func(measure string, point ...string) float64 {
	t.Helper()
	dir := t.TempDir()
	command := append(strings.Fields("run . coordinator study --runs 1 "+args), "--report", dir)
	if out, err := exec.CommandContext(t.Context(), "go", command...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	text, err := os.ReadFile(filepath.Join(dir, "study.csv"))
	if err != nil {
		t.Fatal(err)
	}
	rows, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return func(measure string, point ...string) float64 {
		t.Helper()
		for _, row := range rows {
			if slices.Equal(row[:len(point)], point) && row[slices.Index(rows[0], "measure")] == measure {
				if mean, err := strconv.ParseFloat(row[slices.Index(rows[0], "mean")], 64); err == nil {
					return mean
				}
			}
		}
		t.Fatalf("%q has no mean of %s in\n%s", point, measure, text)
		return 0
	}
}

// TestTreeSavesCopies compares with Table 1 of the paper on Plumtree. With five neighbours, flooding sends
// three needless copies to each peer, and the tree none.
func TestTreeSavesCopies(t *testing.T) {
	t.Parallel()
	mean := study(t, "--vary mode=flood,tree calm.lab")
	if flood, tree := mean("copies", "flood"), mean("copies", "tree"); flood < 2.6 || flood > 3.1 || tree > 0.5 {
		t.Errorf("got %.2f copies with flooding and %.2f with the tree, want about 3 and 0", flood, tree)
	}
}

// TestPapers runs the paper's experiment with 300 peers. The same nodes in a bare event loop have a mean path of
// 3.85, a clustering of 0.012, and 5 or 6 hops to the last peer.
func TestPapers(t *testing.T) {
	t.Parallel()
	command := strings.Fields("run . coordinator run papers.lab")
	for param := range strings.FieldsSeq("n=300 half=150 path_from=3.7 path_to=4 clustering=0.03 hops_from=4 hops_to=7") {
		command = append(command, "--set", param)
	}
	if out, err := exec.CommandContext(t.Context(), "go", command...).CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func TestChurn(t *testing.T) {
	t.Parallel()
	mean := study(t, "--vary up=1m --set seconds=30 churn.lab")
	if reached := mean("spread.reached", "1m"); reached < 0.7 {
		t.Errorf("got a share of %.2f, want most peers", reached)
	}
}

// TestServiceFaults runs soak.lab without its sockets, which one process cannot count.
func TestServiceFaults(t *testing.T) {
	t.Parallel()
	soak, err := os.ReadFile("soak.lab")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "go", strings.Fields("run . coordinator run --seed 1 outages.lab -")...)
	cmd.Stdin = bytes.NewReader(regexp.MustCompile(`.*measure sockets.*`).ReplaceAll(soak, nil))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
