package prompt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/sleep"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/dump"
)

// This file runs a prompt in the replay of a simulated run. Virtual time is paused, and the user
// jumps to any time and inspects the peers there. A line that changes state, or "go", forks the
// run: the fork then has a future of its own, until "back" returns to the original.

// replayRunner is the lineRunner for the replay of a simulated run.
type replayRunner struct {
	prompt     *Prompt
	run        *sim.Replay
	jumpTarget time.Duration // the time of the latest jump; the simulation may be slightly past it
	// forked is set once the replay has diverged from the original run.
	forked bool
}

// AttachReplay connects the prompt to a simulated run at a given time, for OpenReplay. link returns
// the shell command that opens the replay at a time.
func (p *Prompt) AttachReplay(run *sim.Replay, at time.Duration, link func(time.Duration) string) error {
	m := &replayRunner{prompt: p, run: run}
	if err := m.moveTo(at); err != nil { // no moment may be open yet, so there is no record to show
		return err
	}
	m.syncPrompt()
	p.runner = m
	m.addBuiltins()
	p.builtins["save"] = builtin{
		summary: "prints the command that replays to this time", takesArgs: true,
		run: func(_ *Prompt, _ context.Context, file string) (string, error) {
			if file != "" {
				return "", errors.New("in a replay, \"save\" takes no file; it prints the command that replays to this time")
			}
			return link(run.Now), nil
		},
	}
	return nil
}

// OpenReplay runs lines in the replay until the user closes the prompt.
func (p *Prompt) OpenReplay(ctx context.Context) error {
	_, err := p.readLoop(ctx)
	return err
}

// addBuiltins adds the builtins that only work in a replay.
func (r *replayRunner) addBuiltins() {
	eventForms := []string{"KIND", "disagreement"}
	forms := map[string][]string{"next": eventForms, "prev": eventForms}
	r.prompt.builtins["watch"] = builtin{
		usage: "PEER COMMAND", summary: "shows how a command's result changes over time",
		takesArgs: true, forms: []string{"WHO COMMAND"},
		run: func(_ *Prompt, ctx context.Context, text string) (string, error) { return r.watch(ctx, text) },
	}
	r.prompt.builtins["dump"] = builtin{
		usage: "DIR", summary: "writes each peer's files, cores and system calls at this time",
		takesArgs: true, yieldsToPeer: true,
		run: func(_ *Prompt, ctx context.Context, dir string) (string, error) { return r.dump(ctx, dir) },
	}
	for _, w := range []struct {
		name, usage, about string
		run                func(string) (string, error)
	}{
		{"at", "1.7s", "jumps to a virtual time", r.at},
		{"next", "[KIND [TEST…]]", "jumps to a later event, such as lost, message from=alice, or disagreement", r.next},
		{"prev", "[KIND [TEST…]]", "jumps to an earlier event", r.prev},
		{"step", "", "jumps to the next event", r.next},
		{"why", "", "explains the latest failure, with timestamps", r.why},
		{"go", "", "forks the run here and advances time; so does any line that changes state", r.fork},
		{"back", "", "returns from a fork to the original run", r.back},
	} {
		r.prompt.builtins[w.name] = builtin{
			usage: w.usage, summary: w.about, takesArgs: true, forms: forms[w.name],
			run: func(_ *Prompt, _ context.Context, text string) (string, error) { return w.run(text) },
		}
	}
}

// syncPrompt rebuilds the state of the prompt after a jump, so that it shows the new time and its
// faults.
func (r *replayRunner) syncPrompt() {
	p, run := r.prompt, r.Record()
	p.mu.Lock()
	defer p.mu.Unlock()
	open := p.open
	p.open, p.notices = false, noticeQueue{}
	p.tracker.reset()
	p.faults.Store(&[]string{})
	// With the prompt marked as closed, this shows nothing, and only rebuilds the member states.
	for _, e := range run.Events {
		p.queueNotice(e)
	}
	p.open, p.name = open, r.name()
}

// name returns the text before typed lines, which shows the current virtual time.
func (r *replayRunner) name() string {
	if r.forked {
		return Seconds(r.run.Now) + ", another future"
	}
	return Seconds(r.run.Now)
}

// Record implements lineRunner.
func (r *replayRunner) Record() *record.Run {
	run := r.run.Record()
	run.Extend(r.run.Now)
	return run
}

// Waiting implements lineRunner.
func (r *replayRunner) Waiting() []string { return r.run.Run.Peers }

// Close implements lineRunner.
func (r *replayRunner) Close(bool) bool { return true }

// eventRecordDelay is how long events take to reach the record.
const eventRecordDelay = 100 * time.Microsecond

const (
	// pausedLineTimeout is the virtual time that a line may take while the replay is paused.
	pausedLineTimeout = 10 * time.Millisecond
	// forkedLineTimeout is the virtual time that a line may take in a fork.
	forkedLineTimeout = 10 * time.Minute
)

