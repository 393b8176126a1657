package suite

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"peerlab.example/peerlab/internal/command"
	"peerlab.example/peerlab/internal/event"
	"peerlab.example/peerlab/internal/sleep"
	"peerlab.example/peerlab/internal/testcoord/expect"
	"peerlab.example/peerlab/internal/testcoord/record"
)

const (
	// samplePause is the longest pause between two rounds. News ends it early, but after a burst of
	// rounds only once in newsPause.
	samplePause = 100 * time.Millisecond
	newsPause   = 20 * time.Millisecond
	newsBurst   = 10
	// askAgain is when a question without an answer is cancelled.
	askAgain = 5 * time.Second
	// trustFor is how long a peer that watches its state is not asked. It may hang meanwhile.
	trustFor = 3 * time.Second
	// watchPause is the time without a watch after one has ended for nothing. Such a result changes
	// all the time, or the peer cannot watch.
	watchPause = time.Second
)

// sampler follows the state of the peers of a rule. A slow peer does not delay the others: it has one
// open question at a time, and its answer counts from the next round. Peers that attach watch their
// own state and report a change, so they are rarely asked.
type sampler struct {
	c      *Coordinator
	bound  *boundRule
	rule   expect.Rule
	names  []string
	probes peerProbes
	peers  map[string]*sampled
	chance *rand.Rand

	rounds int
	// answered is set once enough peers have answered to judge the rule.
	answered bool
	pace     pace

	answers chan sampleAnswer
	changes chan expect.Sample // the ends of watches
	news    <-chan record.Event
	asking  sync.WaitGroup
}

// sampled is what a sampler knows about a peer.
type sampled struct {
	latest expect.Sample
	known  expect.Sample // the latest one that is not Silent
	breaks bool          // whether known has broken the rule
	open   bool          // whether a question has no answer yet
	asked  time.Duration // when the latest question was sent
	took   time.Duration // how long the latest answer took

	askedIn, heardIn int // the rounds of the latest question, and of the latest one with an answer

	watched  expect.Sample // the peer watches its Result, unless that is ""
	noWatch  time.Duration // until when to start no watch
	outdated bool          // whether the next round must ask in spite of a watch
}

// trusted reports whether the peer will tell when its latest sample is no longer right.
func (p *sampled) trusted(now time.Duration) bool {
	return p.watched.Result != "" && p.watched.Result == p.latest.Result && !p.outdated && now-p.asked < trustFor
}

// patience is how long an answer may take before the peer counts as silent.
func (p *sampled) patience() time.Duration { return samplePause + 4*p.took }

type sampleAnswer struct {
	expect.Sample
	at time.Duration
}

// sample calls each after every round, until it returns false or ctx ends. It returns an error if the
// peers cannot run the command of the rule.
func (c *Coordinator) sample(ctx context.Context, r *boundRule, each func(*sampler) bool) (*sampler, error) {
	s := &sampler{
		c: c, bound: r, rule: r.Rule, names: r.names, probes: r.probes, peers: map[string]*sampled{},
		chance:  rand.New(rand.NewPCG(c.opt.Seed, 0)),
		answers: make(chan sampleAnswer, len(r.names)), changes: make(chan expect.Sample, len(r.names)),
	}
	for _, name := range s.names {
		s.peers[name] = &sampled{latest: c.Unanswered(name)}
	}
	free := r.probe().Question == ""
	news, stop := c.Listen(func(e record.Event) bool {
		return free && event.TracedVia(e.Event) == "" || e.GetCustom() != nil || e.GetFault() != nil
	})
	defer stop()
	s.news = news
	ctx, cancel := context.WithCancel(ctx)
	defer s.asking.Wait()
	defer cancel()
	defer func() {
		for _, name := range s.names {
			s.endTruth(s.peers[name], c.Now())
		}
	}()
	for ; ; s.pause(ctx, r.wake) {
		if s.round(ctx); ctx.Err() != nil {
			return s, nil
		}
		if err := s.invalid(); err != nil {
			return s, err
		}
		if !each(s) {
			return s, nil
		}
	}
}

// samples returns the latest sample of each peer.
func (s *sampler) samples() []expect.Sample {
	return command.Each(s.names, func(name string) expect.Sample { return s.peers[name].latest })
}

// heardAfter reports whether each peer has answered a question of a later round, unless it is absent
// or has not answered for a second.
func (s *sampler) heardAfter(round int) bool {
	return !slices.ContainsFunc(s.names, func(name string) bool {
		p := s.peers[name]
		late := p.open && s.c.Now()-p.asked > time.Second
		return p.heardIn <= round && p.latest.Presence != expect.Absent && !late
	})
}

