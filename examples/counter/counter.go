package main

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"peerlab.example/peerlab/app"
)

// counter is a set of named PN-counters (Shapiro et al. 2011). For each counter, a member writes
// only its own entry: how much it has added so far, and how much it has subtracted. The value of a
// counter is the sum over all entries, including those of members that have left. The order of
// updates does not matter.
type counter struct {
	mu   sync.Mutex
	peer app.Peer // guarded by mu; nil while the application is stopped
}

func (c *counter) Name() string                   { return "counter" }
func (c *counter) Stop(ctx context.Context) error { return c.Start(ctx, nil) }

func (c *counter) Start(_ context.Context, p app.Peer) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.peer = p
	return nil
}

// Changed implements app.Watcher.
func (c *counter) Changed(e app.Entry) {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, name, _ := strings.Cut(e.Key, "/")
	c.tell(name)
}

func (c *counter) Commands() []app.Spec {
	params := []app.Param{{Name: "name", Kind: app.Word, Complete: c.names}, {Name: "by", Kind: app.Int, Optional: true}}
	return []app.Spec{
		{Name: "counter add", Summary: "add 1, or more, to a counter", Example: "counter add visits 3", Params: params, Run: c.change(1, 0)},
		{Name: "counter sub", Summary: "subtract 1, or more", Example: "counter sub visits", Params: params, Run: c.change(0, 1)},
		{Name: "counter value", Summary: "show a counter", Example: "counter value visits", Params: params[:1], Run: c.change(0, 0)},
	}
}

// change returns the function of a command that adds plus*by to a counter and subtracts minus*by.
// The argument by is 1 by default. If plus and minus are 0, the command only returns the value.
func (c *counter) change(plus, minus int) func(context.Context, *app.Env, app.Args) (any, error) {
	return func(_ context.Context, _ *app.Env, args app.Args) (any, error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		name, by := args.String("name"), 1
		switch {
		case c.peer == nil:
			return nil, app.ErrNotStarted
		case plus+minus == 0:
			return c.values()[name], nil
		case args.Has("by"):
			by = args.Int("by")
		}
		key := c.peer.Self().ID + "/" + name
		entry, _ := c.peer.Data().Get(key)
		added, subtracted := decode(entry)
		err := c.peer.Data().Set(key, fmt.Appendf(nil, "%d %d", added+plus*by, subtracted+minus*by))
		return c.tell(name), err
	}
}

func decode(entry []byte) (added, subtracted int) {
	_, _ = fmt.Sscanf(string(entry), "%d %d", &added, &subtracted) // a missing or invalid entry counts as 0
	return added, subtracted
}

func (c *counter) values() map[string]int {
	values := map[string]int{}
	for _, e := range c.peer.Data().Entries() {
		_, name, _ := strings.Cut(e.Key, "/")
		added, subtracted := decode(e.Value)
		values[name] += added - subtracted
	}
	return values
}

// tell emits an event with the value of a counter, for suites and other observers.
func (c *counter) tell(name string) int {
	value := c.values()[name]
	app.Emit(c.peer, "counted", "counter", name, "value", value)
	return value
}

func (c *counter) names() (out []app.Suggestion) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.peer != nil {
		for name, value := range c.values() {
			out = append(out, app.Suggestion{Text: name, Description: fmt.Sprint(value)})
		}
	}
	return out
}
