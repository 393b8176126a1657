package main

import (
	"fmt"
	"os"
	"time"
)

func checkDisk() {
	const rounds = 200
	plain, _ := os.Create("plain")
	synced, _ := os.OpenFile("synced", os.O_CREATE|os.O_WRONLY|os.O_SYNC, 0o600)
	p, killed := newProcess(1), newProcess(2)
	killed.SkipDiskAfter(0)
	for name, c := range map[string]struct {
		call func()
		mean time.Duration
	}{
		"Write":   {func() { plain.WriteString("x") }, 500},
		"WriteAt": {func() { plain.WriteAt([]byte("x"), 0) }, 500},
		"Sync":    {func() { plain.Sync() }, 300 * time.Microsecond},
		"O_SYNC":  {func() { synced.WriteString("x") }, 300 * time.Microsecond},
	} {
		timed := func(run func(func())) time.Duration {
			start := time.Now()
			run(func() {
				for range rounds {
					c.call()
				}
			})
			return time.Since(start) / rounds
		}
		got := timed(p.run)
		must((got-c.mean).Abs() < c.mean/4, fmt.Sprint(name, " takes ", c.mean, ", not ", got))
		must(timed(killed.run) == 0, name+" takes no time after a kill")
		must(timed(func(f func()) { f() }) == 0, name+" takes no time in the coordinator")
	}

	limited, start := newProcess(3), time.Now()
	limited.SkipDiskAfter(10)
	limited.run(func() {
		for range rounds {
			plain.Sync()
		}
	})
	took := time.Since(start)
	must(took >= time.Millisecond && took <= 5*time.Millisecond, fmt.Sprint("ten syncs take 1 to 5 ms, not ", took))

	p.Do(func() { go func() { shared.Lock(); plain.Sync(); shared.Unlock() }() })
	time.Sleep(50 * time.Microsecond)
	must(!shared.TryLock(), "others run during a sync")
	p.SetFrozen(true)
	time.Sleep(time.Millisecond)
	must(shared.TryLock(), "a freeze during a sync does not keep a lock")
}
