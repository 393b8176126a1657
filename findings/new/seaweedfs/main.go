// Command seaweedfs is a lab for peers that agree on values with seaweedfs/raft. It starts the
// library in the same order as a master of SeaweedFS.
package main

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/seaweedfs/raft"
	"github.com/seaweedfs/raft/protobuf"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
)

func main() {
	raft.RegisterCommand(&change{})
	peerlab.Main(func() app.App { return &kv{} })
}

type kv struct{ running atomic.Pointer[server] }

// server has the state between Start and Stop.
type server struct {
	raft raft.Server
	grpc *grpc.Server
}

func (k *kv) Name() string { return "kv" }

func (k *kv) Start(_ context.Context, p app.Peer) error {
	dir, err1 := p.Dir()
	listener, err2 := p.Listen("raft")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(dir, "snapshot"), 0o700); err != nil {
		return err
	}
	// The library keeps connections in a global variable, by address. Simulated peers share it, so
	// each peer uses addresses of its own: its ID and the name of the other peer.
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		_, name, _ := strings.Cut(address, ">")
		return p.Connect(ctx, name, "raft")
	}
	transport := raft.NewGrpcTransporter(grpc.WithContextDialer(dial), grpc.WithTransportCredentials(insecure.NewCredentials()))
	v := &values{m: map[string]string{}}
	r, err := raft.NewServer(p.Self().Name, dir, transport, v, v, "")
	if err != nil {
		return err
	}
	r.SetHeartbeatInterval(300 * time.Millisecond) // like SeaweedFS
	r.SetElectionTimeout(10 * time.Second)
	s := &server{r, grpc.NewServer()}
	protobuf.RegisterRaftServer(s.grpc, raft.NewGrpcServer(r))
	go func() { _ = s.grpc.Serve(listener) }()
	if err := errors.Join(r.LoadSnapshot(), r.Start()); err != nil {
		return err
	}
	for _, name := range []string{"alice", "bob", "carol"} {
		if err := r.AddPeer(name, "passthrough:///"+p.Self().ID+">"+name); err != nil {
			return err
		}
	}
	k.running.Store(s)
	if r.IsLogEmpty() && p.Self().Name == "alice" {
		_, err = r.Do(&raft.DefaultJoinCommand{Name: "alice"})
	}
	return err
}

func (k *kv) Stop(context.Context) error {
	s := k.running.Swap(nil)
	s.grpc.Stop()
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		s.raft.Stop() // waits long if another server cannot be reached
	}()
	select {
	case <-stopped:
	case <-time.After(time.Second):
	}
	return nil
}
