package main

import (
	"container/heap"
	"flag"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"
)

var nodes = flag.Int("nodes", 300, "the number of nodes in TestLoop and TestFloor")

// TestLoop does what testdata/bench.lab does, in a bare event loop. It tests the protocol alone.
func TestLoop(t *testing.T) {
	l := newLoop(*nodes)
	l.run(20 * time.Second)
	var copies int
	for i := range 40 {
		l.reached, copies = 0, l.copies()
		l.nodes["p1"].broadcast(strconv.Itoa(i))
		l.run(time.Second)
	}
	if copies = l.copies() - copies; l.reached < *nodes*99/100 || copies > *nodes/10 {
		t.Errorf("the last broadcast reached %d of %d nodes, with %d needless copies; want a whole tree", l.reached, *nodes, copies)
	}
}

// loop runs nodes in one goroutine, without peerlab.
type loop struct {
	random  *rand.Rand
	now     time.Duration
	due     timers
	names   []string
	nodes   map[string]*node
	reached int // counts the events "deliver"
}

func newLoop(n int) *loop {
	l := &loop{random: rand.New(rand.NewPCG(1, 2)), nodes: map[string]*node{}}
	for i := range n {
		name := "p" + strconv.Itoa(i+1)
		l.names = append(l.names, name)
		l.nodes[name] = newNode(place{l, i}, settings{active: 5, passive: 30}, name, l.random)
		l.nodes[name].start()
	}
	return l
}

func (l *loop) run(d time.Duration) {
	end := l.now + d
	for len(l.due) > 0 && l.due[0].at <= end {
		t := heap.Pop(&l.due).(timer)
		l.now = t.at
		t.do()
	}
	l.now = end
}

func (l *loop) copies() (sum int) {
	for _, n := range l.nodes {
		sum += n.copies
	}
	return sum
}

// place is the world of one node.
type place struct {
	*loop
	index int
}

func (p place) after(d time.Duration, do func()) { heap.Push(&p.due, timer{p.now + d, do}) }

// send takes 1 ms, and a little more.
func (p place) send(to string, m message) {
	delay := time.Millisecond + time.Duration(p.random.IntN(1000))
	p.after(delay, func() { p.nodes[to].receive(p.names[p.index], m) })
}

func (p place) emit(kind string, _ ...any) {
	if kind == "deliver" {
		p.reached++
	}
}

func (p place) contact() string {
	if p.index == 0 {
		return ""
	}
	return p.names[p.random.IntN(p.index)]
}

type timer struct {
	at time.Duration
	do func()
}

// timers is a heap with the earliest timer on top.
type timers []timer

func (t timers) Len() int           { return len(t) }
func (t timers) Less(i, j int) bool { return t[i].at < t[j].at }
func (t timers) Swap(i, j int)      { t[i], t[j] = t[j], t[i] }
func (t *timers) Push(x any)        { *t = append(*t, x.(timer)) }

func (t *timers) Pop() any {
	last := (*t)[len(*t)-1]
	*t = (*t)[:len(*t)-1]
	return last
}
