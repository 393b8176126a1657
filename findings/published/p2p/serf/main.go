// Command serf is one member of hashicorp/serf, with its default settings and a snapshot file.
//
//	serf NAME IP [PEER,…]
//
// At each start, it tries to join these peers until each has answered. Without them, it relies on
// its snapshot. On port 8080, POST /join/PEER joins a peer, and GET /members lists the members.
// SIGTERM makes it leave.
package main

import (
	"bytes"
	"encoding/json"
	"flag"
	"log"
	"net/http"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/hashicorp/serf/serf"
)

const snapshot = "snapshot"

func main() {
	flag.Parse()
	config := serf.DefaultConfig()
	config.NodeName, config.SnapshotPath, config.RejoinAfterLeave = flag.Arg(0), snapshot, true
	config.MemberlistConfig.BindAddr, config.MemberlistConfig.AdvertiseAddr = flag.Arg(1), flag.Arg(1)
	config.LogOutput, config.MemberlistConfig.LogOutput = withoutDebug{}, withoutDebug{}
	s, err := serf.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	stop := make(chan os.Signal, 1)
	signal.Notify(stop, syscall.SIGTERM)
	for peer := range strings.FieldsFuncSeq(flag.Arg(2), func(r rune) bool { return r == ',' }) {
		go retryJoin(s, peer)
	}
	http.HandleFunc("POST /join/{peer}", func(w http.ResponseWriter, r *http.Request) {
		if _, err := s.Join([]string{r.PathValue("peer")}, false); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	http.HandleFunc("GET /members", func(w http.ResponseWriter, _ *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string][]string{"alive": alive(s), "dropped": dropped()})
	})
	go func() { log.Fatal(http.ListenAndServe("localhost:8080", nil)) }()
	<-stop
	_, _ = s.Leave(), s.Shutdown()
}

// withoutDebug is the log. At the level DEBUG, serf has a line for each message.
type withoutDebug struct{}

func (withoutDebug) Write(line []byte) (int, error) {
	if bytes.Contains(line, []byte("[DEBUG]")) {
		return len(line), nil
	}
	return os.Stderr.Write(line)
}

func retryJoin(s *serf.Serf, peer string) {
	for ; ; time.Sleep(10 * time.Second) {
		if _, err := s.Join([]string{peer}, false); err == nil {
			return
		}
	}
}

// alive lists the members that have neither left nor failed. It includes those that are leaving,
// because a member can keep that state for ever: see findings/new.
func alive(s *serf.Serf) (names []string) {
	for _, m := range s.Members() {
		if m.Status == serf.StatusAlive || m.Status == serf.StatusLeaving {
			names = append(names, m.Name)
		}
	}
	slices.Sort(names)
	return names
}

// dropped lists the members that the snapshot once had, and no longer has. It only explains failures.
func dropped() []string {
	names := []string{}
	text, _ := os.ReadFile(snapshot)
	for line := range strings.Lines(string(text)) {
		switch words := strings.Fields(line); {
		case len(words) == 2 && words[0] == "not-alive:":
			names = append(names, words[1])
		case len(words) == 3 && words[0] == "alive:":
			names = slices.DeleteFunc(names, func(name string) bool { return name == words[1] })
		}
	}
	return names
}
