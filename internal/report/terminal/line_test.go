package terminal

import (
	"fmt"
	"strings"
	"testing"
	"time"

	runewidth "github.com/mattn/go-runewidth"

	"peerlab.example/peerlab/internal/record"
)

// paper emulates a terminal of unlimited length. It supports only the escape sequences that Line
// uses.
type paper struct {
	lines  []string // the complete lines
	row    string   // the row with the cursor
	col    int
	spills int // how often a row was wider than the terminal
	width  int
}

func (p *paper) Write(b []byte) (int, error) {
	text := string(b)
	for text != "" {
		switch {
		case strings.HasPrefix(text, "\x1b[J"):
			p.row = p.row[:min(p.col, len(p.row))]
			text = text[3:]
			continue
		case text[0] == '\r':
			p.col = 0
		case text[0] == '\n':
			p.lines = append(p.lines, p.row)
			p.row, p.col = "", 0
		default:
			p.row = p.row[:min(p.col, len(p.row))] + text[:1] + p.row[min(p.col+1, len(p.row)):]
			p.col++
		}
		text = text[1:]
		if runewidth.StringWidth(p.row) > p.width {
			p.spills++
		}
	}
	return len(b), nil
}

func newPaper(cols int) (*paper, *Line) {
	p := &paper{width: cols}
	return p, &Line{out: p, cols: func() int { return p.width }}
}

func TestStatusLineStandsBelow(t *testing.T) {
	t.Parallel()
	p, s := newPaper(40)
	s.Set("working")
	if p.row != "working" {
		t.Errorf("the status line is %q, want \"working\"", p.row)
	}
	_, _ = fmt.Fprintf(s, "first\n")
	_, _ = fmt.Fprintf(s.WriterAbove(p), "second, of another stream\n")
	if d := strings.Join(p.lines, "|"); d != "first|second, of another stream" || p.row != "working" {
		t.Errorf("got output %q and status line %q, want both lines of output above \"working\"", d, p.row)
	}
	_, _ = fmt.Fprint(s, "go on? ")
	s.Set("working still")
	if p.row != "go on? " {
		t.Errorf("the status changed the row of an open question to %q", p.row)
	}
	_, _ = fmt.Fprint(s, "yes\n")
	s.Set("work")
	if p.row != "work" {
		t.Errorf("after a shorter status, the row is %q, want \"work\"", p.row)
	}
	s.Set("")
	if p.row != "" {
		t.Errorf("with an empty status, the row is %q", p.row)
	}
}

func TestStatusLineFitsTheWidth(t *testing.T) {
	t.Parallel()
	p, s := newPaper(0)
	for _, width := range []int{120, 30, 3, 1, 0, 80, 21} {
		s.Set("") // terminals differ in how they treat rows that have become too wide
		p.width = width
		for _, text := range []string{strings.Repeat("wide 漢字 ", 40), "\u0301combining é", "short"} {
			s.Set(text)
			if w := runewidth.StringWidth(p.row); w > max(p.width-3, 0) {
				t.Errorf("of %d columns, %d are used; 3 must stay free", p.width, w)
			}
		}
	}
	if p.spills > 0 {
		t.Errorf("%d times, a row was wider than the terminal", p.spills)
	}
}

func TestStatusOfARun(t *testing.T) {
	t.Parallel()
	lives := func(states ...any) []record.Life {
		out := []record.Life{{Peer: "p0", End: "stop"}} // earlier lives are not counted
		for i, s := range states {
			l := record.Life{Peer: fmt.Sprint("p", i)}
			if state, ok := s.(record.State); ok {
				l.State = state
			} else {
				l.End = fmt.Sprint(s)
			}
			out = append(out, l)
		}
		return out
	}
	expect := record.Step{Line: 14, Text: "expect all within 10s members alive = 5"}
	background := record.Step{Line: 3, File: "in.lab", Text: "bob sleep\x1b[2J 漢", Round: "i=2/9"}
	many := []string{"carol", "dave"}
	for i := range 50 {
		many = append(many, fmt.Sprint("p", i))
	}
	for _, tt := range []struct {
		run     record.Run
		waiting []string
		want    string
	}{
		{record.Run{Phase: "starting peers", Lives: lives(record.Starting, record.Up, record.Up)}, []string{"bob"}, "2 alive, 1 starting  waits for bob  starting peers"},
		{record.Run{Running: []record.Step{expect}, Lives: lives(record.Up, record.Up, record.Up, record.Frozen, "kill", "kill")}, many[:2],
			"3 alive, 1 frozen, 2 killed  waits for carol, dave  14 expect all within 10s members alive = 5"},
		{record.Run{Running: []record.Step{expect, background}}, many, "waits for carol, dave, p0 and 49 more  in.lab:3 bob sleep[2J 漢 (i=2/9) (and 1 more)"},
		{record.Run{}, nil, ""},
		{record.Run{Phase: "ending peers", Lives: lives("end", "quit", "died")}, nil, "2 stopped, 1 died  ending peers"},
	} {
		if got := Status(&tt.run, tt.waiting); got != tt.want {
			t.Errorf("\n got %q\nwant %q", got, tt.want)
		}
	}
}

func TestElapsed(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{340 * time.Millisecond: "0.3s", 125 * time.Second: "2m05s", time.Hour + time.Minute: "61m00s"} {
		if got := Elapsed(d); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
