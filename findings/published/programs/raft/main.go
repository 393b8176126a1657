// Command raft serves a list of values on which alice, bob and carol agree with hashicorp/raft.
// At the leader, PUT /VALUE adds a value, and GET / lists all values. GET /local lists the values
// that one server has applied.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	wal "github.com/hashicorp/raft-wal"
)

var (
	name     = flag.String("name", "", "the name of this server")
	useWAL   = flag.Bool("wal", false, "keep the log in raft-wal instead of raft-boltdb")
	keep     = flag.Uint64("keep", 10240, "the entries between two snapshots, and the entries that stay after one")
	fastPath = flag.Bool("fastpath", true, "handle heartbeats outside of raft's main loop")
)

func main() {
	flag.Parse()
	values := &list{}
	server, err := start(values)
	if err != nil {
		log.Fatal(err)
	}
	http.HandleFunc("PUT /{value}", func(w http.ResponseWriter, r *http.Request) {
		if err := server.Apply([]byte(r.PathValue("value")), time.Second).Error(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	})
	http.HandleFunc("GET /", func(w http.ResponseWriter, _ *http.Request) {
		if err := server.Barrier(time.Second).Error(); err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, values.all())
	})
	http.HandleFunc("GET /local", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, values.all()) })
	log.Fatal(http.ListenAndServe(":8080", nil))
}

func start(values *list) (*raft.Raft, error) {
	config := raft.DefaultConfig()
	config.LocalID, config.LogLevel = raft.ServerID(*name), "INFO"
	config.SnapshotInterval, config.SnapshotThreshold, config.TrailingLogs = time.Second, *keep, *keep
	logs, err := openStore()
	if err != nil {
		return nil, err
	}
	snapshots, err := raft.NewFileSnapshotStore(".", 2, os.Stderr)
	if err != nil {
		return nil, err
	}
	transport, err := listen()
	if err != nil {
		return nil, err
	}
	server, err := raft.NewRaft(config, values, logs, logs, snapshots, transport)
	if err != nil {
		return nil, err
	}
	var cluster raft.Configuration
	for _, id := range []raft.ServerID{"alice", "bob", "carol"} {
		cluster.Servers = append(cluster.Servers, raft.Server{ID: id, Address: raft.ServerAddress(id + ":7000")})
	}
	if err := server.BootstrapCluster(cluster).Error(); !errors.Is(err, raft.ErrCantBootstrap) {
		return server, err
	}
	return server, nil
}

type store interface {
	raft.LogStore
	raft.StableStore
}

func openStore() (store, error) {
	if *useWAL {
		return wal.Open(".", wal.WithSegmentSize(64<<10))
	}
	return raftboltdb.NewBoltStore("raft.db")
}

func listen() (raft.Transport, error) {
	address, err := net.ResolveTCPAddr("tcp", *name+":7000")
	if err != nil {
		return nil, err
	}
	transport, err := raft.NewTCPTransport(":7000", address, 3, 10*time.Second, os.Stderr)
	if *fastPath {
		return transport, err
	}
	return noFastPath{transport}, err
}

// noFastPath passes heartbeats to raft's main loop, as the interface raft.Transport allows.
type noFastPath struct{ *raft.NetworkTransport }

func (noFastPath) SetHeartbeatHandler(func(raft.RPC)) {}
