package main

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"runtime/pprof"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/internal/sim/seeded"
)

// checks run as the coordinator, and panic if a group does not behave as a process.
var checks = map[string]func(){
	"program": inPeer(checkProgram), "clock": checkClock, "polling": inPeer(checkPolling), "freeze": checkFreeze,
	"hurry": checkHurry, "end": checkEnd, "shared": checkShared, "dead": checkDead, "disk": checkDisk,
	"subprocesses": inPeer(checkSubprocesses), "sockets": inPeer(checkSockets), "park": inPeer(checkPark),
}

var (
	initTime = time.Now()
	jobs     = make(chan func())
	ownJobs  = make(chan func(), 1)
	slots    = make(chan struct{}, 1)
	ticks    atomic.Int64
	once     sync.Once
	lazy     = sync.OnceValue(count)
)

func init() {
	go work(jobs)
	go func() {
		for range time.Tick(100 * time.Millisecond) {
			ticks.Add(1)
		}
	}()
}

func work(jobs chan func()) {
	for job := range jobs {
		job()
	}
}

// count returns a counter of seconds.
func count() *atomic.Int64 {
	var n atomic.Int64
	go func() {
		for range time.Tick(time.Second) {
			n.Add(1)
		}
	}()
	return &n
}

func grows(n *atomic.Int64) bool {
	before := n.Load()
	time.Sleep(time.Minute)
	return n.Load() > before
}

func must(ok bool, what string) {
	if !ok {
		panic("want that " + what)
	}
}

type process struct {
	seeded.Group
	printed string
	code    int
	dead    bool
}

func newProcess(seed uint64) *process {
	p := &process{}
	p.Group = seeded.Peer(seed, "probe").Next(p)
	return p
}

func (p *process) Print(text string)    { p.printed += text }
func (p *process) Exit(code int)        { p.code = code; runtime.Goexit() }
func (p *process) AtExit(func() error)  {}
func (p *process) Dead() bool           { return p.dead }
func (p *process) Discards(string) bool { return p.dead }

// run waits for f in a goroutine of the process.
func (p *process) run(f func()) {
	done := make(chan struct{})
	p.Do(func() { go func() { defer close(done); f() }() })
	select {
	case <-done:
	case <-time.After(100 * time.Hour):
		panic("a goroutine is stuck")
	}
}

func inPeer(f func()) func() { return func() { newProcess(1).run(f) } }

func checkProgram() {
	must(initTime.Year() == 2027, "init sees the date")
	must(grows(&ticks), "a ticker of init follows the clock")
	path, _ := os.Executable()
	must(path == "original", "the worker hides its path")
	_, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	must(pprof.StartCPUProfile(io.Discard) == nil, "a profile starts")
	time.Sleep(time.Second)
	pprof.StopCPUProfile()
	stop()
	synctest.Test(new(testing.T), func(*testing.T) {
		<-time.After(time.Hour)
		must(time.Now().Year() == 2000, "a test has its own bubble")
	})
}

func checkClock() {
	p, start := newProcess(1), time.Now()
	p.SetSkew(time.Hour)
	p.run(func() {
		first := time.Now()
		must(first.Unix()-start.Unix() == 3600 && first.Sub(start) < time.Second, "only the wall clock is ahead")
		must(time.Now().After(first), "timestamps differ")
		linked := nanotime()
		time.Sleep(time.Second)
		must(time.Since(first) > time.Second, "a sleep does not end early")
		must(time.Duration(nanotime()-linked).Round(time.Millisecond) == time.Second, "the runtime's clock is virtual")
	})
	must(time.Now().Unix()-start.Unix() == 1, "other clocks are right")
}

func checkPolling() {
	var flag atomic.Bool
	var plain int32
	var end time.Time
	var ctx context.Context
	closed, buffered, echo := make(chan int), make(chan int, 1), make(chan int)
	close(closed)
	go func() {
		for v := range echo {
			echo <- v
		}
	}()
	for _, over := range []func() bool{
		flag.Load,
		func() bool { return time.Now().After(end) },
		func() bool { return ctx.Err() != nil },
		func() bool { runtime.Gosched(); return atomic.LoadInt32(&plain) == 1 },
		func() bool { shared.Lock(); defer shared.Unlock(); return atomic.LoadInt32(&plain) == 1 },
		func() bool {
			select {
			case <-ctx.Done():
				return true
			default:
				return false
			}
		},
		func() bool {
			select {
			case <-ctx.Done():
				return true
			case <-closed:
				return false
			}
		},
		func() bool { _, open := <-closed; return open || atomic.LoadInt32(&plain) == 1 },
		func() bool { buffered <- 1; return <-buffered == int(atomic.LoadInt32(&plain)) },
		func() bool { echo <- 1; return <-echo == int(atomic.LoadInt32(&plain)) },
		func() bool { return nanotime() > 0 && atomic.LoadInt32(&plain) == 1 },
	} {
		var cancel func()
		ctx, cancel = context.WithCancel(context.Background())
		end = time.Now().Add(time.Millisecond)
		atomic.StoreInt32(&plain, 0)
		time.AfterFunc(time.Millisecond, func() { flag.Store(true); atomic.StoreInt32(&plain, 1); cancel() })
		for !over() {
		}
		must(time.Since(end).Abs() < time.Millisecond, "a loop ends in time")
		<-ctx.Done()
	}
}

