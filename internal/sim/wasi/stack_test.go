//go:build !race

package wasi

import (
	goruntime "runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestPlaceOfLoop reads the stack of a program that does not pause. That is a data race by design.
func TestPlaceOfLoop(t *testing.T) {
	program := testProgram(t)
	// Go cannot interrupt the loop: it needs a thread of its own, and would block a garbage collection.
	defer goruntime.GOMAXPROCS(goruntime.GOMAXPROCS(4))
	defer debug.SetGCPercent(debug.SetGCPercent(-1))
	for where, want := range map[string]string{
		"calls":     "/loop.go:20",
		"leaf":      "/loop.go:23",
		"goroutine": "main.leaf at ",
	} {
		l := newLab(t)
		p := l.start(program, alice, "loop", where)
		l.Run(time.Millisecond)
		released, err := strconv.ParseUint(strings.TrimSpace(l.out.String()), 0, 32)
		if err != nil {
			t.Fatal(err)
		}
		memory, found := l.instances[p].module.Memory(), make(chan string)
		go func() {
			var why string
			ticks := time.NewTicker(10 * time.Millisecond)
			defer ticks.Stop()
			for i := 0; i < 1000 && !strings.Contains(why, want); i++ {
				<-ticks.C
				_, loop := l.Progress()
				why = loop.Why
			}
			memory.WriteByte(uint32(released), 1)
			found <- why
		}()
		l.Run(time.Minute)
		why := <-found
		if !strings.HasPrefix(why, "alice is in an endless loop") || !strings.Contains(why, want) {
			t.Errorf("%s: want %q in:\n%s", where, want, why)
		}
		t.Log(why)
	}
}
