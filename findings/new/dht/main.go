// Command dht is a node of anacrolix/dht that stores immutable items (BEP 44).
//
//	dht BOOT-HOST:PORT…
package main

import (
	"context"
	"crypto/sha1"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"slices"

	"github.com/anacrolix/dht/v2"
	"github.com/anacrolix/dht/v2/bep44"
	"github.com/anacrolix/dht/v2/exts/getput"
	"github.com/anacrolix/dht/v2/krpc"
	"github.com/anacrolix/torrent/bencode"
)

func main() {
	conn, err := net.ListenPacket("udp", ":6881")
	if err != nil {
		log.Fatal(err)
	}
	config := dht.NewDefaultServerConfig()
	config.Conn = conn
	// This replaces the public boot nodes.
	config.StartingNodes = func() ([]dht.Addr, error) { return dht.ResolveHostPorts(os.Args[1:]) }
	node, err := dht.NewServer(config)
	if err != nil {
		log.Fatal(err)
	}
	go node.TableMaintainer()

	http.HandleFunc("GET /nodes", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, len(node.Nodes())) })
	http.HandleFunc("GET /table", func(w http.ResponseWriter, _ *http.Request) { node.WriteStatus(w) })
	http.HandleFunc("PUT /item/{text}", func(w http.ResponseWriter, r *http.Request) {
		text := r.PathValue("text")
		item := func(int64) bep44.Put { return bep44.Put{V: text} }
		if _, err := getput.Put(r.Context(), key(text), node, nil, item); err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
		}
	})
	http.HandleFunc("GET /item/{text}", func(w http.ResponseWriter, r *http.Request) {
		if _, _, err := getput.Get(r.Context(), key(r.PathValue("text")), node, nil, nil); err != nil {
			http.Error(w, err.Error(), http.StatusNotFound)
		}
	})
	http.HandleFunc("GET /listed/{query}", func(w http.ResponseWriter, r *http.Request) {
		found, err := listed(r.Context(), node, r.PathValue("query"))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		fmt.Fprint(w, found)
	})
	log.Fatal(http.ListenAndServe("localhost:8080", nil))
}

// listed asks the first boot node for the nodes near this one, and reports whether it is among them.
func listed(ctx context.Context, node *dht.Server, query string) (bool, error) {
	addr, err := net.ResolveUDPAddr("udp", os.Args[1])
	if err != nil {
		return false, err
	}
	args := krpc.MsgArgs{Target: node.ID()}
	if query == "get_peers" {
		args = krpc.MsgArgs{InfoHash: node.ID()}
	}
	result := node.Query(ctx, dht.NewAddr(addr), query, dht.QueryInput{MsgArgs: args})
	if err := result.ToError(); err != nil {
		return false, err
	}
	return slices.ContainsFunc(result.Reply.R.Nodes, func(n krpc.NodeInfo) bool { return n.ID == node.ID() }), nil
}

func key(text string) [20]byte { return sha1.Sum(bencode.MustMarshal(text)) }
