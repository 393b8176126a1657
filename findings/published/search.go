package main

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"peerlab.example/driver"
)

// version is the buggy or the fixed version of a bug.
type version struct {
	lab   driver.Lab
	args  []string // the suite, and flags for it
	signs []sign
}

// versions returns the two versions of a bug.
func (b bug) versions(lab driver.Lab) (buggy, fixed version) {
	args := []string{b.name + ".lab", "--fast", "--jobs", "1"}
	return version{lab, args, b.signs}, version{lab, append(args, "--set", b.fix), b.signs}
}

// shows reports whether a failure has a symptom of the bug.
func (v version) shows(f driver.Failure) bool {
	text := strings.Join(append([]string{f.Error}, f.Details...), "\n")
	return f.Result == "broken" && slices.ContainsFunc(v.signs, func(s sign) bool {
		return (s.kind == "" || s.kind == f.Kind) && regexp.MustCompile(s.message).MatchString(text)
	})
}

// result is the outcome of a search.
type result struct {
	found  bool // the last seed has shown the bug
	seeds  int
	empty  int   // how many seeds were inconclusive
	others []int // the seeds that failed in another way
	cpu    time.Duration
}

// search tries the seeds from 1 to last until one shows the bug, or until it has used limit of CPU time.
// The first atLeast seeds may exceed the limit, unless that is 0.
func (v version) search(ctx context.Context, atLeast, last int, limit time.Duration) (r result, err error) {
	if limit <= 0 {
		return r, nil
	}
	if err := v.lab.Warm(ctx, v.args...); err != nil {
		return r, err
	}
	// This may take several rounds: each ends at any failure, and --for does not count CPU time.
	for !r.found && r.seeds < last && (r.seeds < atLeast || r.cpu < limit) {
		end, flags := atLeast, []string{"--until-failure", "--shrink", "0"}
		if r.seeds >= atLeast {
			end, flags = last, append(flags, "--for", (limit-r.cpu).String())
		}
		round, err := v.lab.Explore(ctx, r.seeds+1, end, slices.Concat(v.args, flags)...)
		if err != nil {
			return r, err
		}
		r.seeds += round.Runs
		r.empty += round.Empty
		r.cpu += round.CPU
		for _, f := range round.Failures {
			if v.shows(f) {
				r.found = true
			} else if f.Result != "empty" {
				r.others = append(r.others, f.Seeds...)
			}
		}
	}
	slices.Sort(r.others)
	return r, nil
}

// shrink says how many faults of a failing seed remain. Explore writes them to a file beside the suite.
func (v version) shrink(ctx context.Context, seed int, limit time.Duration) (string, error) {
	s, err := v.lab.Explore(ctx, seed, seed, append([]string{"--shrink", limit.String()}, v.args...)...)
	i := slices.IndexFunc(s.Failures, v.shows)
	if i < 0 || s.Failures[i].Shrunk == nil {
		return "not shrunk", err
	}
	shrunk := s.Failures[i].Shrunk
	text := fmt.Sprintf("%d of %d", len(shrunk.Faults), shrunk.From)
	if !shrunk.Finished {
		text += ", unfinished"
	}
	return text, err
}
