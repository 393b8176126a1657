package main

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

var (
	slots              = make(chan struct{}, 1)
	quit               = make(chan struct{})
	global, stopGlobal = context.WithCancel(context.Background())
	group              sync.WaitGroup
	mutex              sync.Mutex
	initJobs           chan func()
	ticks              atomic.Int64
)

func init() {
	initJobs = startWorker()
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			ticks.Add(1)
		}
	}()
}

func startWorker() chan func() {
	jobs := make(chan func())
	go func() {
		for job := range jobs {
			job()
		}
	}()
	return jobs
}

// writeBy lets a worker write the file "data".
func (n *node) writeBy(jobs chan func(), text string) error {
	done := make(chan error)
	jobs <- func() { done <- n.Write("data", text) }
	return <-done
}

func together(f func()) {
	var all sync.WaitGroup
	for range 3 {
		all.Go(f)
	}
	all.Wait()
}

func (*node) Semaphore() {
	together(func() {
		slots <- struct{}{}
		time.Sleep(time.Millisecond)
		<-slots
	})
}

func (*node) QuitChannel() {
	time.AfterFunc(time.Millisecond, func() { close(quit) })
	<-quit
}

func (*node) Context() {
	time.AfterFunc(time.Millisecond, stopGlobal)
	<-global.Done()
}

func (*node) WaitGroup() {
	group.Go(func() { time.Sleep(time.Millisecond) })
	group.Wait()
}

func (*node) Mutex() {
	together(func() {
		mutex.Lock()
		defer mutex.Unlock()
		time.Sleep(time.Millisecond)
	})
}

// HoldMutex returns when a goroutine has the mutex, which it releases only for an instant in each period.
func (*node) HoldMutex(period time.Duration) {
	held := make(chan struct{})
	go func() {
		mutex.Lock()
		close(held)
		for {
			time.Sleep(period)
			mutex.Unlock()
			mutex.Lock()
		}
	}()
	<-held
}

func (n *node) InitWorker(text string) error { return n.writeBy(initJobs, text) }

// InitTicker times out in a simulation if the ticker follows real time.
func (*node) InitTicker() {
	for want := ticks.Load() + 3; ticks.Load() < want; {
		time.Sleep(100 * time.Millisecond)
	}
}

// Libraries start their only worker on first use.
var (
	lazyOnce sync.Once
	lazyJobs chan func()
)

func (n *node) OnceWorker(text string) error {
	lazyOnce.Do(func() { lazyJobs = startWorker() })
	return n.writeBy(lazyJobs, text)
}

func (n *node) MutexWorker(text string) error {
	mutex.Lock()
	if lazyJobs == nil {
		lazyJobs = startWorker()
	}
	mutex.Unlock()
	return n.writeBy(lazyJobs, text)
}

var requests = make(chan chan string)

// Serve starts a worker that answers each request with its name.
func (*node) Serve(name string) {
	go func() {
		for reply := range requests {
			reply <- name
		}
	}()
}

func (*node) Ask() string {
	reply := make(chan string)
	requests <- reply
	return <-reply
}
