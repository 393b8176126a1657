package host

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
	"peerlab.example/peerlab/internal/record"
	"peerlab.example/peerlab/internal/sim"
	"peerlab.example/peerlab/internal/sim/machine"
	"peerlab.example/peerlab/internal/testcoord/crew"
)

// This file collects the facts about unmodified programs that a failure shows: fatal signals, the
// reports of sanitizers, and the calls in which threads wait.

// fatalSignal is the latest death of one program at one peer by one signal.
type fatalSignal struct {
	peer, topic, text string
	at                time.Duration
	warned            bool
}

// noteSignal remembers a fatal signal. It warns of the first crash of a child or a command, which
// may fail nothing.
func (l *simulatedLab) noteSignal(w *machine.World, p *machine.Process, s machine.FatalSignal) {
	peer, topic := p.Machine.Name, guestText(s.Name+" in "+s.Program)
	text := guestText(fmt.Sprintf("%s (process %d) died of %s %s", s.Program, p.PID(), s.Name, s.Origin))
	warns := s.IsCrash && (p.Client || !p.IsFirst())
	same := func(old fatalSignal) bool { return old.peer == peer && old.topic == topic && old.warned == warns }
	if warns && !slices.ContainsFunc(l.signals, same) {
		l.write(record.Change{Warning: new(record.Tolerated.At([]string{peer}, "%s: %s", peer, text).About(topic))})
	}
	l.signals = append(slices.DeleteFunc(l.signals, same), fatalSignal{peer, topic, text, w.Now(), warns})
}

// noteSanitizerReport ends the run, for the same reason as noteRace.
func (l *simulatedLab) noteSanitizerReport(w *machine.World, p *machine.Process, report string) {
	if l.fatal == "" {
		l.fatal, l.sanitizer = report, &sim.SanitizerReport{Peer: p.Machine.Name, Text: report}
	}
	w.Pause()
}

// noteUndefined warns of a finding of UBSan. Other peers and restarts tend to repeat it, so each
// source position gets one warning.
func (l *simulatedLab) noteUndefined(p *machine.Process, u machine.UndefinedBehavior) {
	if slices.Contains(l.undefined, u.Position) {
		return
	}
	l.undefined = append(l.undefined, u.Position)
	peer, topic := p.Machine.Name, "UndefinedBehaviorSanitizer: "+guestText(u.Position)
	warning := record.Tolerated.At([]string{peer}, "%s: %s: %s", peer, topic, guestText(u.Text))
	l.write(record.Change{Warning: new(warning.About(topic))})
}

// diagnose answers sim.Diagnose.
func (l *simulatedLab) diagnose(w *machine.World, peer string) (d crew.Diagnosis) {
	for _, s := range l.signals {
		if s.peer == peer {
			d.Signals = append(d.Signals, crew.FatalSignal{Text: s.text, Ago: w.Now() - s.at})
		}
	}
	m := w.Machine(l.ip(peer))
	if m == nil {
		return d
	}
	d.ListenAddrs = m.ListenAddrs()
	if dial := m.StaleDial; dial.Addr.IsValid() {
		d.StaleAddr, d.StaleAgo = dial.Addr.String(), w.Now()-dial.At
	}
	byProgram := map[string][]machine.ThreadWait{}
	for _, p := range m.Processes() {
		if s, is := p.Instance().(machine.Stackless); is && !p.Client {
			program, threads := s.Waits()
			byProgram[program] = append(byProgram[program], threads...)
		}
	}
	for _, program := range slices.Sorted(maps.Keys(byProgram)) {
		d.Waits = append(d.Waits, guestText(program)+" has "+groupWaits(byProgram[program]))
	}
	return d
}

// groupWaits describes threads, as in "2 threads in futex for 1s to 30s, 1 thread running". The
// largest group is first.
func groupWaits(threads []machine.ThreadWait) string {
	const most = 5
	times := map[string][]time.Duration{}
	for _, t := range threads {
		times[t.State] = append(times[t.State], t.For)
	}
	states := slices.SortedFunc(maps.Keys(times), func(a, b string) int {
		return cmp.Or(len(times[b])-len(times[a]), cmp.Compare(a, b))
	})
	groups := phrase.Each(states, func(state string) string {
		all := times[state]
		text := phrase.Counted(len(all), "thread") + " " + guestText(state)
		if slices.Max(all) == 0 {
			return text
		}
		span := slices.Compact([]string{phrase.Duration(slices.Min(all)), phrase.Duration(slices.Max(all))})
		return text + " for " + strings.Join(span, " to ")
	})
	return phrase.JoinFirst(groups, most, ", ")
}

// guestText makes a text with a guest's names fit for a terminal.
func guestText(s string) string { return phrase.Clean(phrase.Shorten(strings.TrimSpace(s))) }
