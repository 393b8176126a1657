package fast

import (
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/command"
)

// A "bubble" is a group of goroutines that package testing/synctest runs in virtual time. This file
// runs a simulation in such a bubble, for programs that lack the deterministic runtime of package
// seeded.

// settleTime is how much virtual time passes after a run, so that the goroutines of memberlist's
// last probes can exit.
const settleTime = 2 * time.Minute

// runInBubble runs a simulation in virtual time, as part of the test t. It returns a note
// about goroutines that have not ended, or "". It panics in case of a deadlock.
func runInBubble(t *testing.T, run func()) (leaked string) {
	finished, id := false, ""
	defer func() {
		switch p := recover(); {
		case p != nil && finished: // synctest panics if goroutines have not ended
			leaked = describeLeakedGoroutines(id, command.AllStacks())
		case p != nil:
			panic(p)
		}
	}()
	synctest.Test(t, func(*testing.T) {
		id = bubbleID()
		run()
		<-time.After(settleTime)
		finished = true
	})
	return ""
}

var (
	// inBubble matches the first line of the stack of a goroutine in a bubble. createdBy matches
	// the function that started the goroutine, without its import path.
	inBubble  = regexp.MustCompile(`^goroutine \d+ \[.*synctest bubble (\d+)`)
	createdBy = regexp.MustCompile(`(?m)^created by (?:.*/)?(\S+)`)
)

// bubbleID returns the number of the current bubble, as it appears in stacks.
func bubbleID() string {
	buf := make([]byte, 1<<10) // enough for the first line
	return bubbleIDOf(string(buf[:runtime.Stack(buf, false)]))
}

func bubbleIDOf(stack string) string {
	if m := inBubble.FindStringSubmatch(stack); m != nil {
		return m[1]
	}
	return ""
}

// describeLeakedGoroutines describes the goroutines of a bubble that have not ended, and the functions that
// started them.
func describeLeakedGoroutines(id, stacks string) string {
	n, by := 0, []string{}
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		if bubbleIDOf(stack) != id {
			continue
		}
		n++
		if place := createdBy.FindStringSubmatch(stack); len(place) > 0 && !slices.Contains(by, place[1]) {
			by = append(by, place[1])
		}
	}
	slices.Sort(by)
	return fmt.Sprintf("goroutines still running after their peers exited: %d, started by %s", n, strings.Join(by, ", "))
}
