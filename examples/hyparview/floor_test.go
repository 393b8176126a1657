package main

import (
	"bytes"
	"container/heap"
	"math/rand/v2"
	"net"
	"runtime"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"peerlab.example/peerlab/app"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// TestFloor runs the whole application, with its JSON, goroutines and timers, on a minimal network in
// testing/synctest. It has no faults, commands or record. --fast cannot be much cheaper than this.
func TestFloor(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	defer runtime.KeepAlive(make([]byte, 64<<20)) // as in package fast
	synctest.Test(t, func(t *testing.T) {
		w := &wire{begin: time.Now(), sockets: map[string]*socket{}}
		all := make([]*overlay, *nodes)
		for i := range all {
			s := &socket{wire: w, addr: app.Addr{Member: floorID(i), Service: service}, in: make(chan datagram, 64)}
			w.sockets[floorID(i)] = s
			o, err := start(t.Context(), barePeer{socket: s, index: i})
			if err != nil {
				t.Fatal(err)
			}
			all[i] = o
		}
		time.Sleep(20 * time.Second)
		for i := range 40 {
			all[0].with(func(n *node) { n.broadcast(strconv.Itoa(i)) })
			time.Sleep(time.Second)
		}
		for i := range all {
			_ = all[i].Close()
		}
		time.Sleep(time.Minute)
		if want := 40 * *nodes * 99 / 100; w.delivered < want {
			t.Errorf("got %d deliveries, want at least %d", w.delivered, want)
		}
	})
}

func floorID(i int) string { return "p" + strconv.Itoa(i+1) + "@10.0.1.100:49152" }

// barePeer has the methods of app.Peer that the application uses.
type barePeer struct {
	app.Peer // nil
	socket   *socket
	index    int
}

func (p barePeer) ListenPacket(string) (net.PacketConn, error) { return p.socket, nil }
func (barePeer) Getenv(string) string                          { return "" }

func (p barePeer) Emit(e *eventv1.Event) {
	p.socket.mu.Lock()
	defer p.socket.mu.Unlock()
	if e.GetCustom().GetKind() == "deliver" {
		p.socket.delivered++
	}
}

func (p barePeer) Members() []app.Member {
	return append([]app.Member{{ID: floorID(0)}, {ID: floorID(1)}}[:min(2, p.index)], app.Member{Self: true})
}

// wire is the network of all sockets.
type wire struct {
	mu        sync.Mutex
	begin     time.Time
	sockets   map[string]*socket
	due       timers
	delivered int
}

// carry delivers packets until none is under way.
func (w *wire) carry() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.due) > 0 {
		wait := w.due[0].at - time.Since(w.begin)
		w.mu.Unlock()
		time.Sleep(wait)
		w.mu.Lock()
		heap.Pop(&w.due).(timer).do()
	}
}

type datagram struct {
	from net.Addr
	data []byte
}

type socket struct {
	net.PacketConn // nil
	*wire
	addr net.Addr
	in   chan datagram
}

func (s *socket) LocalAddr() net.Addr { return s.addr }
func (s *socket) Close() error        { s.in <- datagram{}; return nil }

func (s *socket) ReadFrom(b []byte) (int, net.Addr, error) {
	if d := <-s.in; d.from != nil {
		return copy(b, d.data), d.from, nil
	}
	return 0, nil, net.ErrClosed
}

func (s *socket) WriteTo(b []byte, addr net.Addr) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.due) == 0 {
		go s.carry()
	}
	to, d := s.sockets[addr.(app.Addr).Member], datagram{s.addr, bytes.Clone(b)}
	heap.Push(&s.due, timer{time.Since(s.begin) + 100*time.Microsecond + rand.N(400*time.Microsecond), func() {
		select {
		case to.in <- d:
		default:
		}
	}})
	return len(b), nil
}
