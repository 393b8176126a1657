package chat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"peerlab.example/peerlab/app"
)

// Arguments of several commands.
var (
	textParam   = app.Param{Name: "text", Kind: app.Text, Repeated: true}
	pingTimeout = app.Flag{Name: "timeout", Short: "t", Kind: app.Duration, Default: "2s", Summary: "how long to wait for answers"}
)

// Commands implements app.App.
func (c *Chat) Commands() []app.Spec {
	nameParam := app.Param{Name: "name", Kind: app.MemberName, Complete: c.names}
	return []app.Spec{
		{
			Name: "chat msg", Aliases: []string{"msg"}, Everyday: true,
			Summary: "send a message to everyone in the chat",
			Detail:  "Several spaces between words become one; quotes keep them. The command does not wait until the message arrives.",
			Example: "msg hello everybody",
			Params:  []app.Param{textParam},
			Run:     c.command(c.msg),
		},
		{
			Name: "chat to", Aliases: []string{"tell"},
			Summary: "send a message to one member only",
			Example: "tell bob see you at noon",
			Params:  []app.Param{nameParam, textParam},
			Run:     c.command(c.tell),
		},
		{
			Name:    "chat talk",
			Summary: "turn the prompt into a conversation: every line is sent, and /COMMAND runs a command",
			Detail:  "/quit or Ctrl-D ends the conversation, but not the peer. In scripts and suites, use msg.",
			Run:     c.talk,
		},
		{
			Name: "chat members", OldNames: []string{"chat memberlist"},
			Summary: "list the other members of the chat",
			Detail:  "QUEUED counts messages that the member has not acknowledged yet.",
			Run:     c.command(c.members),
		},
		{
			Name:    "chat ping",
			Summary: "measure the round trip to every other member of the chat",
			Detail:  "A ping is delivered like a message, after those that wait. RTT is the time until the answer.",
			Example: "chat ping --timeout 500ms",
			Flags:   []app.Flag{pingTimeout},
			Run:     c.command(ping),
		},
		{
			Name: "chat member-ping", Aliases: []string{"ping"}, OldNames: []string{"chat memberping"},
			Summary: "measure the round trip to one member of the chat; no answer is an error",
			Example: "chat member-ping bob",
			Params:  []app.Param{nameParam},
			Flags:   []app.Flag{pingTimeout},
			Run:     c.command(memberPing),
		},
		{
			Name:    "chat stats",
			Summary: "count messages sent, delivered, received and dropped, for each other member",
			Detail:  "DROPPED counts messages that found the queue full, or were still queued when the member left.",
			Run:     c.command(c.showStats),
		},
	}
}

// command wraps run, so that it fails while the chat is not started.
func (c *Chat) command(run func(context.Context, app.Peer, app.Args) (any, error)) func(context.Context, *app.Env, app.Args) (any, error) {
	return func(ctx context.Context, _ *app.Env, args app.Args) (any, error) {
		c.mu.Lock()
		peer := c.peer
		c.mu.Unlock()
		if peer == nil {
			return nil, fmt.Errorf("the chat is %w; run chat start (or init) first", app.ErrNotStarted)
		}
		return run(ctx, peer, args)
	}
}

// others returns the other live members that run the chat, sorted by name.
func others(peer app.Peer) []app.Member {
	out := slices.DeleteFunc(peer.Members(), func(m app.Member) bool {
		return m.Self || !m.Live() || !m.Runs(name)
	})
	slices.SortFunc(out, func(a, b app.Member) int { return cmp.Compare(a.Name, b.Name) })
	return out
}

// names returns the members that a message can reach, for tab completion.
func (c *Chat) names() (out []app.Suggestion) {
	c.mu.Lock()
	peer := c.peer
	c.mu.Unlock()
	if peer != nil {
		for _, m := range others(peer) {
			out = append(out, app.Suggestion{Text: m.Name, Description: string(m.State)})
		}
	}
	return out
}

