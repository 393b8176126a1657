// Spin waits for a timer that needs its only processor, so the runtime must preempt it.
package main

import (
	"os"
	"runtime"
	"sync/atomic"
	"time"
)

func main() {
	runtime.GOMAXPROCS(1)
	var done atomic.Bool
	time.AfterFunc(50*time.Millisecond, func() { done.Store(true) })
	for !done.Load() {
	}
	os.Stdout.WriteString("waited\n")
}
