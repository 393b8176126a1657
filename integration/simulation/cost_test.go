//go:build linux

package simulation

import (
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"peerlab.example/peerlab/internal/testkit/testfile"
)

var against = flag.String("against", "", "`directory` with another version of peerlab's source, for BenchmarkCost")

// BenchmarkCost measures the CPU time of a seed of whatever-happens.lab without its faults, and what
// a small edit of an application costs until the next result. Versions take turns, so that they meet
// the same load.
//
//	go test -C integration ./simulation -run - -bench Cost -benchtime 3x -timeout 1h -against DIR
func BenchmarkCost(b *testing.B) {
	versions := []*version{newVersion(b, "", "../..")}
	if *against != "" {
		versions = append(versions, newVersion(b, "other-", *against))
	}
	for b.Loop() {
		for _, v := range versions {
			v.measure(b)
		}
	}
	for _, v := range versions {
		b.ReportMetric(v.seed.Seconds()*1000/float64(b.N), v.prefix+"ms/seed")
		b.ReportMetric(v.edit.Seconds()/float64(b.N), v.prefix+"s/edit")
		b.ReportMetric(float64(v.growth)/1e6/float64(b.N), v.prefix+"MB/edit")
	}
}

// version is a copy of peerlab's source, with a cache of its own.
type version struct {
	prefix        string // of its metrics
	source, cache string
	edits         int
	seed, edit    time.Duration // the sums of all rounds, like growth
	growth        int64         // of the cache
}

func newVersion(b *testing.B, prefix, source string) *version {
	b.Helper()
	v := &version{prefix: prefix, source: b.TempDir(), cache: b.TempDir()}
	if err := os.CopyFS(v.source, os.DirFS(source)); err != nil {
		b.Fatal(err)
	}
	v.run(b, "sh", "-c", `grep -Ev '^lab +(chaos|sleep 5s)|^.sim. ' examples/whatever-happens.lab > calm.lab`)
	v.change(b) // fills the caches
	v.change(b) // only the second version of a program makes a core
	return v
}

func (v *version) measure(b *testing.B) {
	b.Helper()
	before := v.cacheSize()
	v.edit += v.change(b)
	v.growth += v.cacheSize() - before
	const few, more = 2, 30 // the first two seeds start their own peers
	v.seed += (v.explore(b, few+more) - v.explore(b, few)) / more
}

// change edits the program, builds it, and runs one seed.
func (v *version) change(b *testing.B) time.Duration {
	b.Helper()
	v.edits++
	line := fmt.Appendf(nil, "package main\n\nfunc init() { println(%d, %d) }\n", v.edits, time.Now().UnixNano())
	testfile.Write(b, filepath.Join(v.source, "cmd", "peerlab", "edit.go"), line)
	return v.run(b, "go", "build", "-trimpath", "-buildvcs=false", "-o", "edited", "./cmd/peerlab") + v.explore(b, 1)
}

func (v *version) explore(b *testing.B, seeds int) time.Duration {
	b.Helper()
	return v.run(b, "./edited", "coordinator", "explore", "--runner=sim", "--jobs=1", fmt.Sprint("--seeds=1..", seeds), "calm.lab")
}

// run runs a command, and returns the CPU time that it and its children used.
func (v *version) run(b *testing.B, name string, args ...string) time.Duration {
	b.Helper()
	goCache, err := exec.CommandContext(b.Context(), "go", "env", "GOCACHE").Output()
	if err != nil {
		b.Fatal(err)
	}
	cmd := exec.CommandContext(b.Context(), name, args...)
	cmd.Dir = v.source
	cmd.Env = append(cmd.Environ(), "XDG_CACHE_HOME="+v.cache, "GOCACHE="+string(goCache[:len(goCache)-1]))
	if out, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

// cacheSize counts a file with several hard links once.
func (v *version) cacheSize() (sum int64) {
	seen := map[uint64]bool{}
	_ = filepath.WalkDir(v.cache, func(path string, _ fs.DirEntry, _ error) error {
		var stat syscall.Stat_t
		if syscall.Lstat(path, &stat) == nil && !seen[stat.Ino] {
			sum, seen[stat.Ino] = sum+stat.Size, true
		}
		return nil
	})
	return sum
}
