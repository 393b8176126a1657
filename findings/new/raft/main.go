// Command raft is a lab for peers that agree on a list of notes with hashicorp/raft.
package main

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/raft"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() { peerlab.Main(func() app.App { return &notes{} }) }

// streams are the connections between the servers of raft.
type streams struct {
	net.Listener
	peer app.Peer
}

// Dial implements raft.StreamLayer. The address of a server is the name of its peer.
func (s streams) Dial(server raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return s.peer.Connect(ctx, string(server), "raft")
}

// store keeps raft's log in memory. While its disk is full, it can remove entries, but not add any.
// A file of bbolt, in which raft-boltdb keeps the log, behaves in the same way.
type store struct {
	*raft.InmemStore
	full atomic.Bool
}

func (s *store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

func (s *store) StoreLogs(logs []*raft.Log) error {
	if s.full.Load() {
		return syscall.ENOSPC
	}
	return s.InmemStore.StoreLogs(logs)
}

type notes struct{ running atomic.Pointer[server] }

// server has the state between Start and Stop.
type server struct {
	raft   *raft.Raft
	agreed raft.MockFSM // keeps all notes
	store  *store
}

func (n *notes) Name() string { return "notes" }

func (n *notes) Start(_ context.Context, p app.Peer) error {
	listener, err := p.Listen("raft")
	if err != nil {
		return err
	}
	cfg := raft.DefaultConfig()
	cfg.LocalID, cfg.LogOutput, cfg.LogLevel = raft.ServerID(p.Self().Name), p.Logger(), "WARN"
	transport := raft.NewNetworkTransport(streams{listener, p}, 3, time.Second, p.Logger())
	s := &server{store: &store{InmemStore: raft.NewInmemStore()}}
	if s.raft, err = raft.NewRaft(cfg, &s.agreed, s.store, s.store, raft.NewInmemSnapshotStore(), transport); err != nil {
		return errors.Join(err, transport.Close())
	}
	n.running.Store(s)
	var c raft.Configuration
	for _, name := range []string{"alice", "bob", "carol"} {
		c.Servers = append(c.Servers, raft.Server{ID: raft.ServerID(name), Address: raft.ServerAddress(name)})
	}
	return s.raft.BootstrapCluster(c).Error()
}

func (n *notes) Stop(context.Context) error { return n.running.Swap(nil).raft.Shutdown().Error() }

func (n *notes) Commands() []app.Spec {
	command := func(name, example, summary string, run func(*server, app.Args) (any, error), params ...app.Param) app.Spec {
		return app.Spec{Name: name, Summary: summary, Example: example, Params: params, Run: func(_ context.Context, _ *app.Env, a app.Args) (any, error) {
			if s := n.running.Load(); s != nil {
				return run(s, a)
			}
			return nil, app.ErrNotStarted
		}}
	}
	return []app.Spec{
		command("notes add", "notes add milk", "add a note, at the leader", func(s *server, a app.Args) (any, error) {
			return nil, s.raft.Apply([]byte(a.String("note")), time.Second).Error()
		}, app.Param{Name: "note", Kind: app.Word}),
		command("notes list", "notes list", "show all notes that this peer has", func(s *server, _ app.Args) (any, error) {
			var all []string
			for _, note := range s.agreed.Logs() {
				all = append(all, string(note))
			}
			return strings.Join(all, " "), nil
		}),
		command("notes leader", "notes leader", "show the leader", func(s *server, _ app.Args) (any, error) {
			if _, leader := s.raft.LeaderWithID(); leader != "" {
				return string(leader), nil
			}
			return nil, errors.New("there is no leader")
		}),
		command("notes disk", "notes disk full", "make the disk full, or ok", func(s *server, a app.Args) (any, error) {
			s.store.full.Store(a.String("state") == "full")
			return nil, nil
		}, app.Param{Name: "state", Kind: app.Word}),
	}
}
