// Package chat is the chat application of peerlab. It sends messages to one member or to all. It
// uses only package app, like any other application.
//
// It sends with app.Peer.Post, which delivers in order, at most once, and without waiting for slow
// receivers. Members announce their applications, so each member knows the others in the chat.
package chat

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"unicode"

	"peerlab.example/peerlab/app"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// name is the name of the application.
const name = "chat"

// MaxText is the longest message in bytes.
const MaxText = 8 << 10

// Chat is the application. Use New to make one.
type Chat struct {
	mu     sync.Mutex
	peer   app.Peer           // guarded by mu; nil when not started
	number uint64             // guarded by mu; the number of the latest message, not reset by Start
	joined map[string]bool    // guarded by mu; IDs of members that the user saw join
	counts map[string]*counts // guarded by mu; message statistics by member name
}

// message is the payload that members of the chat send to each other. A ping has an empty payload.
type message struct {
	Number uint64 `json:"number"` // the same at every receiver
	Text   string `json:"text"`
	Direct bool   `json:"direct,omitempty"` // whether it is only for one member
}

var (
	_ app.Observer = (*Chat)(nil)
	_ app.Receiver = (*Chat)(nil)
	_ app.Meter    = (*Chat)(nil)

	_ app.MessageLogger = (*Chat)(nil)
)

// New returns a chat that is not started.
func New() *Chat { return &Chat{} }

// Name implements app.App.
func (*Chat) Name() string { return name }

// LogsMessages implements app.MessageLogger. It marks that the chat emits its own events about
// messages.
func (*Chat) LogsMessages() {}

// NeedsMembership is a marker method. It tells the peer that the chat needs the list of members,
// and so cannot run with the membership profile "none", which turns gossip off.
func (*Chat) NeedsMembership() {}

// Start implements app.App.
func (c *Chat) Start(_ context.Context, peer app.Peer) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.peer = peer
	c.joined, c.counts = map[string]bool{}, map[string]*counts{}
	for _, m := range peer.Members() {
		if m.Live() && m.Runs(name) {
			c.showJoined(m)
		}
	}
	return nil
}

// Stop implements app.App. The peer still delivers queued messages.
func (c *Chat) Stop(context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.peer = nil
	return nil
}

// Observe implements app.Observer. It shows when members join and leave the chat.
func (c *Chat) Observe(e app.MemberEvent) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.peer == nil:
	case e.Change == app.WasLost:
		c.showLeft(e.Member, "was lost")
	case e.Change == app.HasLeft, e.Change == app.Updated && !e.Member.Runs(name):
		c.showLeft(e.Member, "has left")
	case e.Member.Runs(name):
		c.showJoined(e.Member)
	}
}

// showJoined shows that a member has joined, unless it was shown before. The caller holds the lock.
func (c *Chat) showJoined(m app.Member) {
	if m.Self || c.joined[m.ID] {
		return
	}
	c.joined[m.ID] = true
	c.countsFor(m) // adds the member to the statistics
	c.peer.Show("presence", "* "+m.Name+" joined")
}

// showLeft shows that a member is gone, if its joining was shown. The caller holds the lock.
func (c *Chat) showLeft(m app.Member, how string) {
	if c.joined[m.ID] {
		delete(c.joined, m.ID)
		c.peer.Show("presence", "* "+m.Name+" "+how)
	}
}

// send sends a text to receivers, and shows it to the user. to is empty if the text is for
// everybody.
func (c *Chat) send(text, to string, receivers []app.Member) error {
	cleaned := clean(text)
	if n := max(len(text), len(cleaned)); n > MaxText { // clean may replace one byte by three
		return fmt.Errorf("the message has %d bytes; the limit is %d", n, MaxText)
	}
	if cleaned == "" {
		return errors.New("the message is empty")
	}
	c.mu.Lock() // held during all posts, so that every receiver gets the messages in the same order
	defer c.mu.Unlock()
	if c.peer == nil {
		return app.ErrNotStarted
	}
	c.number++
	self, m := c.peer.Self(), message{Number: c.number, Text: cleaned, Direct: to != ""}
	payload, err := json.Marshal(m)
	if err != nil {
		return err
	}
	e := event(self, to, m)
	for _, r := range receivers {
		e.Receivers = append(e.Receivers, r.Name)
	}
	c.peer.Emit(&eventv1.Event{What: &eventv1.Event_Sent{Sent: e}})
	if len(receivers) > 0 {
		c.peer.Show("sent", line(self.Name, to, cleaned))
	}
	for _, r := range receivers {
		c.post(self, r, m, payload)
	}
	return nil
}

// post queues a message for one member, and counts its result. The caller holds the lock.
func (c *Chat) post(self, to app.Member, m message, payload []byte) {
	peer, counts := c.peer, c.countsFor(to) // copied, because the chat may stop before the result is known
	result := func(err error) {
		if err == nil {
			counts[delivered]++
			return
		}
		counts[dropped]++
		e := event(self, to.Name, m)
		e.Reason = err.Error()
		peer.Emit(&eventv1.Event{What: &eventv1.Event_Dropped{Dropped: e}})
	}
	err := peer.Post(to, payload, func(err error) {
		c.mu.Lock()
		defer c.mu.Unlock()
		counts[queued]--
		result(err)
	})
	if err != nil {
		result(err)
		return
	}
	counts[sent]++
	counts[queued]++
}

// Receive implements app.Receiver.
func (c *Chat) Receive(from app.Member, payload []byte) {
	if len(payload) == 0 {
		return // a ping; the sender waits until this method returns
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.peer == nil {
		return
	}
	var m message
	if err := json.Unmarshal(payload, &m); err != nil || len(m.Text) > MaxText {
		log := c.peer.Logger()
		log.Warn().Err(err).Str("peer", from.Name).Int("bytes", len(payload)).Msg("not a message of the chat")
		return
	}
	m.Text = clean(m.Text)
	c.showJoined(from) // the message may arrive before Observe reports its sender
	c.countsFor(from)[received]++
	self := c.peer.Self().Name
	e := event(from, self, m)
	e.Hop = 1
	c.peer.Emit(&eventv1.Event{What: &eventv1.Event_Message{Message: e}})
	to := ""
	if m.Direct {
		to = self
	}
	c.peer.Show("messages", line(from.Name, to, m.Text))
}

// event describes a message. Its ID is the same at every member.
func event(from app.Member, to string, m message) *eventv1.Message {
	return &eventv1.Message{
		App: name, Id: fmt.Sprintf("%s/%d", from.ID, m.Number), From: from.Name, To: to, Seq: m.Number, Text: m.Text,
	}
}

// line formats a message for users: "<bob> hello", or "<bob -> alice> hello" if only alice gets it.
func line(from, to, text string) string {
	if to != "" {
		from += " -> " + to
	}
	return "<" + from + "> " + text
}

// clean returns a text as one line without control characters and direction changes.
func clean(s string) string {
	s = strings.Map(func(r rune) rune {
		switch {
		case r == '\n' || r == '\t':
			return ' '
		case unicode.IsControl(r), unicode.Is(unicode.Bidi_Control, r), r == '\u2028', r == '\u2029':
			return -1
		}
		return r
	}, strings.ToValidUTF8(s, "\ufffd"))
	return strings.TrimSpace(s)
}