// Seconds formats a time so that the builtin "at" understands it.
func Seconds(t time.Duration) string { return fmt.Sprintf("%.4fs", t.Seconds()) }

// jump goes to a time of the run, and updates the prompt.
func (r *replayRunner) jump(t time.Duration) error {
	defer r.syncPrompt()
	return r.moveTo(t)
}

// moveTo moves the simulation to a time. A fork can only go forward.
func (r *replayRunner) moveTo(t time.Duration) error {
	defer r.showProgress("going to " + Seconds(t))()
	if !r.forked {
		err := r.run.At(t)
		if err == nil {
			r.jumpTarget = t
		}
		return err
	}
	if t < r.run.Now {
		return fmt.Errorf("this fork of the run is already at %s; \"back\" returns to the original", Seconds(r.run.Now))
	}
	return r.run.Go(t)
}

// showProgress regularly tells the user what a long replay is doing, until stop is called.
func (r *replayRunner) showProgress(doing string) (stop func()) {
	out := r.prompt.cfg.Err
	if r.prompt.out != nil {
		out = r.prompt.out.Aside()
	}
	return sleep.Remind(context.Background(), func(waited time.Duration) {
		_, _ = fmt.Fprintf(out, "still %s, after %s\n", doing, waited)
	})
}

// at implements "at", which jumps to a time such as 1.7s.
func (r *replayRunner) at(text string) (string, error) {
	t, err := time.ParseDuration(text)
	if err != nil || t < 0 {
		return "", fmt.Errorf("invalid time %q; expected an offset from the start of the run, such as 1.7s", text)
	}
	return "", r.jump(t)
}

// dump implements "dump".
func (r *replayRunner) dump(ctx context.Context, typed string) (string, error) {
	dir, err := fileName(typed)
	if err != nil || strings.HasPrefix(dir, "~") {
		return "", errors.New(`dump takes one directory, without "~"; for example: dump ./out`)
	}
	defer r.showProgress("dumping")()
	dumped, err := r.run.Dump(ctx, dir)
	if err != nil {
		return "", err
	}
	return strings.Join(dumped.Lines(dump.Shown), "\n"), nil
}

// fork implements "go". It forks the run, so that lines can take time.
func (r *replayRunner) fork(string) (string, error) {
	r.forked = true
	r.syncPrompt()
	return "", nil
}

// back discards the fork, and returns to the original run.
func (r *replayRunner) back(string) (string, error) {
	if !r.forked {
		return "", errors.New("already in the original run; \"back\" only returns from a fork")
	}
	r.forked = false
	return "", r.jump(min(r.run.Now, r.run.End))
}

// The directions in which seek can go.
const forward, backward = 1, -1

func (r *replayRunner) next(text string) (string, error) { return r.seek(text, forward) }
func (r *replayRunner) prev(text string) (string, error) { return r.seek(text, backward) }

// seek goes to the nearest event in one direction. The text is like an expectation, for example
// "message from=alice", or "disagreement", or empty for any event.
func (r *replayRunner) seek(text string, direction int) (string, error) {
	if r.forked {
		return "", errors.New("cannot jump to events in a fork of the run; use \"at\" or \"back\"")
	}
	e, err := r.nearest(text, direction)
	if err != nil {
		return "", err
	}
	return e.String(), r.jump(e.At + eventRecordDelay)
}

// nearest returns the event to which seek goes.
func (r *replayRunner) nearest(text string, direction int) (record.Event, error) {
	found, err := r.find(text)
	if err != nil {
		return record.Event{}, err
	}
	side := "after"
	if direction == backward {
		side = "before"
		slices.Reverse(found)
	}
	for _, e := range found {
		t := e.At + eventRecordDelay
		isInDirection := cmp.Compare(t, r.jumpTarget) == direction
		if isInDirection && t <= r.run.End {
			return e, nil
		}
	}
	return record.Event{}, fmt.Errorf("no matching event %s %s", side, Seconds(r.jumpTarget))
}

// Run implements lineRunner. If the line causes an event that the original run lacks, the replay
// becomes a fork.
func (r *replayRunner) Run(ctx context.Context, text string) (passed bool, err error) {
	limit := pausedLineTimeout
	if r.forked {
		limit = forkedLineTimeout
	}
	now, before := r.jumpTarget, len(r.run.Record().Events)
	a, err := r.run.Ask(ctx, text, limit)
	// The attempt has advanced the simulation, so jump back to where it was paused.
	if errors.Is(err, sim.ErrNeedsTime) && !r.forked {
		return false, cmp.Or(r.jump(now), pausedTimeError(r.run.Run, now))
	}
	for _, s := range a.Steps {
		r.prompt.Follow(record.Change{Step: &s})
	}
	events := r.run.Record().Events
	r.forked = r.forked || divergesFromRun(r.run.Run, events, before)
	for _, e := range events[before:] {
		r.prompt.Follow(record.Change{Event: &e})
	}
	r.prompt.name = r.name()
	return a.Passed, err
}
