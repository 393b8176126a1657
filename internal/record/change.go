package record

import (
	"maps"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/lib/phrase"
)

// The record of a test run grows through small updates, called changes. A Book applies each change
// to its Run, and passes it on to followers, such as the terminal and the live web page.

// Change is one update about a run. Exactly one field is set.
type Change struct {
	// Begin describes the run before its first step.
	Begin *Run `json:",omitempty"`
	// Phase describes what the run is doing, such as "starting peers".
	Phase string `json:",omitempty"`
	// Section starts a section. SectionEnd is the same section with its duration.
	Section    *Section `json:",omitempty"`
	SectionEnd *Section `json:",omitempty"`
	// Block is the line that opens a block of the suite, such as a repeat. It is not a step.
	Block *Step `json:",omitempty"`
	// Repeated is the opening line of a repeat block that has ended, with its status and duration.
	Repeated *Step `json:",omitempty"`
	// Step has started if its status is Running. Otherwise it has ended.
	Step *Step `json:",omitempty"`
	// Life is a process of a peer that has started, changed its state, or ended.
	Life  *Life  `json:",omitempty"`
	Event *Event `json:",omitempty"`
	// Operation is a command at a peer that has ended, or was abandoned.
	Operation *Operation `json:",omitempty"`
	// Truth is a finished period during which the condition of a rule was true at a peer.
	Truth *ConditionSpan `json:",omitempty"`
	// Reading is a peer's state that a rule has sampled. It differs from the previous one.
	Reading *Reading `json:",omitempty"`
	// Watch is a finished period during which a rule was sampling states.
	Watch *Watch `json:",omitempty"`
	// LeftOut counts further items that the record has no room for, by a plural such as "log
	// lines".
	LeftOut map[string]uint64 `json:",omitempty"`
	// TimedFaults are scheduled faults whose time has come.
	TimedFaults TypedFaults `json:",omitempty"`
	Problem     *Problem    `json:",omitempty"`
	Invariant   *Invariant  `json:",omitempty"`
	// Measure adds a measure, or replaces an earlier one with the same name.
	Measure *Measure `json:",omitempty"`
	Graph   *Graph   `json:",omitempty"`
	// Warning is a warning that belongs to no step or invariant. People who watch the run see it as
	// a note. Stored runs use its older name.
	Warning *Warning `json:"Gap,omitempty"`
	// KeptUnsynced says that a killed peer may have kept data that it had not synced.
	KeptUnsynced bool `json:",omitempty"`
	// KeptShared sets Run.KeptShared.
	KeptShared bool `json:",omitempty"`
	// PowerLoss has changed files of a peer, and LostRead is the next read of one of them.
	PowerLoss *PowerLoss `json:",omitempty"`
	LostRead  *LostRead  `json:",omitempty"`
	// DoneWithout sets Run.DoneWithout.
	DoneWithout []string `json:",omitempty"`
	// RealFiles has the checksums of all files of the host that simulated programs have read so
	// far.
	RealFiles map[string]string `json:",omitempty"`
	// Say and Note are lines for people who watch the run. A Note is printed after the word "note".
	Say  string `json:",omitempty"`
	Note string `json:",omitempty"`
	// End is the end of the run.
	End *End `json:",omitempty"`
}

// Noted returns the text of the note or the warning, or "" for other changes.
func (c Change) Noted() string {
	if c.Warning != nil {
		return c.Warning.Text
	}
	return c.Note
}

// End has the data that is known only at the end of a run.
type End struct {
	Duration, Ready time.Duration
	Interrupted     bool
	Missed          uint64
	FullChecksum    string `json:",omitempty"`
}

