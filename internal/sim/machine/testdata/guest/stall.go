package main

import (
	"os"
	"sync"
	"time"
)

var shared sync.RWMutex

func locked() { shared.Lock(); shared.Unlock() }

// work has four goroutines, each with a place for a stall. They say when they were paused.
func work() {
	f := must(os.Create("work"))
	repeat := func(name string, period time.Duration, do func()) {
		for range time.Tick(period) {
			from := time.Now()
			if do(); time.Since(from) > 5*time.Millisecond {
				say("%s goes on", name)
			}
		}
	}
	go repeat("hot", time.Millisecond, func() { locked() })
	go repeat("rare", 20*time.Millisecond, func() { locked() })
	go repeat("read", 20*time.Millisecond, func() { shared.RLock(); shared.RUnlock() })
	repeat("sync", 20*time.Millisecond, func() { must(0, f.Sync()) })
}