// round asks the peers that have no open question, and waits for those that usually answer quickly.
func (s *sampler) round(ctx context.Context) {
	s.collect()
	s.rounds++
	var awaited []*sampled
	for _, name := range s.names {
		if p := s.peers[name]; !p.open && !p.trusted(s.c.Now()) {
			if s.ask(ctx, name); p.took < samplePause {
				awaited = append(awaited, p)
			}
		}
	}
	waiting, stop := context.WithTimeout(ctx, samplePause)
	defer stop()
	for waiting.Err() == nil && slices.ContainsFunc(awaited, func(p *sampled) bool { return p.open }) {
		select {
		case a := <-s.answers:
			s.receive(a)
		case <-waiting.Done():
		}
	}
	for _, name := range s.names {
		p, now := s.peers[name], s.c.Unanswered(name)
		if now.Presence != expect.Silent || now.Life != p.latest.Life || p.open && s.c.Now()-p.asked > p.patience() {
			s.note(now, s.c.Now())
		}
		s.watch(ctx, name)
	}
	s.answered = s.answered || s.rule.Answered(s.samples())
}

func (s *sampler) ask(ctx context.Context, name string) {
	p := s.peers[name]
	p.open, p.outdated, p.asked, p.askedIn = true, false, s.c.Now(), s.rounds
	s.asking.Go(func() {
		limited, cancel := context.WithTimeout(ctx, askAgain)
		defer cancel()
		if got := s.c.Sample(limited, name, s.probes[name], ""); ctx.Err() == nil {
			s.answers <- sampleAnswer{got, s.c.Now()}
		}
	})
}

// watch tells a peer to report when its latest result changes.
func (s *sampler) watch(ctx context.Context, name string) {
	p, result := s.peers[name], s.peers[name].latest.Result
	if p.watched.Result == "" && result != "" && s.c.Now() >= p.noWatch {
		p.watched = p.latest
		s.asking.Go(func() { s.changes <- s.c.Sample(ctx, name, s.probes[name], result) })
	}
}

// changed takes the end of a watch. The next round asks the peer, because it may have changed again.
func (s *sampler) changed(got expect.Sample) {
	p := s.peers[got.Peer]
	if s.rule.Agree || got.Result != "" && s.rule.Same(p.watched, got) {
		p.noWatch = s.c.Now() + watchPause
	}
	p.watched = expect.Sample{}
}

// collect takes the answers that have arrived since the last round.
func (s *sampler) collect() {
	for len(s.answers) > 0 {
		s.receive(<-s.answers)
	}
	for len(s.changes) > 0 {
		s.changed(<-s.changes)
	}
}

func (s *sampler) receive(a sampleAnswer) {
	p := s.peers[a.Peer]
	p.open, p.took, p.heardIn = false, a.at-p.asked, p.askedIn
	s.note(a.Sample, a.at)
}

// note makes a sample the latest one of its peer.
func (s *sampler) note(got expect.Sample, at time.Duration) {
	p := s.peers[got.Peer]
	if got.Since = at; s.rule.Same(p.known, got) {
		got.Since = p.known.Since
	} else if got.Presence != expect.Silent {
		s.endTruth(p, at-p.took) // the state had ended when the peer was asked
	}
	if p.latest = got; got.Presence != expect.Silent {
		p.known = got
	}
}

// invalid returns an error if no peer has ever answered, because the peers cannot run the command.
func (s *sampler) invalid() error {
	samples := s.samples()
	at := slices.IndexFunc(samples, func(got expect.Sample) bool { return got.Invalid })
	able := func(got expect.Sample) bool { return !got.Invalid && got.Presence != expect.Absent }
	if s.answered || at < 0 || slices.ContainsFunc(samples, able) {
		return nil
	}
	return fmt.Errorf("%s: %s", samples[at].Peer, command.Clean(samples[at].Seen))
}

// pause waits for the next round. Its length varies, so that the rounds do not keep step with the timers
// of a program. Faults, events of applications and wake end it, because states often begin with them.
func (s *sampler) pause(ctx context.Context, wake <-chan struct{}) {
	select {
	case <-ctx.Done():
	case <-time.After(samplePause - time.Duration(s.chance.Int64N(int64(samplePause/5)))):
	case <-wake:
		for _, p := range s.peers {
			p.outdated = true
		}
	case got := <-s.changes:
		s.changed(got)
		s.pace.wait(ctx)
	case <-s.news:
		s.pace.wait(ctx)
	}
	for len(s.news) > 0 {
		<-s.news
	}
}

// pace limits the work that a flood of news causes.
type pace struct{ spent time.Time }

// wait returns at once for a burst of calls, and then once in newsPause.
func (p *pace) wait(ctx context.Context) {
	if oldest := time.Now().Add(-newsBurst * newsPause); p.spent.Before(oldest) {
		p.spent = oldest
	}
	p.spent = p.spent.Add(newsPause)
	if left := time.Until(p.spent); left > 0 {
		_ = sleep.For(ctx, left) // the caller notices the end of ctx
	}
}
