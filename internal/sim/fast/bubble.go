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

// settleTime is how much virtual time passes after a run, so that the last probes of memberlist can
// end.
const settleTime = 2 * time.Minute

// runInBubble runs a simulation in virtual time, as part of the test t. It returns a note
// about goroutines that have not ended, or "". It panics in case of a deadlock.
func runInBubble(t *testing.T, run func()) (left string) {
	over, id := false, ""
	defer func() {
		switch p := recover(); {
		case p != nil && over: // synctest panics if goroutines have not ended
			left = describeLeakedGoroutines(id, command.AllStacks())
		case p != nil:
			panic(p)
		}
	}()
	synctest.Test(t, func(*testing.T) {
		id = bubbleID()
		run()
		<-time.After(settleTime)
		over = true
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
