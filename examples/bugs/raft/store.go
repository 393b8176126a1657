package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
)

// store is the application of one peer, and the Host of its node.
type store struct {
	peer    app.Peer
	life    context.Context
	voters  []string
	socket  net.PacketConn // nil if messages go by Post
	path    string         // of the write-ahead log
	running sync.WaitGroup

	mu   sync.Mutex
	node *Node    // guarded by mu
	wal  *os.File // guarded by mu
}

func start(ctx context.Context, p app.Peer) (*store, error) {
	dir, err := p.Dir()
	if err != nil {
		return nil, err
	}
	s := &store{peer: p, life: ctx, path: filepath.Join(dir, "wal")}
	n, err := strconv.Atoi(app.Getenv(p, "VOTERS"))
	if err != nil {
		return nil, fmt.Errorf("invalid VOTERS; set it to the number of peers: %w", err)
	}
	for i := range n {
		s.voters = append(s.voters, fmt.Sprint("p", i+1))
	}
	mistake := app.Getenv(p, "MISTAKE")
	if !slices.Contains(mistakes, mistake) {
		return nil, fmt.Errorf("unknown MISTAKE %q; use one of %v", mistake, mistakes)
	}
	if app.Getenv(p, "VIA") == "packet" {
		if s.socket, err = p.ListenPacket("raft"); err != nil {
			return nil, err
		}
	}
	s.node = newNode(s, mistake, slices.Index(s.voters, p.Self().Name), n, s.load())
	s.running.Go(s.tick)
	if s.socket != nil {
		s.running.Go(s.listen)
	}
	return s, nil
}

// Close waits for the goroutines, and closes the log.
func (s *store) Close() error {
	if s.socket != nil {
		_ = s.socket.Close()
	}
	s.running.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.wal.Close()
}

// step calls the node with the lock held, unless the application has stopped.
func (s *store) step(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.life.Err() == nil {
		f()
	}
}

func (s *store) tick() {
	for ticks := time.Tick(tickInterval); ; {
		select {
		case <-ticks:
			s.step(s.node.Tick)
		case <-s.life.Done():
			return
		}
	}
}

func (s *store) listen() {
	for buf := make([]byte, app.MaxPacket); ; {
		n, from, err := s.socket.ReadFrom(buf)
		if err != nil {
			return
		}
		s.Receive(app.Member{Name: from.(app.Addr).Member}, buf[:n])
	}
}

// Receive implements app.Receiver.
func (s *store) Receive(from app.Member, payload []byte) {
	var m Message
	must(json.Unmarshal(payload, &m))
	s.step(func() { s.node.Receive(slices.Index(s.voters, from.Name), m) })
}

// Send ignores errors, because Raft repeats its messages.
func (s *store) Send(to int, m Message) {
	b, _ := json.Marshal(m)
	if s.socket != nil {
		_, _ = s.socket.WriteTo(b, app.Addr{Member: s.voters[to], Service: "raft"})
		return
	}
	for _, member := range slices.Backward(s.peer.Members()) {
		if member.Name == s.voters[to] && member.Live() {
			_ = s.peer.Post(member, b, nil)
			return
		}
	}
}

// Elected logs the event that the suite checks.
func (s *store) Elected(term int) { app.Emit(s.peer, "elected", "term", term) }

func (s *store) get(ctx context.Context, key string) (string, error) { return s.set(ctx, key, "") }

// set waits until a leader has answered. Without a value, it reads.
func (s *store) set(ctx context.Context, key, value string) (string, error) {
	result, cancel := make(chan string, 1), func() {}
	s.step(func() { cancel = s.node.Do(key, value, func(v string) { result <- v }) })
	select {
	case v := <-result:
		return v, nil
	case <-ctx.Done():
	case <-s.life.Done():
	}
	s.step(cancel)
	return "", errors.New("no answer from a leader")
}