// Book collects the record of a run. It is safe for concurrent use.
type Book struct {
	// Verbose keeps the output of commands that passed. Set it before the first Write.
	Verbose bool
	// Reread, if it is not nil, is called for each failed step before the followers see that step.
	// It may improve the step's explanation. It returns states of peers that the run did not
	// sample, for example from a rerun, and these are added to the run. Set it before the first
	// Write.
	Reread func(*Run, *Step) []Reading
	// Mask hides secrets in the texts of each Change, which Write then modifies. It may be nil.
	Mask      func(string) string
	followers []func(Change)

	mu            sync.Mutex
	run           Run                    // guarded by mu
	faults        []Event                // guarded by mu; the events of the run that are about faults
	lives         map[lifeKey]int        // guarded by mu; the indexes in run.Lives
	isInitialPeer func(peer string) bool // guarded by mu; whether the run had a peer at its beginning
}

// lifeKey identifies a Life.
type lifeKey struct {
	peer string
	from time.Duration
}

// New returns a book for a run. It passes all changes to the followers, possibly concurrently.
func New(head Run, followers ...func(Change)) *Book {
	head.Format = Format
	b := &Book{run: head, followers: followers}
	b.indexLives()
	b.notifyFollowers(Change{Begin: &head})
	return b
}

// Write adds a change to the run, and passes it to the followers.
func (b *Book) Write(c Change) {
	if c.Step != nil {
		s := *c.Step // a copy, because the caller may change the step later
		b.reread(&s)
		c.Step = &s
	}
	if b.Mask != nil { // saves an allocation
		b.mask(c)
	}
	if c.Step != nil && !b.Verbose {
		*c.Step = c.Step.withShortOutputs()
	}
	b.mu.Lock()
	b.run.apply(c)
	switch {
	case c.Begin != nil:
		b.indexLives()
	case c.Life != nil:
		b.updateLife(*c.Life)
	case c.Event != nil && c.Event.GetFault() != nil:
		b.faults = append(b.faults, *c.Event)
	}
	b.mu.Unlock()
	b.notifyFollowers(c)
}

// reread calls b.Reread for a failed step, and adds its readings to the run.
func (b *Book) reread(s *Step) {
	if b.Reread == nil || s.Status != Failed {
		return
	}
	if more := b.Reread(b.Run(), s); len(more) > 0 {
		b.mask(more)
		b.mu.Lock()
		defer b.mu.Unlock()
		b.run.AddReadings(*s, more)
	}
}

// SetSimulated sets Run.Simulated, unless the run is over. It does not notify the followers.
func (b *Book) SetSimulated(now time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.run.Over {
		b.run.Simulated = now
	}
}

func (b *Book) notifyFollowers(c Change) {
	for _, follow := range b.followers {
		follow(c)
	}
}

// Run returns the run so far. Later changes do not affect the result.
func (b *Book) Run() *Run {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.run
	r.Sections, r.Lives, r.Running, r.Measures = slices.Clone(r.Sections), slices.Clone(r.Lives), slices.Clone(r.Running), slices.Clone(r.Measures)
	r.PowerLosses = slices.Clone(r.PowerLosses)
	return &r // the other slices only grow, so they can be shared
}

// ActiveFaults returns the faults that have not ended. It does not read the other events of the run.
func (b *Book) ActiveFaults(now time.Duration) Faults {
	b.mu.Lock()
	r := Run{Peers: b.run.Peers, Lives: slices.Clone(b.run.Lives), Events: b.faults}
	b.mu.Unlock()
	return r.Until(now).Episodes().Active()
}

