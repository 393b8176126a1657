package prompt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
)

// moments is the place of a prompt for a simulated run. It can go to any moment.
type moments struct {
	prompt *Prompt
	run    *sim.Replay
	asked  time.Duration // the time to which the latest jump went; the machines may be a bit further
	// future is set if somebody has changed something here, so that the time goes on in another way.
	future bool
}

// Visit connects the prompt with a moment of a simulated run, for Travel. link returns the command
// that opens a moment.
func (p *Prompt) Visit(run *sim.Replay, at time.Duration, link func(time.Duration) string) error {
	m := &moments{prompt: p, run: run}
	if err := m.jump(at); err != nil {
		return err
	}
	p.place = m
	m.addWords()
	p.words["save"] = word{about: "prints the command that replays to this time", args: true, run: func(_ *Prompt, _ context.Context, file string) (string, error) {
		if file != "" {
			return "", errors.New("in a replay, \"save\" takes no file; it prints the command that replays to this time")
		}
		return link(run.Now), nil
	}}
	return nil
}

// Travel runs lines, which can go to other moments, until the user ends the prompt.
func (p *Prompt) Travel(ctx context.Context) error {
	_, err := p.take(ctx)
	return err
}

// addWords adds the words of this place to its prompt.
func (m *moments) addWords() {
	sought := []string{"KIND", "disagreement"}
	forms := map[string][]string{"next": sought, "prev": sought}
	m.prompt.words["watch"] = word{
		usage: "PEER COMMAND", about: "shows how a command's result changes over time", args: true, forms: []string{"WHO COMMAND"},
		run: func(_ *Prompt, ctx context.Context, text string) (string, error) { return m.watch(ctx, text) },
	}
	for _, w := range []struct {
		name, usage, about string
		run                func(string) (string, error)
	}{
		{"at", "1.7s", "jumps to a virtual time", m.at},
		{"next", "[KIND [TEST…]]", "jumps to a later event, such as lost, message from=alice, or disagreement", m.next},
		{"prev", "[KIND [TEST…]]", "jumps to an earlier event", m.prev},
		{"step", "", "jumps to the next event", m.next},
		{"why", "", "explains the latest failure, with timestamps", m.why},
		{"go", "", "forks the run here and advances time; so does any line that changes state", m.goOn},
		{"back", "", "returns from a fork to the original run", m.back},
	} {
		m.prompt.words[w.name] = word{
			usage: w.usage, about: w.about, args: true, forms: forms[w.name],
			run: func(_ *Prompt, _ context.Context, text string) (string, error) { return w.run(text) },
		}
	}
}

// arrive makes the prompt show the time and the faults of this moment.
func (m *moments) arrive() {
	p, run := m.prompt, m.Record()
	p.mu.Lock()
	defer p.mu.Unlock()
	open := p.open
	p.open, p.news = false, news{}
	p.seen.forget()
	p.faults.Store(&[]string{})
	for _, e := range run.Events {
		p.hear(e)
	}
	p.open, p.name = open, m.name()
}

// name returns the time, for the text before typed lines.
func (m *moments) name() string {
	if m.future {
		return Seconds(m.run.Now) + ", another future"
	}
	return Seconds(m.run.Now)
}

// Record implements place.
func (m *moments) Record() *record.Run {
	run := m.run.Record()
	run.Extend(m.run.Now)
	return run
}

// Waiting implements place.
func (m *moments) Waiting() []string { return m.run.Run.Peers }

// Close implements place.
func (m *moments) Close(bool) bool { return true }

// instant is how long events take to reach the record.
const instant = 100 * time.Microsecond

// still limits lines while the time stands still. patience limits those of another future.
const (
	still    = 10 * time.Millisecond
	patience = 10 * time.Minute
)

// Seconds formats a time so that the word "at" understands it.
func Seconds(t time.Duration) string { return fmt.Sprintf("%.4fs", t.Seconds()) }

// jump goes to a time of the run. In another future, it only goes forward.
func (m *moments) jump(t time.Duration) error {
	defer m.arrive()
	defer m.remind("going to " + Seconds(t))()
	if !m.future {
		err := m.run.At(t)
		if err == nil {
			m.asked = t
		}
		return err
	}
	if t < m.run.Now {
		return fmt.Errorf("this fork of the run is already at %s; \"back\" returns to the original", Seconds(m.run.Now))
	}
	return m.run.Go(t)
}

// remind regularly tells the user what a long replay is doing, until stop is called.
func (m *moments) remind(doing string) (stop func()) {
	out := m.prompt.cfg.Err
	if m.prompt.out != nil {
		out = m.prompt.out.Aside()
	}
	return sleep.Remind(context.Background(), func(waited time.Duration) {
		_, _ = fmt.Fprintf(out, "still %s, after %s\n", doing, waited)
	})
}

func (m *moments) at(text string) (string, error) {
	t, err := time.ParseDuration(text)
	if err != nil || t < 0 {
		return "", fmt.Errorf("invalid time %q; expected an offset from the start of the run, such as 1.7s", text)
	}
	return "", m.jump(t)
}

// goOn begins another future, in which lines can take time.
func (m *moments) goOn(string) (string, error) {
	m.future = true
	m.arrive()
	return "", nil
}

// back returns from another future to the run.
func (m *moments) back(string) (string, error) {
	if !m.future {
		return "", errors.New("already in the original run; \"back\" only returns from a fork")
	}
	m.future = false
	return "", m.jump(min(m.run.Now, m.run.End))
}

func (m *moments) next(text string) (string, error) { return m.seek(text, 1) }
func (m *moments) prev(text string) (string, error) { return m.seek(text, -1) }

// seek goes to the nearest event in one direction. The text is like an expectation, for example
// "message from=alice", or "disagreement", or empty for any event.
func (m *moments) seek(text string, direction int) (string, error) {
	if m.future {
		return "", errors.New("cannot jump to events in a fork of the run; use \"at\" or \"back\"")
	}
	e, err := m.nearest(text, direction)
	if err != nil {
		return "", err
	}
	return e.String(), m.jump(e.At + instant)
}

// nearest returns the event to which seek goes.
func (m *moments) nearest(text string, direction int) (record.Event, error) {
	found, err := m.find(text)
	if err != nil {
		return record.Event{}, err
	}
	if direction < 0 {
		slices.Reverse(found)
	}
	for _, e := range found {
		if t := e.At + instant; (t-m.asked)*time.Duration(direction) > 0 && t <= m.run.End {
			return e, nil
		}
	}
	side := map[int]string{1: "after", -1: "before"}[direction]
	return record.Event{}, fmt.Errorf("no matching event %s %s", side, Seconds(m.asked))
}

// Run implements place. If the line causes an event, another future begins.
func (m *moments) Run(ctx context.Context, text string) (passed bool, err error) {
	limit := still
	if m.future {
		limit = patience
	}
	now, before := m.asked, len(m.run.Record().Events)
	a, err := m.run.Ask(ctx, text, limit)
	if errors.Is(err, sim.ErrNeedsTime) && !m.future {
		return false, cmp.Or(m.jump(now), needsTime(m.run.Run, now))
	}
	for _, s := range a.Steps {
		m.prompt.Follow(record.Change{Step: &s})
	}
	events := m.run.Record().Events
	m.future = m.future || departs(m.run.Run, events, before)
	for _, e := range events[before:] {
		m.prompt.Follow(record.Change{Event: &e})
	}
	m.prompt.name = m.name()
	return a.Passed, err
}
