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
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(func() app.App { return &kv{} }) }

type kv struct{ running atomic.Pointer[server] }

// server has the state between Start and Stop. It implements raft.FSM.
type server struct {
	peer   app.Peer
	raft   *raft.Raft
	store  *store
	calls  net.Listener // accepts remote calls to Propose
	mu     sync.Mutex
	values map[string]string // guarded by mu
}

func (k *kv) Name() string { return "kv" }

func (k *kv) Start(_ context.Context, p app.Peer) error {
	dir, err1 := p.Dir()
	listener, err2 := p.Listen("raft")
	calls, err3 := p.Listen("calls")
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	store, err := openStore(dir, p.Logger())
	if err != nil {
		return err
	}
	s := &server{peer: p, store: store, calls: calls, values: map[string]string{}}
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.LogOutput, cfg.LogLevel = raft.ServerID(p.Self().Name), p.Logger(), "WARN"
	transport := raft.NewNetworkTransport(streams{listener, p}, 3, time.Second, p.Logger())
	if s.raft, err = raft.NewRaft(cfg, s, store, store, store, transport); err != nil {
		return errors.Join(err, transport.Close(), store.Close())
	}
	s.raft.RegisterObserver(raft.NewObserver(nil, false, s.observe))
	go s.serve()
	k.running.Store(s)
	return nil
}

func (k *kv) Stop(context.Context) error {
	s := k.running.Swap(nil)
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
	_, leader := s.raft.LeaderWithID()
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

func (k *kv) Commands() []app.Spec {
	key, value := app.Param{Name: "key", Kind: app.Word}, app.Param{Name: "value", Kind: app.Word}
	return []app.Spec{
		k.command("bootstrap", "make a cluster of all members", func(_ context.Context, s *server, _ app.Args) (any, error) {
			var c raft.Configuration
			for _, m := range s.peer.Members() {
				addr := app.Addr{Member: m.Name, Service: "raft"}
				c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(m.Name), Address: raft.ServerAddress(addr.String())})
			}
			return nil, s.raft.BootstrapCluster(c).Error()
		}),
		k.command("leader", "show the leader", func(_ context.Context, s *server, _ app.Args) (any, error) {
			_, leader := s.raft.LeaderWithID()
			return string(leader), nil
		}),
		k.command("set", "set a key", func(ctx context.Context, s *server, a app.Args) (any, error) {
			return s.propose(ctx, a.String("key"), a.String("value"))
		}, key, value),
		k.command("get", "show the value of a key", func(ctx context.Context, s *server, a app.Args) (any, error) {
			return s.propose(ctx, a.String("key"))
		}, key),
		k.command("peek", "show this peer's copy of a value, which may be old", func(_ context.Context, s *server, a app.Args) (any, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			return s.values[a.String("key")], nil
		}, key),
	}
}

func (k *kv) command(name, summary string, run func(context.Context, *server, app.Args) (any, error), params ...app.Param) app.Spec {
	example := strings.Join([]string{"kv", name, "colour", "blue"}[:2+len(params)], " ")
	return app.Spec{Name: "kv " + name, Summary: summary, Example: example, Params: params, Run: func(ctx context.Context, _ *app.Env, a app.Args) (any, error) {
		if s := k.running.Load(); s != nil {
			return run(ctx, s, a)
		}
		return nil, app.NoEffect(app.ErrNotStarted)
	}}
}