func checkFreeze() {
	p := newProcess(1)
	var n *atomic.Int64
	p.run(func() {
		n = count()
		go func() { shared.Lock(); time.Sleep(time.Second); n.Add(1); shared.Unlock() }()
	})
	synctest.Wait()
	p.SetFrozen(true)
	must(!grows(n), "timers stop, even under a lock")
	p.SetFrozen(false)
	must(grows(n), "timers go on")
}

func checkHurry() {
	p, start := newProcess(1), time.Now()
	time.AfterFunc(time.Millisecond, func() { p.Hurry(3600) })
	p.run(func() {
		time.Sleep(time.Hour)
		ticks := time.Tick(time.Hour)
		<-ticks
		<-ticks
	})
	must(time.Since(start).Round(time.Second) == 3*time.Second, "old and new waits are shorter")
}

func checkEnd() {
	p := newProcess(1)
	ctx, cancel := context.WithCancel(context.Background())
	var n *atomic.Int64
	p.run(func() {
		n = count()
		time.AfterFunc(time.Second, func() { n.Add(1) })
		context.AfterFunc(ctx, func() { n.Add(1) })
	})
	p.End()
	cancel()
	must(!grows(n), "no goroutine runs")
}

func checkShared() {
	p, pooled := newProcess(1), make(chan func())
	var rounds atomic.Int64
	var started, service *atomic.Int64
	var rw sync.RWMutex
	hold := func(acquire, release func()) {
		for {
			acquire()
			time.Sleep(time.Second)
			release()
			rounds.Add(1)
		}
	}
	p.run(func() {
		once.Do(func() { started = count() })
		lazy()
		shared.Lock()
		service = count()
		shared.Unlock()
		go work(ownJobs)
		go work(pooled)
		for range 3 {
			go hold(shared.Lock, shared.Unlock)
			go hold(rw.RLock, rw.RUnlock)
			go hold(func() { slots <- struct{}{} }, func() { <-slots })
			go hold(func() {
				select {
				case slots <- struct{}{}:
				case <-time.After(time.Hour):
				}
			}, func() { <-slots })
		}
	})
	synctest.Wait()
	p.End()
	must(grows(started) && grows(lazy()), "the goroutine of a package's Once goes on")
	must(grows(service), "so does one that was started under a package's mutex")
	must(!grows(&rounds), "holders of locks stop")
	must(shared.TryLock() && rw.TryLock() && len(slots) == 0, "all locks are free")
	newProcess(2).run(func() {
		done := make(chan int)
		pooled <- func() { close(done) }
		<-done
		ownJobs <- func() {}
		must(len(ownJobs) == 1, "an ended group takes nothing from a package's channel")
	})
}

func checkDead() {
	p := newProcess(1)
	var f *os.File
	p.run(func() {
		f, _ = os.Create("kept")
		f.WriteString("old")
		os.Exit(3)
	})
	must(p.code == 3, "os.Exit reaches the system")
	p.dead = true
	p.run(func() {
		f.WriteString("more")
		f.Truncate(1)
		os.WriteFile("kept", []byte("new"), 0o600)
		os.Rename("kept", "moved")
		os.Remove("kept")
		root, _ := os.OpenRoot(".")
		root.Create("kept")
		panic("unseen")
	})
	synctest.Wait()
	text, _ := os.ReadFile("kept")
	must(string(text) == "old", "the file is unchanged")
}

func checkSubprocesses() {
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	out, err := exec.CommandContext(ctx, "head", "-c", "1000000", "/dev/zero").Output()
	must(err == nil && len(out) == 1e6, "much output arrives before the timeout")
	cat := exec.CommandContext(ctx, "cat")
	cat.Stdin = strings.NewReader("input")
	out, _ = cat.Output()
	must(string(out) == "input", "input arrives")
	time.AfterFunc(10*time.Millisecond, cancel)
	must(exec.CommandContext(ctx, "sleep", "1000").Run() != nil, "a timer can end a subprocess")
	time.Sleep(time.Hour)
}

func checkSockets() {
	l, _ := net.Listen("tcp", "127.0.0.1:0")
	accepted := make(chan net.Conn)
	go func() { c, _ := l.Accept(); accepted <- c }()
	time.Sleep(time.Hour)
	start := time.Now()
	c, _ := net.Dial("tcp", l.Addr().String())
	defer (<-accepted).Close()
	c.SetDeadline(time.Now().Add(10 * time.Millisecond))
	_, err := c.Read(make([]byte, 1))
	must(errors.Is(err, os.ErrDeadlineExceeded) && time.Since(start) < time.Minute, "virtual time waits for sockets")
}
