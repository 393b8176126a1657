package report

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	eventv1 "peerlab.example/peerlab/proto/peerlab/event/v1"
)

// This file encodes the events of a run for the scripts of its page. To keep the page small, events
// are stored in columns of numbers, and each distinct text is stored only once. page/data.js
// decodes them.

// These limits keep a page small. The page says how much was left out, and the file events.jsonl
// still has everything.
const (
	// PageEvents is the maximum number of events in a page.
	PageEvents = 120_000
	textBudget = 1_500_000 // bytes of texts from peers
	// Messages get only part of each limit, which leaves room for more important events.
	maxLiveTraffic    = PageEvents * 3 / 4
	trafficTextBudget = textBudget * 2 / 3
)

// eventBlock is a part of the event log, encoded for the page. Each event has one number in each
// column. Texts are in a table that grows with each block. A report has one block. A live page
// receives more blocks during the run.
type eventBlock struct {
	// Words are new texts. Other fields refer to them by index, counted over all blocks.
	Words []string `json:"w"`
	// Messages are new application messages: [prefix of the ID, rest of the ID, sender, text,
	// application, via, size, receivers…]. The rest of the ID is a string, the size is a number, and
	// everything else is an index of a text.
	Messages [][]any `json:"m"`
	// Links are the new peerLinks. Their indexes also count over all blocks.
	Links []peerLink `json:"l,omitempty"`
	// The following columns have one number for each event.
	Time  []int64  `json:"t"` // microseconds
	Kind  []int    `json:"k"` // the index of a text
	Node  []int    `json:"n"` // the index of a text
	Seq   []uint64 `json:"s"`
	About []int    `json:"a"` // see kindColumns: the index of a text, a message or a link
	Extra []int    `json:"b"` // see kindColumns: the index of a text or a link, a count, or a flag
	// Fresh has the indexes of the events that are the first from a new process of their peer.
	Fresh []int `json:"f,omitempty"`
	// Left is the total number of events that were left out because the page was full.
	Left int `json:"left"`
	// Logs has the log lines of a finished run.
	Logs []peerLog `json:"logs,omitempty"`
	// News has the dissemination curves of a finished run.
	News *disseminationList `json:"news,omitempty"`
}

// peerLink is an event between two peers: a dropped message, or the outcome of a connection. Its
// fields are indexes of texts.
type peerLink struct {
	Text int `json:"text"`
	Kind int `json:"kind"`
	From int `json:"from"`
	To   int `json:"to"`
}

// eventEncoder encodes events as eventBlocks. Use newEncoder.
type eventEncoder struct {
	words    map[string]int // this map and the next two give the index of what was already encoded
	messages map[string]int
	links    map[peerLink]int
	evidence evidenceSet
	// rows counts the entries of Messages in all blocks. It can exceed len(messages), because
	// messageIndex adds a second entry when it learns the receivers of a known message.
	rows    int
	bytes   int // the total size of the texts
	events  int
	omitted int
	lives   map[string]int // for each peer, which of its processes emitted its latest event
	next    eventBlock     // the events since the last take
}

func newEncoder() *eventEncoder {
	return &eventEncoder{words: map[string]int{}, messages: map[string]int{}, links: map[peerLink]int{}, lives: map[string]int{}}
}

// encode returns events as one block. If not all fit, it prefers the evidence of the failure f,
// which may be nil, and the events near the time focus.
func encode(events []record.Event, focus time.Duration, f *pageFailure) eventBlock {
	c := newEncoder()
	c.evidence = evidenceOf(f)
	kept := selectEvents(events, focus, c.evidence)
	c.omitted = len(events) - len(kept)
	for _, e := range kept {
		c.add(e)
	}
	return c.take()
}

// take returns the events that were added since the last take.
func (c *eventEncoder) take() eventBlock {
	b := c.next
	b.Left = c.omitted
	c.next = eventBlock{}
	return b
}

// follow adds an event of a run in progress. If the page is full, it only counts the event.
func (c *eventEncoder) follow(e record.Event) {
	limit := PageEvents
	if priorityOf(e) >= priorityTraffic { // a higher number is less important
		limit = maxLiveTraffic
	}
	if c.events >= limit {
		c.omitted++
		return
	}
	c.add(e)
}

func (c *eventEncoder) add(e record.Event) {
	c.events++
	b, node := &c.next, e.GetNode()
	kind := event.Kind(e.Event)
	if custom := e.GetCustom(); custom != nil {
		kind = custom.GetApp() + "/" + kind // an application may use the same names as our kinds
	}
	about, extra := c.kindColumns(e)
	// Events without a sequence number come from the test coordinator, and say nothing about the
	// peer's process.
	if life, known := c.lives[node]; e.GetSeq() > 0 && (!known || life != e.Life) {
		c.lives[node] = e.Life
		b.Fresh = append(b.Fresh, len(b.Time))
	}
	b.Time, b.Seq = append(b.Time, e.At.Microseconds()), append(b.Seq, e.GetSeq())
	b.Kind, b.Node = append(b.Kind, c.intern(kind)), append(b.Node, c.intern(node))
	b.About, b.Extra = append(b.About, about), append(b.Extra, extra)
}

// truncatedText replaces texts for which there is no more room.
const truncatedText = "… (truncated: see events.jsonl)"

