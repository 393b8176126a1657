// Command serf is one member of hashicorp/serf, with its default settings.
//
//	serf [--coalesce] NAME IP PEER…
//
// POST /tag/VALUE sets its tag. POST /remove and POST /prune remove the members that have failed
// or left. SIGTERM makes it leave.
package main

import (
	"errors"
	"flag"
	"log"
	"net/http"
	"time"

	"github.com/hashicorp/serf/serf"

	"peerlab.example/published/blind/member"
)

func main() {
	coalesce := flag.Bool("coalesce", false, "coalesce events, with the periods of serf's agent")
	flag.Parse()
	config := serf.DefaultConfig()
	config.NodeName, config.Tags = flag.Arg(0), map[string]string{"tag": "new"}
	config.MemberlistConfig.BindAddr, config.MemberlistConfig.AdvertiseAddr = flag.Arg(1), flag.Arg(1)
	config.LogOutput, config.MemberlistConfig.LogOutput = member.Log{}, member.Log{}
	if *coalesce {
		config.CoalescePeriod, config.QuiescentPeriod = 3*time.Second, time.Second
	}
	events, told := make(chan serf.Event, 64), member.NewTold()
	config.EventCh = events
	go follow(events, told)
	s, err := serf.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	listed := func() member.View {
		view := member.View{}
		for _, m := range s.Members() {
			note(view, m)
		}
		return view
	}
	member.StayJoined(flag.Args()[2:], listed, func(peer string) { _, _ = s.Join([]string{peer}, false) })
	http.HandleFunc("POST /tag/{value}", func(w http.ResponseWriter, r *http.Request) {
		member.Reply(w, s.SetTags(map[string]string{"tag": r.PathValue("value")}))
	})
	http.HandleFunc("POST /remove", cleanUp(s, s.RemoveFailedNode))
	http.HandleFunc("POST /prune", cleanUp(s, s.RemoveFailedNodePrune))
	member.Serve(listed, told.View)
	_, _ = s.Leave(), s.Shutdown()
}

// note puts a member into a view, or takes it out. One that is leaving counts as alive, because it
// can keep that state for ever: see findings/new.
func note(view member.View, m serf.Member) {
	if m.Status == serf.StatusAlive || m.Status == serf.StatusLeaving {
		view[m.Name] = m.Tags["tag"]
	} else {
		delete(view, m.Name)
	}
}

func follow(events <-chan serf.Event, told *member.Told) {
	for event := range events {
		e, _ := event.(serf.MemberEvent)
		told.Update(func(view member.View) {
			for _, m := range e.Members {
				if e.Type == serf.EventMemberJoin || e.Type == serf.EventMemberUpdate {
					note(view, m)
				} else {
					delete(view, m.Name)
				}
			}
		})
	}
}

// cleanUp returns a handler that removes the members that have failed or left.
func cleanUp(s *serf.Serf, remove func(name string) error) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		var err error
		for _, m := range s.Members() {
			if m.Status == serf.StatusFailed || m.Status == serf.StatusLeft {
				err = errors.Join(err, remove(m.Name))
			}
		}
		member.Reply(w, err)
	}
}
