// Command probe uses each source of nondeterminism, and prints a checksum of what it has seen of each.
package main

import (
	"context"
	crand "crypto/rand"
	"fmt"
	"hash/maphash"
	"iter"
	"log"
	"math/rand/v2"
	"net"
	"os"
	"reflect"
	"runtime"
	"strconv"
	"sync"
	"testing/synctest"
	"time"
	_ "unsafe" // for go:linkname
	"weak"

	"peerlab.example/peerlab/internal/sim/seeded"
)

var (
	atInit = rand.Int() + int(time.Now().UnixNano()) + int(crand.Text()[0]) + mapOnStack()
	global = map[string]int{"a": 1, "b": 2, "c": 3, "d": 4, "e": 5, "f": 6, "g": 7, "h": 8, "i": 9, "j": 10, "k": 11}
	pool   = sync.Pool{New: func() any { return new(int) }}
	shared sync.Mutex
)

//go:linkname nanotime runtime.nanotime
func nanotime() int64

//go:linkname cheaprand runtime.cheaprand
func cheaprand() uint32

//go:linkname cheaprandn runtime.cheaprandn
func cheaprandn(n uint32) uint32

//go:linkname cheaprand64 runtime.cheaprand64
func cheaprand64() int64

func mapOnStack() (sum int) {
	m := map[int]bool{}
	for i := range 20 {
		m[i] = true
	}
	for i := range m {
		sum = sum*31 + i
	}
	return sum
}

type key struct {
	name string
	at   any
}

var probes = []struct {
	name string
	run  func(i int, see func(int))
}{
	{"order", func(i int, see func(int)) { runtime.Gosched(); see(i) }},
	{"preemption", func(i int, see func(int)) {
		for n := 0; i == 0 && n < 3e5; n++ {
			rand.Int()
		}
		see(i)
	}},
	{"select", func(_ int, see func(int)) {
		c := make(chan int)
		close(c)
		select {
		case <-c:
			see(1)
		case <-c:
			see(2)
		}
	}},
	{"timers", func(i int, see func(int)) {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		time.AfterFunc(0, func() { see(rand.Int()) })
		select {
		case <-ctx.Done():
		case <-time.After(time.Second):
			see(i)
		}
	}},
	{"mutex", func(i int, see func(int)) {
		shared.Lock()
		defer shared.Unlock()
		time.Sleep(time.Millisecond) // a plain bubble would hang
		see(i)
	}},
	{"random", func(_ int, see func(int)) {
		see(atInit + rand.Int() + int(crand.Text()[0]) + int(maphash.String(maphash.MakeSeed(), "x")))
	}},
	{"linkname", func(_ int, see func(int)) {
		see(int(nanotime()) + int(cheaprand()) + int(cheaprandn(1000)) + int(cheaprand64()))
	}},
	{"spinning", func(i int, see func(int)) {
		c := make(chan int)
		close(c)
		for range 3000 {
			<-c
		}
		see(i)
	}},
	{"maps", func(_ int, see func(int)) {
		for _, v := range global {
			see(v)
		}
	}},
	{"pointer keys", func(_ int, see func(int)) {
		a, b, c := map[*int]int{}, map[key]int{}, map[chan int]int{}
		var d sync.Map
		for n := range 30 {
			a[&n], b[key{"x", new(n)}] = n, n
			reflect.ValueOf(c).SetMapIndex(reflect.ValueOf(make(chan int)), reflect.ValueOf(n))
			d.Store(new(n), n)
		}
		visit(a, see)
		visit(b, see)
		visit(c, see)
		d.Range(func(_, v any) bool { see(v.(int)); return true })
	}},
	{"pool", func(_ int, see func(int)) {
		n := pool.Get().(*int)
		*n++
		see(*n)
		time.Sleep(rand.N(time.Second))
		pool.Put(n)
	}},
	{"weak", func(i int, see func(int)) {
		w := weak.Make(new([64]byte))
		if time.Sleep(time.Second); w.Value() != nil {
			see(i)
		}
	}},
	{"polls", func(i int, see func(int)) {
		for start := time.Now(); i < 3 && time.Since(start) < 100*time.Microsecond; {
		}
		see(i + time.Now().Nanosecond())
	}},
	{"init", func(i int, see func(int)) { jobs <- func() { see(i + rand.Int() + int(ticks.Load())) } }},
	{"files", func(i int, see func(int)) { _, _ = os.ReadDir("."); see(i) }},
	{"threads", func(i int, see func(int)) {
		if i == 0 {
			runtime.LockOSThread()
		}
		if i == 1 && rand.N(5) == 0 {
			runtime.GC()
		}
		next, stop := iter.Pull(func(yield func(int) bool) { time.Sleep(1); yield(i) })
		defer stop()
		n, _ := next()
		see(n)
	}},
}

var earlier = make(chan int)

// disturb has what no seed can make deterministic.
var disturb = map[string]func(){
	"socket": func() {
		if c, err := net.ListenPacket("udp", "127.0.0.1:0"); err == nil {
			c.Close()
		}
	},
	"goroutine": func() { <-earlier },
}

func visit[K comparable](m map[K]int, see func(int)) {
	for k, v := range m {
		if found, ok := m[k]; !ok || found != v {
			panic("a key is lost")
		}
		delete(m, k)
		see(v)
	}
}

func main() {
	seed, _ := strconv.ParseUint(os.Args[1], 10, 64)
	defer seeded.Suspend()()
	if check := checks[os.Args[1]]; check != nil {
		fmt.Println("disturbed:", seeded.Run(seeded.Coordinator(1), check).Disturbed)
		return
	}
	go func() { // disturbs the heap and the scheduler
		for range time.Tick(time.Millisecond) {
			pool.Put(new(len(fmt.Sprint(make([]int, rand.N(100))))))
			select {
			case earlier <- 1:
			default:
			}
		}
	}()
	var mu sync.Mutex
	var garbage []*int
	p := newProcess(seed)
	sums := make([]int, len(probes))
	order := seeded.Run(p.Group, func() {
		var all sync.WaitGroup
		fmt.Print("fmt ")
		log.New(os.Stderr, "", 0).Print("log")
		println("println", 1)
		if len(os.Args) > 2 {
			disturb[os.Args[2]]()
		}
		for p, probe := range probes {
			for i := range 30 {
				all.Go(func() {
					for range 10 {
						probe.run(i, func(n int) {
							mu.Lock()
							defer mu.Unlock()
							sums[p], garbage = sums[p]*1000003+n, make([]*int, 100)
						})
					}
				})
			}
		}
		all.Wait()
		synctest.Wait()
	})
	runtime.KeepAlive(garbage)
	for p, probe := range probes {
		fmt.Printf("%s %x\n", probe.name, uint64(sums[p]))
	}
	fmt.Printf("%+v %q\n", order, p.printed)
}
