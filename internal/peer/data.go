package peer

import (
	"context"
	"fmt"
	"strings"
	"time"

	"peerlab.example/peerlab/app"
	"peerlab.example/peerlab/internal/lib/phrase"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// consoleData is the application name under which the broadcast commands store their data. No real
// application may use it.
const consoleData = "broadcast"

// appData is the replicated data of one application. It stays usable when the peer leaves and joins
// again.
type appData struct {
	peer        *Peer
	application string
}

func (d appData) Set(key string, value []byte) error {
	if err := d.peer.needsMembership("Data"); err != nil {
		return err
	}
	return d.peer.membership().Set(d.application, key, value)
}

func (d appData) Delete(key string) error {
	if err := d.peer.needsMembership("Data"); err != nil {
		return err
	}
	return d.peer.membership().Delete(d.application, key)
}

func (d appData) Get(key string) ([]byte, bool) { return d.peer.membership().Get(d.application, key) }

func (d appData) Entries() []app.Entry { return d.peer.membership().Entries(d.application) }

// appClock is the peer's clock. Its stamps have the peer's current member ID.
type appClock struct{ peer *Peer }

func (c appClock) Now() time.Time   { return c.peer.clock.Now() }
func (c appClock) Stamp() app.Stamp { return c.peer.clock.Stamp(c.peer.self().ID) }

// onData handles each change of the replicated data, including this peer's own. It logs an event,
// and tells the application about changes by other members. It runs on the one goroutine on which
// membership makes all its callbacks.
func (p *Peer) onData(application string, e app.Entry) {
	p.deps.Events.Emit(&eventv1.Event{What: &eventv1.Event_Data{Data: &eventv1.Data{
		App: application, Key: e.Key, Value: strings.ToValidUTF8(string(e.Value), "\uFFFD"), Deleted: e.Deleted, By: p.writerName(e.Stamp.Node),
	}}})
	if h := p.host(application); h != nil && e.Stamp.Node != p.self().ID {
		h.callWatcher(e)
	}
}

// writerName returns the name of the member with this ID, or the ID itself if the member is
// unknown.
func (p *Peer) writerName(id string) string {
	if m, known := p.membership().Member(id); known {
		return m.Name
	}
	return id
}

// broadcastCommands returns the commands for the keys and values that all members replicate.
func (p *Peer) broadcastCommands() []app.Spec {
	d := appData{peer: p, application: consoleData}
	key := app.Param{Name: "key", Kind: app.Text, Complete: func() (out []app.Suggestion) {
		for _, e := range d.Entries() {
			out = append(out, app.Suggestion{Text: phrase.Clean(e.Key), Description: phrase.Clean(string(e.Value))})
		}
		return out
	}}
	return []app.Spec{
		{
			Name:    "broadcast add",
			Summary: "set a replicated key",
			Detail: fmt.Sprintf("The latest write wins. Members that join later get the value too. A key has at most %d bytes and a value %d.\n"+
				"A group holds at most %d keys and %d KiB, including the data of applications. One member may write half of that.",
				app.MaxKey, app.MaxValue, app.MaxEntries, app.MaxData>>10),
			Example: "broadcast add colour light blue",
			Params:  []app.Param{key, {Name: "value", Kind: app.Text, Repeated: true}},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				return nil, d.Set(args.String("key"), []byte(strings.Join(args.All("value"), " ")))
			},
		},
		{
			Name:    "broadcast del",
			Summary: "delete a replicated key",
			Example: "broadcast del colour",
			Params:  []app.Param{key},
			Run: func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
				return nil, d.Delete(args.String("key"))
			},
		},
		{
			Name:    "broadcast list",
			Summary: "list the keys and values that this peer knows",
			Run: func(context.Context, *app.Env, app.Args) (any, error) {
				t := app.Table{Columns: []string{"key", "value", "by", "written"}}
				for _, e := range d.Entries() {
					t.Add(phrase.Clean(e.Key), phrase.Clean(string(e.Value)), phrase.Clean(p.writerName(e.Stamp.Node)), e.Stamp.Time())
				}
				return t, nil
			},
		},
	}
}
