// Command world has the values of six libraries at its prompt.
package main

import (
	"context"
	"errors"
	"io"
	"iter"
	"log"
	"net"
	"path/filepath"
	"time"

	"github.com/google/btree"
	"github.com/hashicorp/memberlist"
	hraft "github.com/hashicorp/raft"
	"github.com/syndtr/goleveldb/leveldb"
	"github.com/syndtr/goleveldb/leveldb/storage"
	bolt "go.etcd.io/bbolt"
	"go.etcd.io/raft/v3"

	"peerlab.example/peerlab"
	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/app/eval"
)

func main() { peerlab.Main(app.New("world", start, eval.Command((*world).variables))) }

type world struct {
	db    *bolt.DB
	store *raft.MemoryStorage
	node  raft.Node
	ml    *memberlist.Memberlist
}

func (w *world) variables() map[string]any {
	return map[string]any{
		"db": w.db, "withStringer": bolt.WithKVStringer, "hex": bolt.HexKVStringer, "pairs": pairs,
		"node": w.node, "store": w.store,
		"ml": w.ml, "config": config, "create": memberlist.Create, "udp": net.ResolveUDPAddr,
		"raft.NewRaft": hraft.NewRaft, "raft.DefaultConfig": hraft.DefaultConfig, "fsm": &hraft.MockFSM{},
		"logs": hraft.NewInmemStore(), "snapshots": hraft.NewInmemSnapshotStore(), "transport": hraft.NewInmemTransport,
		"leveldb.Open": leveldb.Open, "memory": storage.NewMemStorage,
		"newTree": btree.NewG[int], "after": time.AfterFunc,
	}
}

func start(_ context.Context, peer app.Peer) (*world, error) {
	dir, err := peer.Dir()
	if err != nil {
		return nil, err
	}
	w := &world{store: raft.NewMemoryStorage()}
	if w.db, err = bolt.Open(filepath.Join(dir, "db"), 0o600, nil); err != nil {
		return nil, err
	}
	w.node = raft.StartNode(&raft.Config{
		ID: 1, ElectionTick: 10, HeartbeatTick: 1, Storage: w.store, MaxInflightMsgs: 16, MaxSizePerMsg: 4096,
		Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
	}, []raft.Peer{{ID: 1}})
	w.ml, err = memberlist.Create(config())
	return w, err
}

func (w *world) Close() error {
	w.node.Stop()
	return errors.Join(w.ml.Shutdown(), w.db.Close())
}

func config() *memberlist.Config {
	c := memberlist.DefaultLocalConfig()
	c.Name, c.BindAddr, c.BindPort, c.LogOutput = "anna", "127.0.0.1", 0, io.Discard
	return c
}

// pairs exists because none of the libraries returns an iterator.
func pairs(b *bolt.Bucket) iter.Seq2[[]byte, []byte] {
	return func(yield func(k, v []byte) bool) {
		c := b.Cursor()
		for k, v := c.First(); k != nil && yield(k, v); {
			k, v = c.Next()
		}
	}
}