// apply adds a change to the run. Lives need an index, so Book.Write handles them.
func (r *Run) apply(c Change) {
	switch {
	case c.Begin != nil:
		*r = *c.Begin
	case c.Phase != "":
		r.Phase = c.Phase
	case c.Section != nil:
		r.Sections = append(r.Sections, *c.Section)
	case c.SectionEnd != nil:
		r.Sections[len(r.Sections)-1] = *c.SectionEnd
	case c.Step != nil:
		r.Phase = ""
		r.Running = slices.DeleteFunc(r.Running, c.Step.sameExecution)
		if c.Step.Status == Running {
			r.Running = append(r.Running, *c.Step)
		} else {
			r.Steps = append(r.Steps, *c.Step)
			r.Duration = max(r.Duration, c.Step.Start+c.Step.Duration)
		}
	case c.Event != nil:
		r.Events = append(r.Events, *c.Event)
		r.Duration = max(r.Duration, c.Event.At)
	case c.Operation != nil:
		r.Operations = append(r.Operations, *c.Operation)
	case c.Truth != nil:
		r.Truths = append(r.Truths, *c.Truth)
	case c.Reading != nil:
		r.Readings = append(r.Readings, *c.Reading)
	case c.Watch != nil:
		r.Watches = append(r.Watches, *c.Watch)
	case c.LeftOut != nil:
		sums := maps.Clone(c.LeftOut) // earlier copies of the run share the old map
		for what, n := range r.LeftOut {
			sums[what] += n
		}
		r.LeftOut = sums
	case c.TimedFaults != nil:
		r.TimedFaults = append(r.TimedFaults, c.TimedFaults...)
	case c.Problem != nil:
		r.Problems = append(r.Problems, *c.Problem)
	case c.Invariant != nil:
		r.Invariants = append(r.Invariants, *c.Invariant)
	case c.Measure != nil:
		r.setMeasure(*c.Measure)
	case c.Graph != nil:
		r.Graphs = append(r.Graphs, *c.Graph)
	case c.Warning != nil:
		r.Warnings = append(r.Warnings, *c.Warning)
		if c.Warning.Topic == NotDeterministic {
			r.Settings.Deterministic = false
		}
	case c.End != nil:
		r.Duration, r.Ready, r.Interrupted, r.Missed = c.End.Duration, c.End.Ready, c.End.Interrupted, c.End.Missed
		r.Running, r.Phase, r.Simulated, r.Over = nil, "", 0, true
		r.FullChecksum = c.End.FullChecksum
		r.Extend(r.Duration)
	default:
		r.applyMachineFact(c)
	}
}

// applyMachineFact is the part of apply for the disks, files and calls of machines.
func (r *Run) applyMachineFact(c Change) {
	switch {
	case c.KeptUnsynced:
		r.KeptUnsynced = true
	case c.KeptShared:
		r.KeptShared = true
	case c.PowerLoss != nil:
		r.PowerLosses = append(r.PowerLosses, *c.PowerLoss)
	case c.LostRead != nil:
		r.addLostRead(*c.LostRead)
	case c.DoneWithout != nil:
		r.DoneWithout = c.DoneWithout
	case c.RealFiles != nil:
		r.RealFiles = c.RealFiles
	}
}

func (r *Run) setMeasure(m Measure) {
	if i := slices.IndexFunc(r.Measures, func(old Measure) bool { return old.Name == m.Name }); i >= 0 {
		r.Measures[i] = m
	} else {
		r.Measures = append(r.Measures, m)
	}
}

// indexLives indexes the lives and the peers that a run has at its beginning.
func (b *Book) indexLives() {
	b.lives, b.isInitialPeer = map[lifeKey]int{}, phrase.In(b.run.Peers)
	for i, l := range b.run.Lives {
		b.lives[lifeKey{l.Peer, l.From}] = i
	}
}

// updateLife adds a life, or replaces its earlier state. The caller holds the lock.
func (b *Book) updateLife(l Life) {
	r, key := &b.run, lifeKey{l.Peer, l.From}
	if i, ok := b.lives[key]; ok {
		r.Lives[i] = l
		return
	}
	b.lives[key] = len(r.Lives)
	r.Lives = append(r.Lives, l)
	if !b.isInitialPeer(l.Peer) && !slices.Contains(r.Peers, l.Peer) { // somebody has added it at a prompt
		r.Peers = append(slices.Clone(r.Peers), l.Peer)
	}
}