// other returns the member with this name.
func other(peer app.Peer, name string) (app.Member, error) {
	var names []string
	for _, m := range others(peer) {
		if m.Name == name {
			return m, nil
		}
		names = append(names, m.Name)
	}
	if len(names) == 0 {
		return app.Member{}, errors.New(nobody)
	}
	return app.Member{}, fmt.Errorf("%s is not one of the others in the chat: %s", name, strings.Join(names, ", "))
}

// nobody is the result of a command that finds no other member in the chat.
const nobody = "nobody else is in the chat"

func (c *Chat) msg(_ context.Context, peer app.Peer, args app.Args) (any, error) {
	receivers := others(peer)
	err := c.send(strings.Join(args.All(textParam.Name), " "), "", receivers)
	if err == nil && len(receivers) == 0 {
		return nobody, nil
	}
	return nil, err
}

func (c *Chat) tell(_ context.Context, peer app.Peer, args app.Args) (any, error) {
	m, err := other(peer, args.String("name"))
	if err != nil {
		return nil, err
	}
	return nil, c.send(strings.Join(args.All(textParam.Name), " "), m.Name, []app.Member{m})
}

// talk switches the prompt to a mode in which each line becomes the argument of "chat msg".
func (c *Chat) talk(ctx context.Context, env *app.Env, args app.Args) (any, error) {
	if env.Talk == nil {
		return nil, errors.New("chat talk needs a prompt; in scripts and suites, use msg")
	}
	return c.command(func(context.Context, app.Peer, app.Args) (any, error) {
		env.Talk("chat msg")
		return nil, nil
	})(ctx, env, args)
}

func (c *Chat) members(_ context.Context, peer app.Peer, _ app.Args) (any, error) {
	stats := c.stats()
	t := app.Table{Columns: []string{"name", "state", "address", "queued"}}
	for _, m := range others(peer) {
		t.Add(m.Name, string(m.State), m.RPCAddr, stats[m.Name][queued])
	}
	return t, nil
}

func (c *Chat) showStats(context.Context, app.Peer, app.Args) (any, error) {
	t := app.Table{Columns: []string{"name", "sent", "delivered", "queued", "dropped", "received"}}
	add := func(name string, n counts) { t.Add(name, n[sent], n[delivered], n[queued], n[dropped], n[received]) }
	var total counts
	stats := c.stats()
	for _, name := range slices.Sorted(maps.Keys(stats)) {
		add(name, stats[name])
		for i, n := range stats[name] {
			total[i] += n
		}
	}
	add("total", total)
	return t, nil
}

func ping(ctx context.Context, peer app.Peer, args app.Args) (any, error) {
	members := others(peer)
	if len(members) == 0 {
		return nobody, nil
	}
	t := app.Table{Columns: []string{"name", "rtt", "error"}, Rows: make([][]any, len(members))}
	var pings sync.WaitGroup
	for i, m := range members {
		pings.Go(func() {
			if rtt, err := pingOne(ctx, peer, m, args); err != nil {
				t.Rows[i] = []any{m.Name, nil, err.Error()}
			} else {
				t.Rows[i] = []any{m.Name, rtt, nil}
			}
		})
	}
	pings.Wait()
	return t, ctx.Err()
}

func memberPing(ctx context.Context, peer app.Peer, args app.Args) (any, error) {
	m, err := other(peer, args.String("name"))
	if err != nil {
		return nil, err
	}
	rtt, err := pingOne(ctx, peer, m, args)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", m.Name, err)
	}
	return app.Record{{Name: "name", Value: m.Name}, {Name: "rtt", Value: rtt}}, nil
}

// pingOne measures how long it takes until a member has received an empty message.
func pingOne(ctx context.Context, peer app.Peer, m app.Member, args app.Args) (time.Duration, error) {
	timeout, cancel := context.WithTimeout(ctx, args.Duration(pingTimeout.Name))
	defer cancel()
	began := time.Now()
	err := peer.Send(timeout, m, nil)
	if errors.Is(err, context.DeadlineExceeded) {
		return 0, errors.New("no answer")
	}
	return time.Since(began).Round(time.Microsecond), err
}
