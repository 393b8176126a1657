// Command raft is a lab with a key/value store on hashicorp/raft. All members have the same values.
// Only the file streams.go connects the library to peerlab.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/rpc"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() {
	peerlab.Main(app.New("kv", start, append(
		app.Methods("raft", func(s *server) *raft.Raft { return s.raft }), // try "help raft" and "raft stats"
		app.Func("kv bootstrap", "make a cluster of all members", (*server).bootstrap),
		app.Func("kv leader", "show the leader", (*server).leader),
		app.Func("kv set KEY VALUE", "set a key", (*server).set),
		app.Func("kv get KEY", "show the value of a key", (*server).get),
		app.Func("kv peek KEY", "show this peer's copy of a value, which may be old", (*server).peek),
	)...))
}

// server is the application of one peer. It implements raft.FSM.
type server struct {
	peer   app.Peer
	raft   *raft.Raft
	store  *store
	calls  net.Listener // accepts remote calls to Propose
	mu     sync.Mutex
	values map[string]string // guarded by mu
}

func start(_ context.Context, p app.Peer) (*server, error) {
	dir, err1 := p.Dir()
	listener, err2 := p.Listen("raft")
	calls, err3 := p.Listen("calls")
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	store, err := openStore(dir, p.Logger())
	if err != nil {
		return nil, err
	}
	s := &server{peer: p, store: store, calls: calls, values: map[string]string{}}
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.LogOutput, cfg.LogLevel = raft.ServerID(p.Self().Name), p.Logger(), "WARN"
	transport := raft.NewNetworkTransport(streams{listener, p}, 3, time.Second, p.Logger())
	if s.raft, err = raft.NewRaft(cfg, s, store, store, store, transport); err != nil {
		return nil, errors.Join(err, transport.Close(), store.Close())
	}
	s.raft.RegisterObserver(raft.NewObserver(nil, false, s.observe))
	go s.serve()
	return s, nil
}

func (s *server) Close() error {
	return errors.Join(s.calls.Close(), s.raft.Shutdown().Error(), s.store.Close())
}

// observe logs the event "elected" when this peer becomes the leader. Raft calls it as a filter and
// waits for it, so the term is still that of the election.
func (s *server) observe(o *raft.Observation) bool {
	if state, ok := o.Data.(raft.RaftState); ok && state == raft.Leader {
		app.Emit(s.peer, "elected", "term", o.Raft.CurrentTerm())
	}
	return false
}

// Apply implements raft.FSM. An entry is either a key to read, or a key with its new value. Reads
// are also in the log, so that they see all earlier writes.
func (s *server) Apply(l *raft.Log) any {
	app.Emit(s.peer, "applied", "index", l.Index, "term", l.Term)
	var entry []string
	_ = json.Unmarshal(l.Data, &entry)
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(entry) == 2 {
		s.values[entry[0]] = entry[1]
		s.peer.Show("kv", entry[0]+" = "+entry[1])
	}
	return s.values[entry[0]]
}

func (s *server) Snapshot() (raft.FSMSnapshot, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	b, err := json.Marshal(s.values)
	return snapshot(b), err
}

func (s *server) Restore(r io.ReadCloser) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.values)
	return json.NewDecoder(r).Decode(&s.values)
}

// serve accepts calls through package net/rpc.
func (s *server) serve() {
	calls := rpc.NewServer()
	_ = calls.RegisterName("raft", s)
	for conn, err := s.calls.Accept(); err == nil; conn, err = s.calls.Accept() {
		go calls.ServeConn(conn)
	}
}

// Propose adds an entry to the log, and returns the result of Apply. It fails if this peer is not
// the leader.
func (s *server) Propose(entry []byte, value *string) error {
	f := s.raft.Apply(entry, time.Second)
	if f.Error() == nil {
		*value = f.Response().(string)
	}
	return f.Error()
}

// propose calls Propose at the leader.
func (s *server) propose(ctx context.Context, entry ...string) (value string, err error) {
	leader := s.leader()
	if leader == "" {
		return "", app.NoEffect(errors.New("there is no leader"))
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	conn, err := s.peer.Connect(ctx, string(leader), "calls")
	if err != nil {
		return "", app.NoEffect(err) // nothing was sent
	}
	client := rpc.NewClient(conn)
	defer client.Close()
	defer context.AfterFunc(ctx, func() { _ = client.Close() })()
	data, _ := json.Marshal(entry)
	err = client.Call("raft.Propose", data, &value)
	return value, err
}

func (s *server) bootstrap() error {
	var c raft.Configuration
	for _, m := range s.peer.Members() {
		addr := app.Addr{Member: m.Name, Service: "raft"}
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(m.Name), Address: raft.ServerAddress(addr.String())})
	}
	return s.raft.BootstrapCluster(c).Error()
}

func (s *server) leader() raft.ServerID {
	_, id := s.raft.LeaderWithID()
	return id
}

func (s *server) set(ctx context.Context, key, value string) (string, error) {
	return s.propose(ctx, key, value)
}

func (s *server) get(ctx context.Context, key string) (string, error) { return s.propose(ctx, key) }

func (s *server) peek(key string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.values[key]
}
