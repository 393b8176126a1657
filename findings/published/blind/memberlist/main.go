// Command memberlist is one member of hashicorp/memberlist, with the settings for a LAN.
//
//	memberlist NAME IP PEER…
//
// SIGTERM makes it leave.
package main

import (
	"log"
	"os"
	"time"

	"github.com/hashicorp/memberlist"

	"peerlab.example/published/blind/member"
)

func main() {
	config, told := memberlist.DefaultLANConfig(), events{member.NewTold()}
	config.Name, config.BindAddr, config.AdvertiseAddr = os.Args[1], os.Args[2], os.Args[2]
	config.LogOutput, config.Events = member.Log{}, told
	list, err := memberlist.Create(config)
	if err != nil {
		log.Fatal(err)
	}
	listed := func() member.View {
		view := member.View{}
		for _, m := range list.Members() {
			view[m.Name] = "alive"
		}
		return view
	}
	member.StayJoined(os.Args[3:], listed, func(peer string) { _, _ = list.Join([]string{peer}) })
	member.Serve(listed, told.View)
	_, _ = list.Leave(5*time.Second), list.Shutdown()
}

type events struct{ *member.Told }

func (e events) NotifyJoin(n *memberlist.Node) {
	e.Update(func(view member.View) { view[n.Name] = "alive" })
}

func (e events) NotifyLeave(n *memberlist.Node) {
	e.Update(func(view member.View) { delete(view, n.Name) })
}

func (events) NotifyUpdate(*memberlist.Node) {}
