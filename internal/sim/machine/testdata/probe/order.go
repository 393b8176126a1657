package main

import (
	"fmt"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

func init() {
	probes["lost_update"] = losesUpdate
	probes["yield_for_timer"] = func() string {
		var done atomic.Bool
		time.AfterFunc(100*time.Millisecond, func() { done.Store(true) })
		return yieldUntil(&done)
	}
	probes["yield_for_network"] = func() string {
		var done atomic.Bool
		c := must(net.ListenPacket("udp", "127.0.0.1:0"))
		defer c.Close()
		go func() {
			_, _, err := c.ReadFrom(make([]byte, 1))
			done.Store(err == nil)
		}()
		time.Sleep(time.Millisecond)
		must(c.WriteTo([]byte{1}, c.LocalAddr()))
		return yieldUntil(&done)
	}
}

func yieldUntil(done *atomic.Bool) string {
	for !done.Load() {
		runtime.Gosched()
	}
	return "done"
}

// losesUpdate lets goroutines read a counter, save a file and write the counter, until an update is lost.
func losesUpdate() string {
	f := must(os.Create("counter"))
	defer f.Close()
	var counter, updates atomic.Int64
	var lost atomic.Bool
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			for !lost.Load() && updates.Add(1) < 1e5 {
				old := counter.Load()
				must(f.WriteAt([]byte{1}, 0))
				_ = f.Sync()
				if counter.Swap(old+1) != old {
					lost.Store(true)
				}
			}
		})
	}
	all.Wait()
	return fmt.Sprint(lost.Load())
}
