package report

import (
	"cmp"
	"slices"
	"strings"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/testcoord/record"
)

// These limits keep a page below 5 MB. It shows how much was left out. events.jsonl has everything.
const (
	// PageEvents is the maximum number of events in a page.
	PageEvents = 120_000
	pageText   = 1_500_000 // bytes of texts from peers
)

// block is a part of the event log, encoded for the page. Each event has one number in each column.
// Texts are in a table that grows with each block. A report has one block. A live page receives
// more blocks during the run.
type block struct {
	// Words are new texts. Other fields refer to them by index, counted over all blocks.
	Words []string `json:"w"`
	// Messages are new application messages: [prefix of the ID, rest of the ID, sender, text,
	// application, receivers…]. The rest of the ID is a string, and everything else is an index of
	// a text.
	Messages [][]any `json:"m"`
	// The following columns have one number for each event.
	Time  []int64  `json:"t"` // microseconds
	Kind  []int    `json:"k"` // the index of a text
	Node  []int    `json:"n"` // the index of a text
	Seq   []uint64 `json:"s"`
	About []int    `json:"a"` // depends on the kind: the index of a text or of a message
	Extra []int    `json:"b"` // depends on the kind: the index of a text, a hop count, or a flag
	// Fresh has the indexes of the events that begin a life, which is a new process of a peer.
	Fresh []int `json:"f,omitempty"`
	// Left is the total number of events that were left out because the page was full.
	Left int `json:"left"`
	// Logs has the log lines of a finished run.
	Logs []peerLog `json:"logs,omitempty"`
}

// encoder creates blocks. Use newEncoder.
type encoder struct {
	words    map[string]int
	messages map[string]int
	rows     int // in all Messages; a message has a second row if its "sent" event came late
	bytes    int // the total size of the texts
	events   int
	left     int
	lives    map[string]int // of the latest event of each node
	next     block          // the events since the last take
}

func newEncoder() *encoder {
	return &encoder{words: map[string]int{}, messages: map[string]int{}, lives: map[string]int{}}
}

// encode returns all events as one block. If there are too many, it omits the events that no
// picture shows.
func encode(events []record.Event) block {
	c := newEncoder()
	if len(events) > PageEvents {
		kept := slices.DeleteFunc(slices.Clone(events), func(e record.Event) bool {
			return e.GetShown() != nil || e.GetCommand() != nil || e.GetRoster() != nil || e.GetData() != nil || e.GetCustom() != nil
		})
		c.left = len(events) - len(kept)
		events = kept
	}
	for _, e := range events {
		c.add(e)
	}
	return c.take()
}

// take returns the events that were added since the last take.
func (c *encoder) take() block {
	b := c.next
	b.Left = c.left
	c.next = block{}
	return b
}

// add adds an event. If the page is full, it only counts the event.
func (c *encoder) add(e record.Event) {
	if c.events >= PageEvents {
		c.left++
		return
	}
	c.events++
	b, node := &c.next, e.GetNode()
	kind := event.Kind(e.Event)
	if custom := e.GetCustom(); custom != nil {
		kind = custom.GetApp() + "/" + kind // an application may use the same names as our kinds
	}
	about, extra := c.about(e)
	// Events without a number were added by the coordinator, and do not start a life.
	if life, known := c.lives[node]; e.GetSeq() > 0 && (!known || life != e.Life) {
		c.lives[node] = e.Life
		b.Fresh = append(b.Fresh, len(b.Time))
	}
	b.Time, b.Seq = append(b.Time, e.At.Microseconds()), append(b.Seq, e.GetSeq())
	b.Kind, b.Node = append(b.Kind, c.word(kind)), append(b.Node, c.word(node))
	b.About, b.Extra = append(b.About, about), append(b.Extra, extra)
}

// tooMuch replaces texts for which there is no more room.
const tooMuch = "… (no room for more text: see events.jsonl)"

func (c *encoder) word(s string) int {
	if i, ok := c.words[s]; ok {
		return i
	}
	s = short(s)
	if _, ok := c.words[s]; !ok && c.bytes+len(s) > pageText {
		s = tooMuch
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

// about returns the values of the two columns that depend on the kind.
func (c *encoder) about(e record.Event) (about, extra int) {
	if m := cmp.Or(e.GetJoined(), e.GetSuspected(), e.GetRecovered(), e.GetLeft(), e.GetLost(), e.GetUpdated()); m != nil {
		return c.word(m.GetPeer()), c.word(m.GetId())
	}
	switch {
	case e.GetSent() != nil:
		return c.message(e), 0
	case e.GetMessage() != nil:
		return c.message(e), int(min(e.GetMessage().GetHop(), 1000))
	case e.GetDropped() != nil:
		return c.message(e), c.word(e.GetDropped().GetTo())
	case e.GetFault().GetActive():
		return c.word(e.GetFault().GetRule()), 1
	case e.GetFault() != nil:
		return c.word(e.GetFault().GetRule()), 0
	case e.GetShown() != nil:
		return c.word(e.GetShown().GetText()), c.word(e.GetShown().GetView())
	}
	_, line, _ := strings.Cut(event.Line(e.Event), " ")
	return c.word(line), 0
}

// message returns the index of an event's message. Only the "sent" event names the receivers. If it
// comes after other events, the message gets a new index.
func (c *encoder) message(e record.Event) int {
	m := cmp.Or(e.GetSent(), e.GetMessage(), e.GetDropped())
	key := m.GetApp() + "\x00" + m.GetId()
	if m.GetId() == "" {
		key += "\x00" + m.GetFrom() + "\x00" + m.GetText()
	}
	if i, ok := c.messages[key]; ok && (e.GetSent() == nil || len(m.GetReceivers()) == 0) {
		return i
	}
	i := c.rows
	c.rows++
	c.messages[key] = i
	slash := strings.LastIndexByte(m.GetId(), '/') + 1
	row := []any{c.word(m.GetId()[:slash]), short(m.GetId()[slash:]), c.word(m.GetFrom()), c.word(m.GetText()), c.word(m.GetApp())}
	for _, r := range m.GetReceivers() {
		row = append(row, c.word(r))
	}
	c.next.Messages = append(c.next.Messages, row)
	return i
}

// short shortens a text for pictures, and bounded shortens a text for tables.
func short(s string) string   { return cutTo(s, 200) }
func bounded(s string) string { return cutTo(s, 1000) }

// cutTo removes control characters from a text, and limits its length to a number of runes.
func cutTo(s string, most int) string {
	s = command.Clean(s)
	if r := []rune(s); len(r) > most {
		return string(r[:most]) + "…"
	}
	return s
}
