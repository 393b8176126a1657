// Command memberlist is one member of hashicorp/memberlist, with the settings for a LAN.
//
//	memberlist [flags] NAME IP PEER…
//
// It joins the peers of its cluster, whose names begin with the same letter. On port 8080,
// GET /members lists the members that it believes alive. SIGTERM makes it leave.
package main

import (
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"
	"os/signal"
	"reflect"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/memberlist"
)

func main() {
	config := memberlist.DefaultLANConfig()
	labels := flag.Bool("labels", false, "label all traffic with the cluster, if this version has labels")
	flag.DurationVar(&config.DeadNodeReclaimTime, "reclaim", 0, "when a dead member may return at another address")
	flag.Parse()
	config.Name, config.BindAddr, config.AdvertiseAddr = flag.Arg(0), flag.Arg(1), flag.Arg(1)
	cluster := config.Name[:1]
	if label := reflect.ValueOf(config).Elem().FieldByName("Label"); *labels && label.IsValid() {
		label.SetString(cluster)
	}
	refused := new(conflicts)
	config.Conflict = refused
	list, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	for _, peer := range flag.Args()[2:] {
		if strings.HasPrefix(peer, cluster) {
			go stayJoined(list, peer)
		}
	}
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string][]string{"alive": alive(list), "refused": refused.recent()})
	})
	go func() { log.Fatal(http.ListenAndServe("localhost:8080", nil)) }()
	<-stop
	_ = list.Leave(5 * time.Second)
}

// stayJoined joins a peer whenever it is missing. The library does not heal a split by itself.
func stayJoined(list *memberlist.Memberlist, peer string) {
	for ; ; time.Sleep(5 * time.Second) {
		if !slices.Contains(alive(list), peer) {
			_, _ = list.Join([]string{peer})
		}
	}
}

func alive(list *memberlist.Memberlist) (names []string) {
	for _, m := range list.Members() {
		names = append(names, m.Name)
	}
	slices.Sort(names)
	return names
}

// conflicts has the last time at which the library refused an address of each member. It only explains failures.
type conflicts struct{ times sync.Map }

func (c *conflicts) NotifyConflict(known, _ *memberlist.Node) { c.times.Store(known.Name, time.Now()) }

func (c *conflicts) recent() []string {
	names := []string{}
	for name, last := range c.times.Range {
		if time.Since(last.(time.Time)) < 10*time.Second {
			names = append(names, name.(string))
		}
	}
	return names
}