// intern returns the index of a text, and adds the text to the table if it is new.
func (c *eventEncoder) intern(s string) int { return c.internWithin(s, textBudget) }

// internWithin is intern with a limit for the total size of all texts. A new text that exceeds the
// limit is replaced by truncatedText.
func (c *eventEncoder) internWithin(s string, limit int) int {
	if i, ok := c.words[s]; ok {
		return i
	}
	s = shortText(s)
	if _, ok := c.words[s]; !ok && c.bytes+len(s) > limit {
		s = truncatedText
	}
	i, ok := c.words[s]
	if !ok {
		i = len(c.words)
		c.words[s] = i
		c.bytes += len(s)
		c.next.Words = append(c.next.Words, s)
	}
	return i
}

// kindColumns returns the values for the columns About and Extra, whose meaning depends on the kind
// of event.
func (c *eventEncoder) kindColumns(e record.Event) (about, extra int) {
	if m := cmp.Or(e.GetJoined(), e.GetSuspected(), e.GetRecovered(), e.GetLeft(), e.GetLost(), e.GetUpdated()); m != nil {
		return c.intern(m.GetPeer()), c.intern(m.GetId())
	}
	const faultEnded, faultActive = 0, 1
	const maxHop = 1000
	switch {
	case e.GetSent() != nil:
		return c.messageIndex(e), 0
	case e.GetMessage() != nil:
		return c.messageIndex(e), int(min(e.GetMessage().GetHop(), maxHop))
	case e.GetDropped() != nil:
		m := e.GetDropped()
		return c.messageIndex(e), c.linkIndex(m.GetFrom(), m.GetTo(), "dropped", cmp.Or(m.GetFault(), m.GetReason()))
	case e.GetFault().GetActive():
		return c.intern(e.GetFault().GetRule()), faultActive
	case e.GetFault() != nil:
		return c.intern(e.GetFault().GetRule()), faultEnded
	case e.GetNetTrace() != nil:
		return c.netTrace(e.GetNetTrace()), int(e.GetNetTrace().GetCount())
	case e.GetShown() != nil:
		return c.intern(e.GetShown().GetText()), c.intern(e.GetShown().GetView())
	}
	_, line, _ := strings.Cut(event.Line(e.Event), " ")
	// The page folds repeated commands into one row if their Extra is the same.
	if cmd := e.GetCommand(); cmd != nil {
		return c.intern(line), c.intern(cmd.GetLine() + " " + cmd.GetError())
	}
	return c.intern(line), c.intern(e.GetCustom().GetKind())
}

func (c *eventEncoder) netTrace(t *eventv1.NetTrace) int {
	text := fmt.Sprintf("%s: %s from %s to %s:%d", t.GetWhat(), t.GetProtocol(), t.GetFrom(), t.GetTo(), t.GetPort())
	if t.GetFault() != "" {
		text += ", by " + t.GetFault()
	}
	if drop, ok := event.DropOf(t); ok {
		text = drop.String()
	}
	return c.linkIndex(t.GetFrom(), t.GetTo(), t.GetWhat(), text)
}

// linkIndex returns the index of a link from one peer to another.
func (c *eventEncoder) linkIndex(from, to, kind, text string) int {
	l := peerLink{Text: c.intern(text), Kind: c.intern(kind), From: c.intern(from), To: c.intern(to)}
	i, ok := c.links[l]
	if !ok {
		i = len(c.links)
		c.links[l] = i
		c.next.Links = append(c.next.Links, l)
	}
	return i
}

// messageIndex returns the index of an event's message. Only the "sent" event names the receivers.
// If it comes after other events, the message gets a new index.
func (c *eventEncoder) messageIndex(e record.Event) int {
	m := messageOf(e)
	key := m.GetApp() + "\x00" + m.GetId()
	if m.GetId() == "" {
		key += "\x00" + m.GetFrom() + "\x00" + m.GetText()
	}
	receivers := e.GetSent().GetReceivers()
	if to := e.GetSent().GetTo(); len(receivers) == 0 && to != "" {
		receivers = []string{to}
	}
	if i, ok := c.messages[key]; ok && len(receivers) == 0 {
		return i
	}
	i := c.rows
	c.rows++
	c.messages[key] = i
	// Many IDs share their part up to the last slash, so that part goes into the table of texts.
	afterSlash := strings.LastIndexByte(m.GetId(), '/') + 1
	idPrefix, idRest := m.GetId()[:afterSlash], m.GetId()[afterSlash:]
	limit := trafficTextBudget
	if c.evidence.has(e) {
		limit = textBudget
	}
	row := []any{
		c.intern(idPrefix), shortText(idRest), c.intern(m.GetFrom()), c.internWithin(m.GetText(), limit),
		c.intern(m.GetApp()), c.intern(m.GetVia()), m.GetSize(),
	}
	for _, r := range receivers {
		row = append(row, c.intern(r))
	}
	c.next.Messages = append(c.next.Messages, row)
	return i
}

// shortText truncates a text for diagrams, and tableText truncates a text for tables.
func shortText(s string) string { return cutTo(s, 200) }
func tableText(s string) string { return cutTo(s, 1000) }

// cutTo removes control characters from a text, and limits its length to a number of runes.
func cutTo(s string, most int) string { return phrase.Cut(phrase.Clean(s), most) }
